import BoardRules
package import WireFormat

/// Waiting out a node that hangs takes too long. So once it has missed a ping, or a caller has given up, the client asks the
/// other nodes who leads, and leaves the silent node only if they name another. One that is merely slow keeps its full time.
extension ClientStateMachine {
    static var inquiryPause: Int64 { .milliseconds(200) }
    /// Long enough for an election.
    private static var inquiryTime: Int64 { .milliseconds(2000) }

    /// The node that owes the client a connection, a hello or a prompt answer.
    private var awaitedNode: String? {
        switch state {
        case .connecting(let node), .greeting(let node, _): node
        case .ready(let node, let health): if case .sent = health.ping { node } else { health.owesAnswer ? node : nil }
        case .idle, .backingOff, .closed: nil
        }
    }

    /// A call has timed out or was cancelled. It may have been made just now, so the node gets a little more time.
    mutating func callerLeft(now: Moment) {
        if awaitedNode != nil { planInquiry(after: Self.inquiryPause / 2, now: now) }
    }

    mutating func planInquiry(after delay: Int64, now: Moment) {
        guard configuration.followsLeader, closingUntil == nil, directory.count > 1 else { return }
        attempts.inquiry = (min(attempts.inquiry?.next ?? .never, now.adding(delay)), now.adding(Self.inquiryTime))
    }

    mutating func inquireIfDue(now: Moment, actions: inout Actions<Waiter>) {
        guard let inquiry = attempts.inquiry, inquiry.next <= now else { return }
        guard let node = awaitedNode, now < inquiry.until, closingUntil == nil else {
            attempts.inquiry = nil
            return
        }
        attempts.inquiry = (now.adding(Self.inquiryPause), inquiry.until)
        // Behind a load balancer, each connection may reach another node.
        let nodes = directory.balancer == node ? [node, node, node] : directory.nodes(except: node)
        actions.inquiry = .init(nodes: nodes, connection: connection)
    }

    /// Handles the hello of a node that was asked because connection `which` was silent.
    package mutating func heard(_ hello: ClientHello, about which: UInt64, now: Moment, actions: inout Actions<Waiter>) {
        guard which == connection, attempts.inquiry != nil, let node = awaitedNode,
            configuration.cluster.isEmpty || hello.cluster == configuration.cluster,
            let leader = hello.leader, isReasonToLeave(node, hello, naming: leader, now: now)
        else { return }
        directory.fellSilent(node, now: now)
        directory.failed(node, now: now)
        directory.learned(leader: leader)
        attempts.trouble = .init(.other, "\(node) stopped answering", at: node)
        actions.closes.append(connection)
        reclaim(actions: &actions)
        connect(now: now, actions: &actions)
    }

    private func isReasonToLeave(_ node: String, _ hello: ClientHello, naming leader: String, now: Moment) -> Bool {
        let term: UInt64? = if case .ready(_, let health) = state { health.term } else { nil }
        // The silent node may be a relay, or one that a new connection has reached by chance.
        if directory.balancer == node {
            guard let term, leader == directory.unreachableLeader, hello.term <= term else { return true }
            return hello.term > 0
        }
        guard leader != node, leader != directory.unreachableLeader, directory.trusts(leader, now: now) else { return false }
        // A follower may be out of date, so a leader is left only for the leader of a later term.
        return term ?? 0 == 0 || hello.term > term ?? 0
    }
}
