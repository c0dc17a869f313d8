import Jobboard
import NIOConcurrencyHelpers
import WireFormat

/// What every node says of itself. The nodes are asked at most once a second, however many clients want to know.
final class ClusterView: Sendable {
    struct Node: Sendable {
        let node: UInt64
        let clientAddress: String
        /// Nil if it did not answer.
        var status: NodeStatus?
    }

    private struct State {
        var answer: (nodes: [Node], at: ContinuousClock.Instant)?
        /// While the nodes are being asked.
        var question: Task<[Node], Never>?
    }

    /// An answer that is younger is given again.
    private static let fresh = Duration.seconds(1)
    /// An answer that is younger is given while the nodes are asked again: one that hangs would hold up all others.
    private static let usable = Duration.seconds(10)
    private static let timeout = Duration.seconds(1)

    private let state = NIOLockedValueBox(State())

    /// All members of the cluster, in the order of their numbers.
    /// - Parameter members: as the near node last named them.
    func nodes(_ members: [(node: UInt64, address: String)], _ client: BoardClient) async -> [Node] {
        let (old, question) = state.withLockedValue { state -> ([Node]?, Task<[Node], Never>?) in
            let age = state.answer.map { .now - $0.at } ?? .seconds(3600)
            if age < Self.fresh { return (state.answer?.nodes, nil) }
            let question = state.question ?? Task { await self.ask(members, client) }
            state.question = question
            return (age < Self.usable ? state.answer?.nodes : nil, question)
        }
        if let old { return old }
        return await question?.value ?? []
    }

    private func ask(_ members: [(node: UInt64, address: String)], _ client: BoardClient) async -> [Node] {
        let nodes = await withTaskGroup(of: Node.self) { group in
            for member in members {
                group.addTask {
                    let status = try? await client.near.status(of: member.address, timeout: Self.timeout)
                    return Node(node: member.node, clientAddress: member.address, status: status)
                }
            }
            var nodes: [Node] = []
            for await node in group { nodes.append(node) }
            return nodes.sorted { $0.node < $1.node }
        }
        state.withLockedValue { state in
            state.answer = (nodes, .now)
            state.question = nil
        }
        return nodes
    }
}
