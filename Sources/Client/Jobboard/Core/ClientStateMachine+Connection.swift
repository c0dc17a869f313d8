import DequeModule
package import BoardRules
package import WireFormat

extension ClientStateMachine {
    /// The TCP connection is established, and our hello is being sent. False if this connection is no longer wanted.
    package mutating func connected(_ which: UInt64, now: Moment) -> Bool {
        guard which == connection, case .connecting(let node) = state else { return false }
        state = .greeting(node, until: directory.handshakeDeadline(at: node, timeout: configuration.handshakeTimeout, now: now))
        return true
    }

    /// Handles the node's hello, which ends the handshake.
    package mutating func greeted(_ hello: ClientHello, on which: UInt64, now: Moment, actions: inout Actions<Waiter>) {
        guard which == connection, case .greeting(let node, _) = state else { return }
        guard configuration.cluster.isEmpty || hello.cluster == configuration.cluster else {
            let cause = JobboardError.Cause(.otherCluster, "\(node) belongs to cluster '\(hello.cluster)'", at: node)
            return leave(node, because: cause, now: now, actions: &actions)
        }
        // A node that is recovering, or refuses the token, names neither a leader nor what it knows. And before an upgrade,
        // operators must be able to ask each node for its status.
        guard hello.knowsAttempts || hello.leader == nil || !configuration.followsLeader else {
            endCalls(with: .olderCluster, now: now, actions: &actions)
            return leave(node, because: .init(.other, "\(node) is older than 0.6.0", at: node), now: now, actions: &actions)
        }
        if configuration.learnsNodes { directory.learned(members: hello.members, fromLeader: hello.term > 0) }
        state = .ready(node, Health(hello, now: now))
        attempts.inquiry = nil
        directory.handshakeSucceeded(at: node, naming: hello.leader)
        directory.reached(node, naming: hello.leader, now: now)
        if configuration.pings { directory.noteBalancer(node, members: hello.members) }
        // Only a leader names a term.
        let isRelayed = hello.term > 0 && hello.leader == directory.unreachableLeader
        if let leader = hello.leader, leader != node, !isRelayed, configuration.followsLeader, directory.trusts(leader, now: now)
        {
            state = .ready(node, Health(hello, now: now, move: leader))
        } else {
            presentSessions(actions: &actions)
        }
        pump(now: now, actions: &actions)
    }

    /// The connection could not be made, was closed, or carried invalid data.
    package mutating func disconnected(
        _ which: UInt64, because cause: JobboardError.Cause, now: Moment, actions: inout Actions<Waiter>
    ) {
        guard which == connection else { return }
        switch state {
        case .connecting(let node), .greeting(let node, _), .ready(let node, _):
            if case .greeting = state { directory.hungUp(node) }
            if currentNode == nil { directory.missed(node, now: now) }
            directory.failed(node, now: now)
            // A node that can't serve yet says so and then closes the connection.
            if attempts.trouble.kind != .noLeader || attempts.trouble.node != node || cause.kind != .closed {
                attempts.trouble = .init(cause.kind, "\(node): \(cause.text)", at: node)
            }
            reclaim(actions: &actions)
            reconnect(now: now, actions: &actions)
        case .idle, .backingOff, .closed:
            break
        }
    }

    mutating func connectIfIdle(now: Moment, actions: inout Actions<Waiter>) {
        switch state {
        case .idle: connect(now: now, actions: &actions)
        case .connecting, .greeting, .ready, .backingOff, .closed: break
        }
    }

    mutating func connect(now: Moment, actions: inout Actions<Waiter>) {
        let node = directory.choose()
        connection += 1
        state = .connecting(node)
        attempts.inquiry = nil
        if configuration.inquiresEarly || configuration.pings && directory.hasSilentNode(now: now) {
            planInquiry(after: Self.inquiryPause, now: now)
        }
        actions.connect = .init(
            node: node, connection: connection, unreachable: configuration.relaysTo ?? directory.unreachableLeader)
    }

    /// Disconnects from a node and tries the next.
    mutating func leave(_ node: String, because cause: JobboardError.Cause, now: Moment, actions: inout Actions<Waiter>) {
        if currentNode == nil { directory.missed(node, now: now) }
        directory.failed(node, now: now)
        attempts.trouble = cause
        actions.closes.append(connection)
        reclaim(actions: &actions)
        reconnect(now: now, actions: &actions)
    }

    /// Connects to the node that this one named, mostly the leader. Called at the end of the batch with the node's answer.
    mutating func followMove(now: Moment, actions: inout Actions<Waiter>) {
        guard case .ready(_, let health) = state, let leader = health.move else { return }
        directory.learned(leader: leader)
        actions.closes.append(connection)
        reclaim(actions: &actions)
        attempts.redirects += 1
        if attempts.redirects <= 3 {
            connect(now: now, actions: &actions)
        } else {
            // The nodes refer to each other. Give them time to agree.
            attempts.trouble = .init(.other, "the nodes keep redirecting to each other")
            state = .backingOff(until: now.adding(attempts.backoff.next()))
        }
    }

    /// Connects to the next node: at once while there are nodes not tried since the last success, then after a pause.
    private mutating func reconnect(now: Moment, actions: inout Actions<Waiter>) {
        attempts.failures += 1
        if calls.count == 0 {
            state = .idle
        } else if attempts.failures <= directory.count {
            connect(now: now, actions: &actions)
        } else {
            state = .backingOff(until: now.adding(attempts.backoff.next()))
        }
    }

    /// Puts all unanswered calls back to the front of the queue, in the order in which they were made. Whether they took effect
    /// is unknown; the answer to the retry, which has the same identity, will tell.
    mutating func reclaim(actions: inout Actions<Waiter>) {
        actions.sends.removeAll()
        guard onWire.prompt > 0 || onWire.waiting > 0 else { return }
        var numbers = calls.numbers { $0.isOnWire }
        numbers.sort { calls[$0].order < calls[$1].order }
        for number in numbers {
            takeOffWire(calls[number])
            if calls[number].work.changes { calls[number].uncertain = true }
        }
        queue.prepend(contentsOf: numbers)
    }
}
