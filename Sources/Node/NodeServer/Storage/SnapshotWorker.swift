import CMalloc
import Consensus
import Dispatch
import EventLog
import BoardState
import Logging
import NodeEngine
import NodeStorage
import PeerProtocol
import Synchronization
import WireFormat

/// Writes, serves and receives a node's snapshots, apart from the log's thread. Writing has a queue of its own, so that a long
/// write does not delay the answers to peers.
///
/// `@unchecked`: `writer` and `hasWriteFailed` are used on the queue `writing` only, `server` and `hasFetchFailed` on `serving`.
final class SnapshotWorker: @unchecked Sendable {
    /// Bytes that are scrubbed each second. At this rate 20 GiB take a day.
    private static let scrubBytes: UInt64 = 256 << 10
    private let writing = DispatchQueue(label: "jobboard.snapshot.write", qos: .utility)
    private let serving = DispatchQueue(label: "jobboard.snapshot.serve", qos: .utility)
    private let computing = DispatchQueue(label: "jobboard.digest", qos: .background)
    private let unwritten = Atomic(0)
    private let scrubbing = PeriodicWork()
    private let writer: SnapshotService
    private let server: SnapshotService
    /// A failure is logged only once, since a full disk repeats it.
    private var hasWriteFailed = false
    private var hasFetchFailed = false
    private let logger: Logger
    private let report: @Sendable (EngineInput) -> Void
    private let send: @Sendable (NodeID, Transfer) -> Void

    /// `report` and `send` are called on the queues.
    init(
        folder: String, settings: EngineSettings, reserve: DiskReserve? = nil, logger: Logger,
        report: @escaping @Sendable (EngineInput) -> Void,
        send: @escaping @Sendable (NodeID, Transfer) -> Void
    ) throws(DiskError) {
        writer = SnapshotService(on: try PosixDisk(path: folder, access: .helper), settings: settings, reserve: reserve)
        server = SnapshotService(on: try PosixDisk(path: folder, access: .helper), settings: settings, reserve: reserve)
        self.logger = logger
        self.report = report
        self.send = send
    }

    /// Waits until all queued work is done.
    func stop() {
        writing.sync {}
        serving.sync {}
        computing.sync {}
    }

    /// This reads every job, so it has a queue of its own.
    func computeDigest(of state: AppliedState) {
        computing.async { [report] in report(.digestComputed(state.index, Fingerprint.of(state.machine))) }
    }

    func free(_ former: FormerState) {
        computing.async { former.free() }
    }

    /// See `MemoryReturn`.
    func returnFreedMemory() {
        computing.async { malloc_trim(0) }
    }

    var isWriting: Bool { unwritten.load(ordering: .relaxed) > 0 }

    func take(_ state: AppliedState, upTo last: EntrySummary) {
        let start = DispatchTime.now().uptimeNanoseconds
        unwritten.add(1, ordering: .relaxed)
        // The closure holds the copy, so the memory that only it uses is freed on the writer's thread.
        writing.async { [self] in
            defer { unwritten.subtract(1, ordering: .relaxed) }
            do {
                let taken = try writer.write(state, upTo: last)
                hasWriteFailed = false
                report(taken)
                // The engine says why there is none.
                guard case .snapshotTaken = taken else { return }
                let milliseconds = (DispatchTime.now().uptimeNanoseconds - start) / 1_000_000
                logger.info(
                    "snapshot taken", metadata: [LogKey.snapshot: "\(last.index)", LogKey.milliseconds: "\(milliseconds)"])
            } catch {
                if !hasWriteFailed { logger.error("can't write a snapshot", metadata: [LogKey.reason: "\(error)"]) }
                hasWriteFailed = true
                report(.snapshotTaken(nil, storedBytes: 0))
            }
        }
    }

    func removeOlder(than index: LogIndex) {
        serving.async { [self] in server.closeOlder(than: index) }
        writing.async { [self] in
            do {
                try writer.removeOlder(than: index)
            } catch {
                logger.error("can't remove old snapshots", metadata: [LogKey.reason: "\(error)"])
            }
        }
    }

    func answer(_ question: Transfer, to peer: NodeID, done: @escaping @Sendable () -> Void) {
        serving.async { [self] in
            defer { done() }
            guard let (answer, corruption) = server.answer(question) else { return }
            send(peer, answer)
            if let corruption { tell(corruption) }
        }
    }

    func open(_ snapshot: SnapshotReference, table: [UInt8]) {
        receive(snapshot) { try $0.open(snapshot, table: table) }
    }

    func put(_ snapshot: SnapshotReference, number: UInt32, _ stored: [UInt8]) {
        receive(snapshot) { try $0.put(snapshot, number: number, stored) }
    }

    func finish(_ snapshot: SnapshotReference, readingState: Bool) {
        receive(snapshot) { try $0.finish(snapshot, readingState: readingState) }
    }

    /// Reads a part of the snapshots again to find corrupt blocks. To be called once a second.
    func scrub() {
        scrubbing.queue(on: writing) { [self] in
            do {
                if let corruption = try writer.scrub(maxBytes: Self.scrubBytes) { tell(corruption) }
            } catch {
                logger.error("can't read snapshots", metadata: [LogKey.reason: "\(error)"])
            }
        }
    }

    private func tell(_ corruption: SnapshotCorruption) {
        for fault in corruption.faults {
            logger.error("a snapshot is corrupt: fetching it from peers", metadata: [LogKey.reason: "\(fault)"])
        }
        report(corruption.input)
    }

    private func receive(_ snapshot: SnapshotReference, _ work: @escaping @Sendable (SnapshotService) throws -> EngineInput) {
        serving.async { [self] in
            do {
                let input = try work(server)
                if case .snapshotReady = input { hasFetchFailed = false }
                report(input)
            } catch {
                let metadata: Logger.Metadata = [LogKey.snapshot: "\(snapshot.index)", LogKey.reason: "\(error)"]
                if !hasFetchFailed { logger.error("can't fetch a snapshot", metadata: metadata) }
                hasFetchFailed = (error as? EventLogError)?.code == .noSpace
                report(.snapshotFailed(snapshot))
            }
        }
    }
}
