import BoardRules
import Dispatch
import EventLog
import Glibc
import Logging
import NIOConcurrencyHelpers
import NodeEngine
import NodeStorage
import WireFormat

/// Writes and reads a node's archive on a queue of its own, so that neither the engine nor the log waits for it.
///
/// It drops nothing: the engine limits what is queued here.
///
/// `@unchecked`: `service`, `reported` and `messages` are used on the queue only.
final class ArchiveWorker: @unchecked Sendable {
    /// Pages are written together once they have this size: waking the queue for each would cost as much as writing it.
    private static let gatheredBytes = 512 << 10
    /// Writing the gathered pages takes a millisecond or more, which would hold up a turn on the same core. So the queue yields
    /// the core after each page, but only for this long, or busy neighbours could starve it.
    private static let yieldingTime = DispatchTimeInterval.milliseconds(10)

    private let gathered = NIOLockedValueBox((pages: [EventPage](), finished: [FinishedPage](), bytes: PerPart(all: 0)))
    private let queue = DispatchQueue(label: "jobboard.journal", qos: .utility)
    /// Apart from `queue`, so that reads and writes go on during a sync.
    private let syncing = DispatchQueue(label: "jobboard.journal.sync", qos: .utility)
    private let service: ArchiveService
    private let folder: String
    private let size: NIOLockedValueBox<(events: BudgetReading, finished: BudgetReading)>
    private let logger: Logger
    private let report: @Sendable (EngineInput) -> Void
    /// What the engine was told.
    private var reported: (oldest: UInt64?, reach: FinishedReach) = (nil, FinishedReach())
    private var messages = LineLimit(atOnce: 1)
    private let short = NIOLockedValueBox([ArchivePart]())

    /// `report` is called on any thread.
    init(_ service: ArchiveService, folder: String, logger: Logger, report: @escaping @Sendable (EngineInput) -> Void) {
        self.service = service
        self.folder = folder
        self.logger = logger
        self.report = report
        let events = BudgetReading(
            name: Budget.journalBytes.name, used: service.bytes, limit: service.limit(of: .events), refused: service.failures)
        size = NIOLockedValueBox(
            (events, BudgetReading(name: Budget.finishedBytes.name, used: 0, limit: service.limit(of: .finished), refused: 0)))
    }

    /// Tells the engine how far the journal reaches back.
    func start() { queue.async { self.tell() } }

    /// Waits until all queued work is done.
    func stop() {
        writeFinished(isThorough: true)
        queue.sync {}
        syncing.sync {}
        queue.sync {}
    }

    /// Writes the finished jobs that fill no block yet. To be called every few seconds.
    func writeFinished(isThorough: Bool) {
        flush()
        queue.async { [self] in
            service.finished?.flush(isThorough: isThorough)
            tell()
        }
    }

    /// Queues the pages that were gathered. To be called a few times a second. `end`: see `yieldingTime`.
    func flush(yieldsUntil end: DispatchTime? = nil) {
        let (pages, finished, bytes) = gathered.withLockedValue { exchange(&$0, with: ([], [], PerPart(all: 0))) }
        guard !pages.isEmpty || !finished.isEmpty else { return }
        queue.async { [self] in
            func giveWay() { if let end, .now() < end { sched_yield() } }
            for page in pages {
                service.write(page)
                giveWay()
            }
            for page in finished {
                service.store(page)
                giveWay()
            }
            answer(service.stored(bytes))
        }
    }

    var readings: [BudgetReading] { size.withLockedValue { [$0.events, $0.finished] } }

    var shortParts: [ArchivePart] { short.withLockedValue { $0 } }

    func carryOut(_ work: ArchiveWork) {
        switch work {
        case .write(let page):
            let bytes = gathered.withLockedValue { gathered in
                gathered.pages.append(page)
                gathered.bytes.events += page.byteCount
                return gathered.bytes.events
            }
            if bytes >= Self.gatheredBytes { flush(yieldsUntil: .now() + Self.yieldingTime) }
        case .store(let page):
            let bytes = gathered.withLockedValue { gathered in
                gathered.finished.append(page)
                gathered.bytes.finished += page.byteCount
                return gathered.bytes.finished
            }
            if bytes >= Self.gatheredBytes { flush(yieldsUntil: .now() + Self.yieldingTime) }
        case .read, .tend, .fill, .beginArchive:
            flush()
            queue.async { [self] in answer(service.carryOut(work)) }
        case .sync:
            flush()
            queue.async { [self] in sync(service.takeUnsynced()) }
        }
    }

    private func sync(_ names: [String]) {
        syncing.async { [self] in
            let failure: DiskError?
            do throws(DiskError) {
                failure = try PosixDisk(path: folder, access: .selfChecking).failure(syncing: names)
            } catch {
                failure = error
            }
            if let failure { logger.warning("can't sync old events and finished jobs", metadata: [LogKey.reason: "\(failure)"]) }
            queue.async { [self] in answer(service.didSync(failure: failure)) }
        }
    }

    private func answer(_ answer: ArchiveWorkResult) {
        tell()
        report(.archive(answer))
    }

    /// Tells the engine how far the journal reaches back, and the operator of failures.
    private func tell() {
        size.withLockedValue { size in
            size.events.used = service.bytes
            size.events.refused = service.failures
            size.events.limit = service.limit(of: .events)
            size.finished.limit = service.limit(of: .finished)
            size.finished.used = service.finished?.bytes ?? 0
            size.finished.refused = service.finished?.failures ?? 0
        }
        short.withLockedValue { $0 = ArchivePart.allCases.filter(service.isShort) }
        let oldest = service.oldest
        let reach = service.finished?.reach ?? FinishedReach()
        if oldest != reported.oldest { report(.archive(.oldest(oldest))) }
        if reach != reported.reach { report(.archive(.reach(reach))) }
        reported = (oldest, reach)
        for part in ArchivePart.allCases {
            guard let failure = service.files(of: part)?.takeFailure(), messages.take() != nil else { continue }
            let metadata: Logger.Metadata = [LogKey.reason: "\(failure)"]
            if service.stuckBytes[part] > 0 {
                logger.warning("can't write old events or finished jobs; retrying", metadata: metadata)
            } else if part == .events {
                logger.warning("old events were lost", metadata: metadata)
            } else {
                logger.warning("finished jobs were lost on this node", metadata: metadata)
            }
        }
    }
}
