import BoardState
import Consensus
import WireFormat

extension Engine {
    var voterStatus: [NodeStatus.Member] {
        replica.configuration.members.filter(replica.configuration.isVoter).map { voter in
            NodeStatus.Member(
                node: voter.rawValue, clientAddress: routes.directory.addresses[voter] ?? "", reachable: isReachable(voter),
                datagrams: voter == replica.id || !routes.losesDatagrams(from: voter), durable: durable(at: voter))
        }
    }

    var membershipStatus: MembershipStatus? {
        let configuration = replica.configuration
        guard configuration.format.has(.memberChanges) else { return nil }
        let nodes = Set(configuration.members + routes.directory.addresses.keys).sorted().map { id in
            var node = MembershipStatus.Node(
                id: id.rawValue, clientAddress: routes.directory.addresses[id] ?? "", role: configuration.role(of: id))
            node.isWanted = configuration.finalVoters.contains(id)
            node.isConnected = isReachable(id)
            node.durable = durable(at: id)
            node.silence = replica.silence(of: id)
            return node
        }
        let isStable = configuration.phase == .stable && replica.members.logged.pending == nil
        let obstacles = replica.obstacles(to: configuration.wanted)
        return MembershipStatus(
            index: configuration.index, phase: isStable ? .stable : configuration.phase == .catchingUp ? .catchingUp : .switching,
            nodes: nodes, waitsFor: obstacles.isEmpty ? nil : text(obstacles))
    }

    var clockStatus: ClockStatus? {
        guard replica.isLeader else { return nil }
        let offsets = replica.clockOffsets.map { ClockStatus.Offset(node: $0.node.rawValue, milliseconds: $0.offset) }
        return ClockStatus(offsets: offsets, logTimeAhead: replica.stampAhead)
    }

    func isReachable(_ node: NodeID) -> Bool { node == replica.id || routes.isReachable(node, now: turn.now.monotonic) }

    private func durable(at node: NodeID) -> LogIndex {
        node == replica.id ? replica.durableIndex : replica.knownDurable(at: node)
    }
}

extension Configuration {
    fileprivate func role(of node: NodeID) -> MembershipStatus.Role {
        if isVoter(node) { return .voter }
        if learners.contains(where: { $0.id == node }) { return .learner }
        if leaving.contains(node) { return .leaving }
        return removed.contains(node) ? .removed : .outside
    }
}
