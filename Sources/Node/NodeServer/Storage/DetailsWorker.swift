import Consensus
import Dispatch
import EventLog
import NodeEngine
import NodeStorage

/// Writes and reads a node's details files, on two queues, so that a claim never waits for a sync or a compaction.
///
/// It drops nothing: the engine limits what is queued here.
///
/// `@unchecked`: `service` and `hasFailed` are used on `writing` only, and `source` on `reading`.
final class DetailsWorker: @unchecked Sendable {
    private let writing = DispatchQueue(label: "jobboard.details", qos: .utility)
    private let reading = DispatchQueue(label: "jobboard.details.read", qos: .userInitiated)
    private let service: DetailsService
    private let source: DetailsSource
    private let report: @Sendable (EngineInput) -> Void
    private let failed: @Sendable (NodeError) -> Void
    private var hasFailed = false

    /// `report` and `failed` are called on any thread.
    init(
        _ service: DetailsService, folder: String, cluster: UInt64, report: @escaping @Sendable (EngineInput) -> Void,
        failed: @escaping @Sendable (NodeError) -> Void
    ) throws(NodeError) {
        do {
            source = DetailsSource(service.catalog, on: try PosixDisk(path: folder, access: .reader), cluster: cluster)
        } catch {
            throw NodeError(.usage, "data folder: \(error.description)")
        }
        self.service = service
        self.report = report
        self.failed = failed
    }

    func carryOut(_ work: DetailsWork) {
        if case .read(let number, let references, let asStored) = work {
            return reading.async { [self] in report(.details(source.answer(number, references, asStored: asStored))) }
        }
        if case .tend = work { reading.async { self.source.refresh() } }
        writing.async { [self] in
            guard !hasFailed else { return }
            do throws(EventLogError) {
                for answer in try service.carryOut(work) { report(.details(answer)) }
            } catch {
                hasFailed = true
                failed(NodeError(.failed, "the disk failed, so this node is stopping: \(error.description)"))
            }
        }
    }

    /// Waits until all queued work is done.
    func stop() {
        writing.sync {}
        reading.sync {}
    }
}
