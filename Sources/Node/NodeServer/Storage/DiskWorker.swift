import Consensus
import DequeModule
import Dispatch
import EventLog
import Glibc
import Logging
import NIOCore
import NodeEngine
import NodeStorage
import PeerProtocol
import WireFormat

/// The thread that owns the log. It takes all queued work at once, makes the writes durable with a single sync, and reports
/// the result.
///
/// `@unchecked`: mutable state is used on that thread, or on one that has borrowed it from `inbox`.
final class DiskWorker: @unchecked Sendable {
    enum Work {
        case write(LogWrite)
        /// The write with this number has no contents, and only shows how long the disk takes.
        case probe(UInt64)
        case load(NodeID, from: LogIndex, maxBytes: Int)
        /// Answer a peer's request for a block.
        case answer(NodeID, Transfer)
        /// Store a block that a peer sent, if it is missing here.
        case repair(block: [UInt8])
        /// The block is corrupt on every node: try to reconstruct it from these copies and the log's own.
        case combine(MissingBlock, [BlockCopy], candidates: Int)
        /// Store a block that was reconstructed.
        case storeCombined(MissingBlock, [UInt8])
        /// The log is no longer needed up to here.
        case release(through: LogIndex)
        /// Begin to erase the entries so far. The idle checks continue that.
        case erase
        /// The preparation of a spare segment has ended. If it failed: the reason.
        case spareEnded(DiskError.Reason?)
        /// The state's sizes have changed.
        case budget(DiskBudget)
        /// See `EventLog.expectsGrowth`.
        case expectGrowth(Bool)
        /// Durably note the last opening of a peer's data folder that this node has seen.
        case meet(NodeID, OpeningMark)
        /// Durably note that a peer's folder has grown older while it was open.
        case meetGrown(NodeID, OpeningMark)
        case raise(to: DataFormat)
        /// Periodic work: scrubs, checks the free space, marks an idle log as durable, and reports the disk's figures.
        case runIdleChecks
        /// A write on another thread has failed.
        case fail(EventLogError)
    }

    private let inbox = DiskInbox()
    /// Budgets for what peers request. Before an `.answer` or `.repair` is added, its cost is taken from them; the worker gives
    /// it back when that work is done.
    let queues: PeerQueues
    let log: EventLog
    let listener: DiskListener
    private let logger: Logger

    var writes: DiskWrites
    var spares: SpareMaker
    var checks: IdleChecks
    /// Counts completed repairs. The number of missing blocks comes from the log whenever it is reported.
    var repairs: RepairStatus
    /// What the engine was told last: the number of missing blocks, and the headroom.
    private var reported = (missing: 0, headroom: DiskHeadroom.ample)
    private var scarcityMessages = LineLimit(atOnce: 1)

    init(
        log: EventLog, lastIndex: LogIndex, repairs: RepairStatus, folder: String, logger: Logger,
        queues: PeerQueues = PeerQueues(), growthPause: Duration = .seconds(300),
        report: @escaping @Sendable (EngineInput) -> Void,
        send: @escaping @Sendable (NodeID, Transfer) -> Void,
        noted: @escaping @Sendable (NodeID, OpeningMark) -> Void,
        failed: @escaping @Sendable (NodeError) -> Void
    ) {
        self.log = log
        self.repairs = repairs
        self.logger = logger
        self.queues = queues
        listener = DiskListener(report: report, send: send, noted: noted, failed: failed)
        writes = DiskWrites(lastIndex: lastIndex)
        spares = SpareMaker(folder: folder, options: log.options)
        checks = IdleChecks(openedAt: DispatchTime.now().uptimeNanoseconds, growthPause: UInt64(growthPause / .nanoseconds(1)))
    }

    /// Starts the thread.
    func start() {
        do {
            try SystemThread.start("jobboard.disk") { self.run() }
        } catch {
            inbox.end()
            listener.failed(NodeError(.failed, error.description))
        }
    }

    /// Queues work. Writes that are queued while the disk is busy share the next sync.
    func add(_ work: [Work]) { inbox.add(work) }

    /// Does a write on the calling thread, which saves two wake-ups, if it is likely to be quick. Otherwise queues it. Returns
    /// true if it is durable now, which is then not reported.
    func addOrPerform(_ write: LogWrite) -> Bool {
        guard inbox.borrow() else {
            add([.write(write)])
            return false
        }
        defer { inbox.giveBack() }
        guard writes.areQuick(at: DispatchTime.now().uptimeNanoseconds), !spares.isBusy, log.takesOneSmallSync(write) else {
            add([.write(write)])
            return false
        }
        var isDurable = false
        do { try persist([write]) { _ in isDurable = true } } catch { add([.fail(error)]) }
        return isDurable
    }

    /// Blocks while `addOrPerform` writes. From then on, it only queues.
    func stopLending() { inbox.stopLending() }

    /// Queues idle checks for the timer, unless they are queued already.
    func addChecks() { inbox.addChecks() }

    /// Finishes the queued work and closes the log. Blocks until that is done.
    func stop() { inbox.stop() }

    private func run() {
        do {
            checkFreeSpace()
            while let work = inbox.next() { try perform(work) }
            // After a clean stop, recovery knows that the last batch was durable.
            try log.markDurable()
        } catch {
            listener.failed(NodeError(.failed, "the disk failed, so this node is stopping: \(error)"))
        }
        log.close()
        inbox.end()
    }

    /// Writes are persisted before the next item of another kind, so that reads see all writes that were queued before them.
    private func perform(_ work: Deque<Work>) throws(EventLogError) {
        var writes: [LogWrite] = []
        for item in work {
            if case .write(let write) = item {
                writes.append(write)
                continue
            }
            try persist(writes)
            writes = []
            do throws(EventLogError) {
                try perform(item)
            } catch {
                try wait(after: error)
            }
        }
        try persist(writes)
    }

    /// Handles a temporary lack of descriptors or memory: logs it and continues. The failed operation has changed nothing and
    /// comes again, since peers repeat their requests and the idle checks run five times a second. Throws every other error.
    private func wait(after error: EventLogError) throws(EventLogError) {
        guard error.code == .transient else { throw error }
        guard scarcityMessages.take() != nil else { return }
        logger.warning(
            "log writes are waiting: descriptors or memory are low", metadata: [LogKey.reason: "\(error)"])
    }

    private func perform(_ item: Work) throws(EventLogError) {
        switch item {
        case .write: break
        case .probe(let number): probe(number)
        case .load(let peer, let index, let bytes): load(peer, from: index, maxBytes: bytes)
        case .answer(let peer, let question):
            defer { queues.questions.giveBack() }
            if let answer = try BlockService.answer(question, from: log) { listener.send(peer, answer) }
            reportMissing()
        case .repair(let block):
            defer { queues.blocks.giveBack(block.count) }
            if try BlockService.take(block, into: log) == .taken {
                repairs.repairedBlocks += 1
                reportMissing()
            }
        case .combine(let block, let copies, let candidates): combine(block, copies, candidates)
        case .storeCombined(let block, let bytes): try store(bytes, for: block)
        case .release(let index):
            try log.release(through: index)
            listener.report(.released(log.base.index))
            checkFreeSpace()
            reportMissing()
        case .erase: if !log.isErasing { try erase() }
        case .spareEnded(let failure):
            spares.ended()
            try log.spareEnded(failure)
            checkFreeSpace()
        case .budget(let budget):
            log.reserve.budget = budget
            checkFreeSpace()
        case .expectGrowth(let isExpected): log.expectsGrowth = isExpected
        case .meet(let peer, let opening):
            try log.meet(peer.rawValue, opening)
            listener.noted(peer, opening)
        case .meetGrown(let peer, let opening):
            if try log.meet(peer.rawValue, grownTo: opening) { listener.noted(peer, opening) }
        case .raise(let format): try log.raise(to: format)
        case .runIdleChecks: try runIdleChecks()
        case .fail(let error): throw error
        }
    }

    /// The log continues meanwhile.
    private func combine(_ block: MissingBlock, _ copies: [BlockCopy], _ candidates: Int) {
        let combination = BlockService.combination(of: block, copies, with: log, candidates: candidates)
        combination.run { bytes in
            if let bytes {
                self.add([.storeCombined(block, bytes)])
            } else {
                self.listener.report(.blockCombined(block, succeeded: false))
            }
        }
    }

    /// Stores a reconstructed block. No budget is charged, since it did not come from a peer. If the disk lacks space, the
    /// attempt has failed and is repeated after a pause.
    private func store(_ bytes: [UInt8], for block: MissingBlock) throws(EventLogError) {
        let taking: BlockService.Taking
        do {
            taking = try BlockService.take(bytes, into: log)
        } catch {
            listener.report(.blockCombined(block, succeeded: false))
            throw error
        }
        if taking == .taken {
            repairs.repairedBlocks += 1
            reportMissing()
        }
        listener.report(.blockCombined(block, succeeded: taking != .lacksSpace))
    }

    private func persist(_ new: [LogWrite]) throws(EventLogError) {
        try persist(new) { listener.report(.persisted(upTo: $0)) }
    }

    private func persist(_ new: [LogWrite], report: (UInt64) -> Void) throws(EventLogError) {
        writes.add(new)
        guard !writes.waiting.isEmpty else { return }
        let start = DispatchTime.now().uptimeNanoseconds
        let done: Int
        do {
            done = try log.appendFitting(writes.waiting)
        } catch {
            // The writes stay queued, and are tried again with the next work.
            return try wait(after: error)
        }
        defer { reportHeadroom() }
        guard let last = writes.finish(done, since: start, now: DispatchTime.now().uptimeNanoseconds) else { return }
        // What was written to a folder that has been replaced is lost at the next start.
        try log.checkFolderIsInPlace()
        report(last)
        if log.needsSpare { checkFreeSpace() }
    }

    /// Tells the engine how many blocks are missing, if that has changed.
    func reportMissing() {
        let count = log.missing?.indexes.count ?? 0
        guard count != reported.missing else { return }
        reported.missing = count
        listener.report(BlockService.missing(in: log))
    }

    private func load(_ peer: NodeID, from index: LogIndex, maxBytes: Int) {
        var entries: [Entry] = []
        do throws(EventLogError) {
            if index <= writes.lastIndex { entries = try log.read(from: index, through: writes.lastIndex, maxBytes: maxBytes) }
        } catch {
            logger.error(
                "can't read entries for a peer", metadata: [LogKey.peer: "\(peer)", LogKey.reason: "\(error)"])
            // The node fetches the blocks that are marked as missing from its peers.
            try? log.markUnreadableMissing(from: index, through: writes.lastIndex)
        }
        reportMissing()
        listener.report(.loaded(for: peer, entries: entries))
    }

    /// Tells the engine how much headroom the disk has, if that has changed.
    func reportHeadroom() {
        guard log.headroom != reported.headroom else { return }
        reported.headroom = log.headroom
        listener.report(.headroom(reported.headroom))
    }
}
