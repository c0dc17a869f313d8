import BoardRules
import DequeModule
import WireFormat

/// Keeps a call that waits, or that the node refuses, from holding up the others.
extension ClientStateMachine {
    private static var postponement: Int64 { .milliseconds(200) }

    /// Sends a call again after a pause, since the node has no room for it. A single caller's other calls pause too, so that
    /// they keep their order.
    mutating func postpone(_ number: UInt64, now: Moment) {
        guard configuration.hasManyCallers else {
            requeue(number)
            return pauseSending(now: now)
        }
        takeOffWire(calls[number])
        attempts.postponed.append((number, now.adding(Self.postponement)))
    }

    /// A gateway that has had few calls can't fill a window, so it opens no further session for a narrow one.
    func needsLookupLane(_ call: Call<Waiter>) -> Bool {
        call.sharing.bytes == nil && nextOrder + UInt64(call.sharing.width) > SessionLane.window / 8 && call.work.mayReadArchive
    }

    mutating func resumePostponed(now: Moment) {
        while let first = attempts.postponed.first, first.until <= now { queue.append(attempts.postponed.removeFirst().number) }
    }

    /// A parked claim keeps its number, and the lane's window can't move past it. Before the window is full, the oldest ones are
    /// cancelled: each gets an empty answer, and asks again with a new number.
    mutating func renewOldClaims(_ health: Health, actions: inout Actions<Waiter>) {
        let lane = SessionLane.Name.waiting.rawValue
        let window = SessionLane.window
        guard case .open(let session) = lanes[lane].state, lanes[lane].room < window / 4, onWire.waiting < window / 2 else {
            return
        }
        let first = lanes[lane].acknowledgedBelow
        if let renewed = health.renewedBelow, renewed.session == session, first < renewed.sequence { return }
        health.renewedBelow = SessionLane.Identity(session: session, sequence: first + window / 4)
        for number in calls.numbers(where: { $0.isOnWire && wasRenewed($0) }) {
            actions.sends.append(.init(number: 0, request: .cancel(number)))
        }
    }

    func wasRenewed(_ call: Call<Waiter>) -> Bool {
        guard case .ready(_, let health) = state, let below = health.renewedBelow, let identity = call.identity else {
            return false
        }
        return identity.session == below.session && identity.sequence < below.sequence
    }
}

extension Work {
    /// Whether it is a write for which the leader may first have to search the archive.
    var mayReadArchive: Bool {
        guard let command else { return false }
        if case .purge = command { return true }
        return command.operations.contains { $0.facts.newJobs.contains { !$0.after.isEmpty } }
    }
}
