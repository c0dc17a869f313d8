import DequeModule
import BoardRules
import WireFormat

extension ClientStateMachine {
    /// Does what is due. Calling it too early or too often is harmless.
    package mutating func wakeUp(now: Moment, actions: inout Actions<Waiter>) {
        if earliestDeadline <= now { endOverdueCalls(now: now, actions: &actions) }
        switch state {
        case .idle, .connecting, .closed:
            break
        case .backingOff(let until) where until <= now:
            if calls.count == 0 { state = .idle } else { connect(now: now, actions: &actions) }
        case .greeting(let node, let until) where until <= now:
            directory.handshakeTimedOut(at: node)
            directory.fellSilent(node, now: now)
            leave(node, because: .init(.other, "\(node) did not complete the handshake", at: node), now: now, actions: &actions)
        case .ready(let node, let health):
            check(node, health, now: now, actions: &actions)
        case .backingOff, .greeting:
            break
        }
        inquireIfDue(now: now, actions: &actions)
        pump(now: now, actions: &actions)
    }

    /// Refuses new calls and ends the open ones with `closed`. Claims that must be given back get up to `closeTimeout` for it.
    package mutating func close(now: Moment, actions: inout Actions<Waiter>) {
        guard closingUntil == nil else { return pump(now: now, actions: &actions) }
        closingUntil = now.adding(Configuration.closeTimeout)
        endCalls(with: Self.closedError(effect: .notApplied), now: now, actions: &actions)
        pump(now: now, actions: &actions)
    }

    /// Gives every caller this error, with the outcome of its own call.
    mutating func endCalls(with error: JobboardError, now: Moment, actions: inout Actions<Waiter>) {
        for number in calls.numbers(where: { $0.waiter != nil }) {
            var own = error
            own.outcome = calls[number].effect
            if let waiter = calls[number].waiter { actions.completions.append(.init(waiter: waiter, reply: .failed(own))) }
            dismiss(number, now: now, actions: &actions)
        }
    }

    /// Closes the connection once nothing is left to give back, or when the time for it is up.
    mutating func closeWhenDone(now: Moment, actions: inout Actions<Waiter>) {
        guard let closingUntil, closingUntil <= now || calls.numbers(where: { !$0.isOpening }).isEmpty else { return }
        self.closingUntil = .never
        earliestDeadline = .never
        switch state {
        case .closed:
            return
        case .idle, .backingOff:
            break
        case .connecting, .greeting:
            actions.closes.append(connection)
        case .ready:
            for lane in lanes.indices { sayGoodbye(lane, actions: &actions) }
            actions.closes.append(connection)
        }
        state = .closed
        actions.connect = nil
        actions.finished = true
    }

    static func closedError(effect: JobboardError.Outcome) -> JobboardError {
        JobboardError(.closed, "the client was shut down", outcome: effect)
    }

    /// Closes a session, so that the cluster does not have to keep it until it expires. The answer is ignored.
    private mutating func sayGoodbye(_ lane: Int, actions: inout Actions<Waiter>) {
        guard let identity = lanes[lane].identify() else { return }
        let command = SessionCommand(
            session: identity.session, sequence: identity.sequence, acknowledgedBelow: identity.sequence,
            command: .closeSession)
        guard case .ready(_, let health) = state else { return }
        actions.sends.append(.init(number: 0, request: .write(command, Sending(term: health.term))))
        lanes[lane].lost(session: identity.session)
    }

    private mutating func check(_ node: String, _ health: Health, now: Moment, actions: inout Actions<Waiter>) {
        if let due = health.answerDue, due <= now {
            directory.fellSilent(node, now: now)
            leave(node, because: .init(.other, "\(node) stopped answering", at: node), now: now, actions: &actions)
        } else if let since = health.troubledSince, let pausedUntil = health.pausedUntil, pausedUntil <= now,
            since.adding(Configuration.noQuorumTimeout) <= now, configuration.followsLeader
        {
            leave(node, because: attempts.trouble, now: now, actions: &actions)
        } else {
            pingIfDue(health, now: now, actions: &actions)
        }
    }

    private mutating func endOverdueCalls(now: Moment, actions: inout Actions<Waiter>) {
        var next = Moment.never
        // An exchange ends with its last member.
        for number in calls.numbers(where: { _ in true }) where calls.contains(number) {
            guard calls[number].deadline <= now else {
                next = min(next, calls[number].deadline)
                continue
            }
            if let waiter = calls[number].waiter {
                let isElsewhere = (calls[number].sharing.carrier?.call ?? calls[number]).isElsewhere
                var error = JobboardError(
                    isElsewhere ? .moved : .unavailable, "request timed out; \(attempts.trouble.text)",
                    outcome: calls[number].effect)
                error.cause = attempts.trouble
                actions.completions.append(.init(waiter: waiter, reply: .failed(error)))
                dismiss(number, now: now, actions: &actions)
                if calls.contains(number) { next = min(next, calls[number].deadline) }
            } else {
                remove(number)
            }
        }
        earliestDeadline = next
        let open = calls
        queue.removeAll { !open.contains($0) }
        gathered.removeAll { !open.contains($0) }
        for lane in lanes.indices { lanes[lane].parked.removeAll { !open.contains($0) } }
    }
}
