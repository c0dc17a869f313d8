import BoardRules
import Dispatch
import Logging
import NIOConcurrencyHelpers
import NodeEngine
import NodeStorage
import WireFormat

/// Writes and reads a node's event journal on a queue of its own, so that neither the engine nor the log waits for it.
///
/// `@unchecked`: `service`, `reported` and `messages` are used on the queue only.
final class JournalWorker: @unchecked Sendable {
    /// Pages are written together once they have this size: waking the queue for each would cost as much as writing it.
    private static let gatheredBytes = 512 << 10

    private let gathered = NIOLockedValueBox((pages: [EventPage](), bytes: 0))
    private let queue = DispatchQueue(label: "jobboard.journal", qos: .utility)
    private let service: JournalService
    /// Events that wait to be written, in bytes.
    private let unwritten: BudgetMeter
    private let size: NIOLockedValueBox<BudgetReading>
    private let logger: Logger
    private let report: @Sendable (EngineInput) -> Void
    /// The oldest position that the engine was told.
    private var reported: UInt64?
    private var messages = LineLimit(atOnce: 1)

    /// `report` is called on the queue.
    init(
        _ service: JournalService, maxBytes: UInt64, budgets: Budgets = Budgets(), logger: Logger,
        report: @escaping @Sendable (EngineInput) -> Void
    ) {
        self.service = service
        self.logger = logger
        self.report = report
        unwritten = BudgetMeter(.journalQueueBytes, budgets)
        size = NIOLockedValueBox(
            BudgetReading(name: Budget.journalBytes.name, used: service.bytes, limit: maxBytes, refused: service.failures))
    }

    /// Tells the engine how far the journal reaches back.
    func start() { queue.async { self.tell() } }

    /// Waits until all queued work is done.
    func stop() {
        flush()
        queue.sync {}
    }

    /// Queues the pages that were gathered. To be called a few times a second.
    func flush() {
        let (pages, bytes) = gathered.withLockedValue { gathered in
            defer { gathered = ([], 0) }
            return gathered
        }
        guard !pages.isEmpty else { return }
        queue.async { [self] in
            for page in pages { service.write(page) }
            unwritten.giveBack(bytes)
            tell()
        }
    }

    var readings: [BudgetReading] { [size.withLockedValue { $0 }, unwritten.reading] }

    /// If too many events wait already, these are left out, and the journal has a gap.
    func carryOut(_ work: JournalWork) {
        switch work {
        case .write(let page):
            let bytes = page.byteCount
            guard unwritten.take(bytes) else { return flush() }
            let isEnough = gathered.withLockedValue { gathered in
                gathered.pages.append(page)
                gathered.bytes += bytes
                return gathered.bytes >= Self.gatheredBytes
            }
            if isEnough { flush() }
        case .read(let number, let question):
            flush()
            queue.async { [self] in
                let answer = service.answer(question)
                tell()
                report(.journal(.answer(number, answer)))
            }
        }
    }

    /// Tells the engine how far the journal reaches back, and the operator of failures.
    private func tell() {
        size.withLockedValue { ($0.used, $0.refused) = (service.bytes, service.failures) }
        if service.oldest != reported {
            reported = service.oldest
            report(.journal(.oldest(reported)))
        }
        guard let failure = service.takeFailure(), messages.take() != nil else { return }
        logger.warning("old events were lost", metadata: [LogKey.reason: "\(failure)"])
    }
}
