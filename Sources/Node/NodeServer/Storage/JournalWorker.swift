import BoardRules
import Dispatch
import EventLog
import Logging
import NIOConcurrencyHelpers
import NodeEngine
import NodeStorage
import WireFormat

/// Writes and reads a node's event journal on a queue of its own, so that neither the engine nor the log waits for it.
///
/// `@unchecked`: `service`, `reported` and `messages` are used on the queue only, and `isReplicated` on the engine's loop.
final class JournalWorker: @unchecked Sendable {
    /// Pages are written together once they have this size: waking the queue for each would cost as much as writing it.
    private static let gatheredBytes = 512 << 10
    /// The multiple of their budget that pages may take in format 4, where a backlog holds back writes. Those in flight must fit.
    private static let overdraft = 8

    private let gathered = NIOLockedValueBox((pages: [EventPage](), bytes: 0, finished: [FinishedPage](), finishedBytes: 0))
    private let queue = DispatchQueue(label: "jobboard.journal", qos: .utility)
    private let service: JournalService
    /// Events that wait to be written, in bytes.
    private let unwritten: BudgetMeter
    /// The same for finished jobs, which must not cost events their place.
    private let unstored: BudgetMeter
    /// The overdraft for finished jobs. All jobs in memory may end before a backlog holds back writes, and their details only
    /// move from the boards to this queue.
    private let finishedOverdraft: Int
    private let size: NIOLockedValueBox<(events: BudgetReading, finished: BudgetReading)>
    private let logger: Logger
    private let report: @Sendable (EngineInput) -> Void
    /// What the engine was told.
    private var reported: (oldest: UInt64?, reach: FinishedReach) = (nil, FinishedReach())
    private var messages = LineLimit(atOnce: 1)
    private let trouble = NIOLockedValueBox((isBacklogged: false, shortParts: [ArchivePart]()))
    /// The cluster has format 4.
    private var isReplicated = false

    /// `report` is called on any thread.
    init(
        _ service: JournalService, maxBytes: UInt64, finishedBytes: UInt64 = 0, memoryBytes: UInt64 = 0,
        budgets: Budgets = Budgets(), logger: Logger, report: @escaping @Sendable (EngineInput) -> Void
    ) {
        self.service = service
        self.logger = logger
        self.report = report
        unwritten = BudgetMeter(.journalQueueBytes, budgets)
        unstored = BudgetMeter(.journalQueueBytes, budgets)
        finishedOverdraft = Self.overdraft + Int(min(memoryBytes > 0 ? memoryBytes : .max, 1 << 50)) / budgets[.journalQueueBytes]
        let events = BudgetReading(
            name: Budget.journalBytes.name, used: service.bytes, limit: maxBytes, refused: service.failures)
        size = NIOLockedValueBox(
            (events, BudgetReading(name: Budget.finishedBytes.name, used: 0, limit: finishedBytes, refused: 0)))
    }

    /// Tells the engine how far the journal reaches back.
    func start() { queue.async { self.tell() } }

    /// Waits until all queued work is done.
    func stop() {
        writeFinished(isThorough: true)
        queue.sync {}
    }

    /// Returns a function that blocks until all work so far is durable. It syncs on its caller's thread, since pages are dropped
    /// while the queue stands still.
    func sync(in folder: String) -> @Sendable () -> Void {
        flush()
        let (written, names) = (DispatchGroup(), NIOLockedValueBox([String]()))
        queue.async(group: written) { [self] in
            let unsynced = service.takeUnsynced()
            names.withLockedValue { $0 = unsynced }
            tell()
        }
        return { [logger] in
            written.wait()
            do {
                try PosixDisk(path: folder, access: .journal).sync(journalFiles: names.withLockedValue { $0 })
            } catch {
                logger.warning("can't sync old events and finished jobs", metadata: [LogKey.reason: "\(error)"])
            }
        }
    }

    /// Writes the finished jobs that fill no block yet. To be called every few seconds.
    func writeFinished(isThorough: Bool) {
        flush()
        queue.async { [self] in
            service.finished?.flush(isThorough: isThorough)
            tell()
        }
    }

    /// Queues the pages that were gathered. To be called a few times a second.
    func flush() {
        let (pages, bytes, finished, finishedBytes) = gathered.withLockedValue { gathered in
            defer { gathered = ([], 0, [], 0) }
            return gathered
        }
        guard !pages.isEmpty || !finished.isEmpty else { return }
        if isReplicated { tellBacklog() }
        queue.async { [self] in
            for page in pages { service.write(page) }
            unwritten.giveBack(bytes)
            for page in finished { service.store(page) }
            unstored.giveBack(finishedBytes)
            tellBacklog()
            tell()
        }
    }

    var readings: [BudgetReading] { size.withLockedValue { [$0.events, $0.finished] } + [unwritten.reading] }

    var shortParts: [ArchivePart] { trouble.withLockedValue { $0.shortParts } }

    /// Under the lock, so that the engine learns of changes in their order.
    private func tellBacklog() {
        trouble.withLockedValue { trouble in
            guard trouble.isBacklogged != (unwritten.isHalfUsed || unstored.isHalfUsed) else { return }
            trouble.isBacklogged.toggle()
            report(.journal(.backlog(trouble.isBacklogged)))
        }
    }

    /// If too many events wait already, these are left out, and the journal has a gap.
    func carryOut(_ work: JournalWork) {
        switch work {
        case .write(let page):
            let bytes = page.byteCount
            guard unwritten.take(bytes, times: isReplicated ? Self.overdraft : 1) else { return flush() }
            let isEnough = gathered.withLockedValue { gathered in
                gathered.pages.append(page)
                gathered.bytes += bytes
                return gathered.bytes >= Self.gatheredBytes
            }
            if isEnough { flush() }
        case .store(let page):
            let bytes = page.byteCount
            guard unstored.take(bytes, times: isReplicated ? finishedOverdraft : 1) else { return flush() }
            let isEnough = gathered.withLockedValue { gathered in
                gathered.finished.append(page)
                gathered.finishedBytes += bytes
                return gathered.finishedBytes >= Self.gatheredBytes
            }
            if isEnough { flush() }
        case .read, .tend, .fill:
            if case .tend = work { isReplicated = true }
            flush()
            queue.async { [self] in
                let answer = service.carryOut(work)
                tell()
                if let answer { report(.journal(answer)) }
            }
        }
    }

    /// Tells the engine how far the journal reaches back, and the operator of failures.
    private func tell() {
        size.withLockedValue { size in
            (size.events.used, size.events.refused) = (service.bytes, service.failures)
            size.finished.used = service.finished?.bytes ?? 0
            size.finished.refused = (service.finished?.failures ?? 0) + unstored.reading.refused
        }
        trouble.withLockedValue { $0.shortParts = ArchivePart.allCases.filter(service.isShort) }
        let (oldest, reach) = (service.oldest, service.finished?.reach ?? FinishedReach())
        if oldest != reported.oldest { report(.journal(.oldest(oldest))) }
        if reach != reported.reach { report(.journal(.reach(reach))) }
        reported = (oldest, reach)
        if let failure = service.takeFailure(), messages.take() != nil {
            logger.warning("old events were lost", metadata: [LogKey.reason: "\(failure)"])
        }
        guard let failure = service.finished?.takeFailure(), messages.take() != nil else { return }
        logger.warning("finished jobs were lost on this node", metadata: [LogKey.reason: "\(failure)"])
    }
}
