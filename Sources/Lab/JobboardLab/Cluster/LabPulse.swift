import BoardRules
import Jobboard
import NIOCore
import NIOPosix
import ProcessHarness
import Synchronization
import WireFormat

/// Polls the status of all nodes: records leaders, and can check that nodes with equal logs have equal boards.
final class LabPulse: Sendable {
    private static let maxDigests = 20_000

    private struct State {
        /// Each node's last answer, and when it arrived.
        var answers: [Int: (status: NodeStatus, time: ContinuousClock.Instant)] = [:]
        var term: UInt64 = 0
        var leader: Int?
        var elections = 0
        /// The first digest that a node reported for each entry.
        var digests: [UInt64: UInt64] = [:]
        var compared = 0
    }

    private let nodes: LabNodes
    private let pause: Duration
    private let timeout: Duration
    private let comparesBoards: Bool
    private let onLeader: @Sendable (Int) -> Void
    private let client: JobboardClient
    /// Its own, so that the load on other clients does not delay it.
    private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    private let state = Mutex(State())

    init(
        _ nodes: LabNodes, every pause: Duration, timeout: Duration, comparesBoards: Bool,
        onLeader: @escaping @Sendable (Int) -> Void = { _ in }
    ) throws {
        self.nodes = nodes
        self.pause = pause
        self.timeout = timeout
        self.comparesBoards = comparesBoards
        self.onLeader = onLeader
        client = try nodes.harness.cluster.makeClient(timeout: timeout, eventLoopGroup: group)
    }

    /// The leader of the highest term seen so far.
    var leader: Int? { state.withLock { $0.leader } }
    /// How often a leader in a new term was seen.
    var elections: Int { state.withLock { $0.elections } }
    var lastTerm: UInt64 { state.withLock { $0.term } }
    /// How many digests were compared with another node's for the same entry.
    var compared: Int { state.withLock { $0.compared } }
    /// The highest commit index that any node reported.
    var commit: UInt64 { state.withLock { state in state.answers.values.map(\.status.commit).max() ?? 0 } }

    /// Runs until the task is cancelled. Each node has its own task, so that a dead node does not delay the others.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            for machine in nodes.harness.machines {
                group.addTask { [self] in
                    while !Task.isCancelled {
                        _ = await look(machine)
                        try? await Task.sleep(for: pause)
                    }
                }
            }
        }
    }

    func close() async {
        await client.shutdown()
        try? await group.shutdownGracefully()
    }

    /// A node's status; nil if it does not answer.
    func look(_ node: Int) async -> NodeStatus? {
        let address = nodes.harness.cluster.addresses[node - 1]
        guard let status = try? await client.status(of: address, timeout: timeout) else { return nil }
        if status.role != .repairing { nodes.answered(node) }
        state.withLock { state in
            state.answers[node] = (status, .now)
            guard status.role == .leader, status.term > state.term else { return }
            state.term = status.term
            state.leader = node
            state.elections += 1
            onLeader(node)
        }
        if comparesBoards, status.role != .repairing { _ = await compare(node) }
        return status
    }

    /// Checks the digest of a node's boards, and returns it with the entry it belongs to; nil if the node does not answer.
    private func compare(_ node: Int) async -> (index: UInt64, digest: UInt64)? {
        let address = nodes.harness.cluster.addresses[node - 1]
        guard let answer = try? await client.digest(of: address, timeout: timeout) else { return nil }
        let differs = state.withLock { state in
            guard let known = state.digests[answer.index] else {
                if state.digests.count >= Self.maxDigests { state.digests = [:] }
                state.digests[answer.index] = answer.digest
                return false
            }
            state.compared += 1
            return known != answer.digest
        }
        if differs { nodes.notes.find("node \(node)'s boards after entry \(answer.index) differ from another node's") }
        return answer
    }

    /// Nil unless the node has applied its whole log.
    private func stateAtRest(of node: Int) async -> (NodeStatus, digest: UInt64)? {
        guard let status = await look(node), let answer = await compare(node), answer.index == status.applied,
            status.commit == status.applied, status.lastIndex == status.applied
        else { return nil }
        return (status, answer.digest)
    }

    /// Waits until all nodes have applied the whole log and have equal boards. Returns the last entry and the position of its
    /// last event.
    func agreement(within limit: Duration) async throws -> (entry: UInt64, position: UInt64)? {
        let deadline = ContinuousClock.now + limit
        while .now < deadline {
            var all: [NodeStatus] = []
            var digests: Set<UInt64> = []
            // All at once, since a schedule may add an entry every second.
            await withTaskGroup(of: (NodeStatus, digest: UInt64)?.self) { group in
                for node in nodes.harness.voters { group.addTask { await self.stateAtRest(of: node) } }
                for await case let (status, digest)? in group {
                    all.append(status)
                    digests.insert(digest)
                }
            }
            if all.count == nodes.harness.voters.count, digests.count == 1, let first = all.first,
                all.allSatisfy({ $0.applied == first.applied && $0.position == first.position })
            {
                return (first.applied, first.position)
            }
            try await Task.sleep(for: .milliseconds(200))
        }
        return nil
    }

    /// Waits until all nodes have answered since the call and agree on a leader. False if that takes too long or `isHopeful`
    /// returns false.
    func settled(within limit: Duration, while isHopeful: () -> Bool = { true }) async -> Bool {
        let start = ContinuousClock.now
        while .now < start + limit, !Task.isCancelled, isHopeful() {
            let fresh = state.withLock { $0.answers }.filter { $0.value.time > start }.mapValues(\.status)
            let leaders = Set(fresh.values.map(\.leader))
            if fresh.count == nodes.harness.voters.count, leaders.count == 1, let leader = leaders.first ?? nil,
                fresh[Int(leader)]?.role == .leader
            {
                return true
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
        return false
    }

    /// Waits until a restarted node has applied everything up to `commit`.
    func caughtUp(_ node: Int, with commit: UInt64, within limit: Duration) async -> Bool {
        let deadline = ContinuousClock.now + limit
        while .now < deadline, !Task.isCancelled {
            if let status = await look(node), status.role != .repairing, status.applied >= commit { return true }
            try? await Task.sleep(for: .milliseconds(100))
        }
        return false
    }
}
