import BoardRules
import DequeModule
import WireFormat

// Concurrent calls share exchanges. Each stays a call of its own, with its deadline and cancellation; the exchange is one more
// call, without a caller, and has the session's number and the retries. See `Docs/Design/Exchanges.md`.
extension ClientStateMachine {
    private static var maxOperations: Int { 128 }
    private static var maxBytes: Int { 64 << 10 }

    /// An exchange is made only if it can be sent at once, so that a call that is cancelled in the queue has no effect.
    func mayShare(_ health: Health) -> Bool {
        health.term > 0 && lanes[SessionLane.Name.prompt.rawValue].room >= Self.maxOperations
    }

    /// Sends the gathered calls once they are worth an exchange beside those that are in flight. So a lone call goes at once,
    /// and none waits longer than those take.
    mutating func sendGathered(to term: UInt64, now: Moment, actions: inout Actions<Waiter>) {
        while !gathered.isEmpty, 4 * gathered.count >= onWire.shared, onWire.prompt < configuration.maximumOnWire {
            let most = min(Self.maxOperations, configuration.maximumOnWire - onWire.prompt)
            guard lanes[SessionLane.Name.prompt.rawValue].room >= most else { return }
            var members = [UInt64]()
            var operations = [Command]()
            var bytes = 0
            members.reserveCapacity(min(most, gathered.count))
            operations.reserveCapacity(min(most, gathered.count))
            var caller: Caller?
            while members.count < most, bytes < Self.maxBytes, let number = gathered.first {
                if let call = calls.find(number), let operation = call.work.operation {
                    guard members.isEmpty || call.caller == caller else { break }
                    caller = call.caller
                    members.append(number)
                    operations.append(operation)
                    bytes += call.sharing.bytes ?? 0
                }
                gathered.removeFirst()
            }
            guard let first = members.first else { return }
            let number = members.count == 1 ? first : openExchange(operations, of: members, for: caller, now: now)
            send(calls[number], number, to: term, now: now, actions: &actions)
        }
    }

    private mutating func openExchange(_ operations: [Command], of members: [UInt64], for caller: Caller?, now: Moment) -> UInt64
    {
        let number = open(.write(.exchange(operations)), timeout: .max, waiter: nil, now: now)
        let call = calls[number]
        call.sharing.members = members
        call.sharing.openMembers = members.count
        call.caller = caller
        call.order = calls[members[0]].order
        for member in members { calls[member].sharing.carrier = (call, number) }
        return number
    }

    /// The command as this copy has it.
    func toSend(_ command: Command, of call: Call<Waiter>) -> Command {
        guard call.sharing.openMembers < call.sharing.members.count else { return command }
        // A call that has ended is not sent again.
        let gone = Command.refuse(.cancelled(outcome: .notApplied))
        return .exchange(zip(call.sharing.members, command.operations).map { calls.contains($0) ? $1 : gone })
    }

    /// Gives each member its outcome.
    mutating func distribute(_ outcomes: [Outcome], of number: UInt64, now: Moment, actions: inout Actions<Waiter>) {
        let members = remove(number).sharing.members
        for offset in members.indices {
            guard let call = calls.find(members[offset]) else { continue }
            call.sharing.carrier = nil
            var outcome = outcomes[offset]
            guard let waiter = call.waiter else {
                if call.work.claims { abandon(outcome.claimedJobs, for: call.caller, now: now) }
                remove(members[offset])
                continue
            }
            switch outcome {
            // It had no effect. Alone, it may wait for what it needs.
            case .refused(let error) where error.code == .overloaded:
                call.sharing.bytes = nil
                queue.append(members[offset])
                continue
            case .created: if let operation = call.work.operation { outcome = outcome.expanded(for: operation) }
            default: break
            }
            remove(members[offset])
            actions.completions.append(.init(waiter: waiter, reply: .response(.outcome(outcome))))
        }
    }

    /// The exchange has failed as a whole. If it certainly had no effect, each member asks alone and gets its own error.
    mutating func endExchange(_ number: UInt64, _ reply: Reply, actions: inout Actions<Waiter>) {
        var error = JobboardError.unexpectedResponse
        switch reply {
        case .response(.outcome(.refused(let refusal))): error = refusal
        case .failed(let failure):
            error = failure
            if calls[number].uncertain { error.outcome = .unknown }
        case .response: break
        }
        guard error.outcome != .notApplied else { return dissolve(number, alone: true) }
        for member in calls[number].sharing.members where calls.contains(member) {
            finish(member, .failed(error), actions: &actions)
        }
    }

    /// Queues the members of an exchange that had no effect, and never will.
    mutating func dissolve(_ number: UInt64, alone: Bool) {
        for member in remove(number).sharing.members.reversed() {
            guard let call = calls.find(member) else { continue }
            call.sharing.carrier = nil
            if alone { call.sharing.bytes = nil }
            if call.waiter == nil, call.work.claims { remove(member) } else { queue.prepend(member) }
        }
    }
}
