/// The cluster's members and the other nodes in the cluster file, as one node sees them.
package struct MembershipStatus: Sendable, Equatable {
    package enum Phase: UInt8, Sendable, CaseIterable {
        case stable = 0
        case catchingUp = 1
        /// The change can't be cancelled any more.
        case switching = 2

        package var name: String { ["stable", "catching_up", "switching"][Int(rawValue)] }
    }

    package enum Role: UInt8, Sendable, CaseIterable {
        case voter = 0
        case learner = 1
        case leaving = 2
        /// Only in the cluster file.
        case outside = 3
        case removed = 4

        package var name: String { ["voter", "learner", "leaving", "outside", "removed"][Int(rawValue)] }
        package var isMember: Bool { self != .outside && self != .removed }
    }

    package struct Node: Sendable, Equatable {
        package var id: UInt64
        /// Empty if the reporting node's cluster file lacks it.
        package var clientAddress: String
        package var role: Role
        /// The member is a voter once the current change, if any, is complete.
        package var isWanted = false
        package var isConnected = false
        /// The next two are known only to the leader. Up to this index, the node's log is durable.
        package var durable: UInt64 = 0
        /// Milliseconds since its last reply.
        package var silence: UInt64?

        package init(id: UInt64, clientAddress: String, role: Role) {
            self.id = id
            self.clientAddress = clientAddress
            self.role = role
        }
    }

    /// The log entry with the configuration in force.
    package var index: UInt64
    package var phase: Phase
    /// Sorted by id.
    package var nodes: [Node]
    /// What holds up the current change; known only to the leader.
    package var waitsFor: String?

    package init(index: UInt64, phase: Phase, nodes: [Node], waitsFor: String? = nil) {
        self.index = index
        self.phase = phase
        self.nodes = nodes
        self.waitsFor = waitsFor
    }

    package func role(of id: UInt64) -> Role { nodes.first { $0.id == id }?.role ?? .outside }

    package func ids(_ role: Role) -> [UInt64] { nodes.filter { $0.role == role }.map(\.id) }

    /// The voters once the current change is complete.
    package var wanted: [UInt64] { nodes.filter(\.isWanted).map(\.id) }
}

extension NodeStatus {
    /// Whether the node counts for the quorum, as far as it knows.
    package var isVoter: Bool {
        repair.reason != RepairStatus.notMember && repair.reason != RepairStatus.noMemberAnswered
            && (members.isEmpty || members.contains { $0.node == node })
    }

    /// The node that knows the newest members: the leader, if there is one.
    package static func bestInformed(among serving: [NodeStatus]) -> NodeStatus? {
        func rank(_ status: NodeStatus) -> (UInt64, Int, UInt64, Int) {
            (status.term, status.role == .leader ? 1 : 0, status.membership?.index ?? 0, status.members.count)
        }
        return serving.max { rank($0) < rank($1) }
    }

    /// The addresses of all members for clients, learners included.
    package var memberAddresses: [(node: UInt64, address: String)] {
        membership?.nodes.filter(\.role.isMember).map { ($0.id, $0.clientAddress) } ?? members.map { ($0.node, $0.clientAddress) }
    }
}

extension Collection where Element: CustomStringConvertible {
    /// "node 1" or "nodes 1, 2, 3".
    package var asNodes: String { (count == 1 ? "node " : "nodes ") + map(\.description).joined(separator: ", ") }
}
