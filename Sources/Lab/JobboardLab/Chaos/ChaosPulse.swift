import BoardRules
import Jobboard
import ProcessHarness
import Synchronization
import WireFormat

/// Polls the status of all nodes: records leaders, and checks that nodes with equal logs have equal boards.
final class ChaosPulse: Sendable {
    private static let pause: Duration = .milliseconds(250)
    private static let timeout: Duration = .milliseconds(800)
    private static let memory: UInt64 = 20_000

    private struct State {
        var term: UInt64 = 0
        var leader: Int?
        /// How often a leader in a new term was seen.
        var elections = 0
        /// The first digest that a node reported for each entry.
        var digests: [UInt64: UInt64] = [:]
        var compared = 0
    }

    private let harness: ChaosHarness
    private let nodes: ChaosNodes
    private let notes: ChaosNotes
    private let client: JobboardClient
    private let state = Mutex(State())

    init(_ harness: ChaosHarness, _ nodes: ChaosNodes, _ notes: ChaosNotes) throws {
        self.harness = harness
        self.nodes = nodes
        self.notes = notes
        client = try harness.makeClient(beginningWith: 0, timeout: Self.timeout)
    }

    /// The leader of the highest term seen so far.
    var leader: Int? { state.withLock { $0.leader } }
    var elections: Int { state.withLock { $0.elections } }
    var lastTerm: UInt64 { state.withLock { $0.term } }
    /// How many digests were compared with another node's for the same entry.
    var compared: Int { state.withLock { $0.compared } }

    /// Runs until the task is cancelled. Each node has its own task, so that a dead node does not delay the others.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            for machine in harness.machines {
                group.addTask { [self] in
                    while !Task.isCancelled {
                        _ = await look(machine)
                        try? await Task.sleep(for: Self.pause)
                    }
                }
            }
        }
    }

    func close() async {
        await client.shutdown()
    }

    /// A node's status; nil if it does not answer.
    func look(_ machine: Int) async -> NodeStatus? {
        let address = harness.cluster.addresses[machine - 1]
        guard let status = try? await client.status(of: address, timeout: Self.timeout) else { return nil }
        if status.role != .repairing { nodes.answered(machine) }
        note(status, of: machine)
        if status.role != .repairing { _ = await lookDeeper(machine) }
        return status
    }

    /// The digest of a node's boards and the entry it belongs to; nil if the node does not answer.
    private func lookDeeper(_ node: Int) async -> (index: UInt64, digest: UInt64)? {
        let address = harness.cluster.addresses[node - 1]
        guard let answer = try? await client.digest(of: address, timeout: Self.timeout) else { return nil }
        note(answer.digest, at: answer.index, of: node)
        return answer
    }

    private func note(_ status: NodeStatus, of machine: Int) {
        state.withLock { state in
            guard status.role == .leader, status.term > state.term else { return }
            state.elections += 1
            state.term = status.term
            state.leader = machine
        }
    }

    private func note(_ digest: UInt64, at index: UInt64, of node: Int) {
        let differs = state.withLock { state in
            guard let known = state.digests[index] else {
                if state.digests.count >= Self.memory { state.digests = [:] }
                state.digests[index] = digest
                return false
            }
            state.compared += 1
            return known != digest
        }
        if differs { notes.find("node \(node)'s boards after entry \(index) differ from another node's") }
    }

    /// Waits until all nodes have applied the whole log and have equal boards. Returns the last entry and the position of its
    /// last event.
    func agreement(within limit: Duration) async throws -> (entry: UInt64, position: UInt64)? {
        let deadline = ContinuousClock.now + limit
        while .now < deadline {
            var all: [NodeStatus] = []
            var digests: [UInt64] = []
            for node in harness.voters {
                guard let status = await look(node) else { continue }
                all.append(status)
                guard let answer = await lookDeeper(node), answer.index == status.applied else { continue }
                digests.append(answer.digest)
            }
            if all.count == harness.voters.count, digests.count == all.count, Set(digests).count == 1, let first = all.first,
                all.allSatisfy({ Self.isSame($0, first) && $0.applied == $0.lastIndex })
            {
                return (first.applied, first.position)
            }
            try await Task.sleep(for: .milliseconds(200))
        }
        return nil
    }

    private static func isSame(_ one: NodeStatus, _ other: NodeStatus) -> Bool {
        one.applied == other.applied && one.position == other.position && one.commit == one.applied
    }
}
