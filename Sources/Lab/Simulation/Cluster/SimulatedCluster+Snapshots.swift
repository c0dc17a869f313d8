import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

/// A task of a node's snapshot worker.
enum SnapshotWork {
    case take(AppliedState, upTo: EntrySummary)
    case open(SnapshotReference, table: [UInt8])
    case put(SnapshotReference, number: UInt32, [UInt8])
    case finish(SnapshotReference, readingState: Bool)
    case answer(to: NodeID, Transfer)
    case removeOlder(than: LogIndex)
    case scrub
}

extension SimulatedCluster {
    /// Snapshot tasks run beside the log's writes and in no fixed order with them.
    mutating func plan(_ work: SnapshotWork, at node: Int) {
        var duration = 1 + random.below(2 * plan.syncTime)
        if case .take = work {
            duration += random.below(20_000)
            nodes[node].work.snapshot = work
        }
        queue.plan(
            .snapshotWork(node: node, incarnation: nodes[node].incarnation, work),
            at: max(time, nodes[node].faults.stalledUntil) + duration)
    }

    mutating func perform(_ work: SnapshotWork, at node: Int, incarnation: UInt64) throws {
        guard nodes[node].incarnation == incarnation, nodes[node].isRunning else { return }
        let free = nodes[node].faults.freeAt
        guard time >= free else { return queue.plan(.snapshotWork(node: node, incarnation: incarnation, work), at: free) }
        let snapshotService = nodes[node].snapshotService!
        switch work {
        case .take(let state, let last):
            nodes[node].work.snapshot = nil
            try take(state, upTo: last, at: node, snapshotService)
        case .open(let snapshot, let table): try receive(snapshot, node) { try snapshotService.open(snapshot, table: table) }
        case .put(let snapshot, let number, let bytes):
            try receive(snapshot, node) { try snapshotService.put(snapshot, number: number, bytes) }
        case .finish(let snapshot, let readingState):
            try receive(snapshot, node) { try snapshotService.finish(snapshot, readingState: readingState) }
        case .scrub:
            if let corruption = try? snapshotService.scrub(maxBytes: 2048) { try found(corruption, at: node) }
        case .answer(let peer, let question):
            guard let (answer, corruption) = snapshotService.answer(question) else { return }
            send(answer, from: node, to: Int(peer.rawValue) - 1)
            if let corruption { try found(corruption, at: node) }
        case .removeOlder(let index):
            // If this fails, the next call removes the files.
            try? snapshotService.removeOlder(than: index)
        }
    }

    private mutating func take(
        _ state: AppliedState, upTo last: EntrySummary, at node: Int, _ snapshotService: SnapshotService
    ) throws {
        let isFaulty =
            phase == .faulty && plan.unreadableSnapshots > 0 && state.machine.boardCount > 0
            && random.below(1000) < plan.unreadableSnapshots
        let service = isFaulty ? nodes[node].faultySnapshotService(setup.settings) : snapshotService
        guard let taken = try? service.write(state, upTo: last) else {
            return try step(node, [.snapshotTaken(nil, storedBytes: 0)])
        }
        if case .snapshotTaken(let snapshot?, _) = taken {
            report.coverage.add(.snapshotsTaken)
            trace.note(time, "node \(nodes[node].id) took a snapshot at entry \(snapshot.index)")
            try checker.tookSnapshot(snapshot, at: nodes[node].id)
            if isFaulty { nodes[node].folder.unreadableSnapshots.insert(snapshot.index) }
        }
        if case .snapshotUnreadable(let index, let reason) = taken {
            guard isFaulty else {
                throw Violation("node \(nodes[node].id) can't read the snapshot that it took at entry \(index): \(reason)")
            }
            report.coverage.add(.unreadableSnapshots)
            trace.note(time, "node \(nodes[node].id) can't read the snapshot that it took at entry \(index)")
        }
        try step(node, [taken])
    }

    private mutating func found(_ corruption: SnapshotCorruption, at node: Int) throws {
        report.coverage.add(.snapshotCorruptionFound)
        try step(node, [corruption.input])
    }

    private mutating func receive(_ snapshot: SnapshotReference, _ node: Int, _ work: () throws -> EngineInput) throws {
        let input = (try? work()) ?? .snapshotFailed(snapshot)
        if case .snapshotReady = input { trace.note(time, "node \(nodes[node].id) fetched the snapshot at \(snapshot.index)") }
        try step(node, [input])
    }

    /// Power fails while a snapshot is being written.
    mutating func tearSnapshot(of node: Int) {
        guard case .take(let state, let last)? = nodes[node].work.snapshot, random.below(2) == 0 else { return }
        nodes[node].disk.callsUntilPowerLoss = 1 + Int(random.below(12))
        _ = try? nodes[node].snapshotService?.write(state, upTo: last)
        report.coverage.add(.tornSnapshots)
    }

    mutating func release(through index: LogIndex, at node: Int) throws {
        guard !nodes[node].folder.unreadableSnapshots.contains(index) else {
            throw Violation("node \(nodes[node].id) releases its log up to entry \(index), where its snapshot can't be read")
        }
        do throws(EventLogError) {
            try nodes[node].log!.release(through: index)
        } catch {
            return try diskFailed(node, error)
        }
        let base = nodes[node].log!.base.index
        if base > 0 { report.coverage.add(.compactions) }
        try noteShorterLog(at: node)
        try step(node, [.released(base)])
        plan(.removeOlder(than: index), at: node)
    }
}
