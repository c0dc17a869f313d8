import Consensus
import PeerProtocol
import WireFormat

extension Dice {
    mutating func membership() -> MembershipStatus {
        let nodes = list { dice in
            var node = MembershipStatus.Node(
                id: dice.number(), clientAddress: dice.text(), role: MembershipStatus.Role.allCases[dice.below(5)])
            node.isWanted = dice.coin()
            node.isConnected = dice.coin()
            node.durable = dice.number()
            node.silence = dice.maybe { $0.number() }
            return node
        }
        return MembershipStatus(
            index: number(), phase: MembershipStatus.Phase.allCases[below(3)], nodes: nodes, waitsFor: maybe { $0.text() })
    }

    mutating func membersInLog() -> MembersInLog {
        var first = Configuration(voters: [NodeID(1), NodeID(2), NodeID(3)])
        first.index = number()
        first.format = .two
        let next = first.changing(to: [NodeID(4)], learners: [Configuration.Learner(id: NodeID(4), nonce: small())])
        return [.founders, .unknown, .logged(LoggedConfigurations(committed: first, pending: coin() ? next : nil))][below(3)]
    }
}
