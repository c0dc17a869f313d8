import BoardState
import Consensus
import WireFormat

/// When a node removes purged jobs from its files, and whether it has done so.
struct ErasureSchedule: Sendable {
    enum Answer: Sendable, Equatable {
        case done
        case waiting
        /// The erasure can't go on without an operator. The text says why, and is printed after the node's name.
        case refused(String)
    }

    /// Unless an operator waits, rewriting averages at most this many bytes per millisecond.
    private static let rate: UInt64 = 1 << 10

    /// In milliseconds: the pause between searches for purged jobs, and the least pause between passes that rewrite files.
    private let pauses: (idle: UInt64, busy: UInt64)
    private var nextPass: UInt64 = 0
    private(set) var progress = ErasureProgress()
    /// When the last pass began, and what had been rewritten until then.
    private var lastPass: (time: UInt64, rewrittenBytes: UInt64) = (0, 0)
    /// An operator wants everything erased that was purged up to this position.
    private var requested: UInt64 = 0
    /// No round of upkeep has begun with that request yet.
    private var isNew = false
    /// The request ends at this time unless it is repeated.
    private var requestEnd: UInt64 = 0

    init(_ settings: EngineSettings) { pauses = (20 * settings.archiveInterval, settings.erasurePause) }

    /// What the next round of upkeep should erase; nil if no erasure is due. While an operator waits, that includes the jobs that
    /// boards' settings hide, and damaged blocks that can't be repaired.
    mutating func takeOrders(_ context: ArchiveContext, hidden: (_ withSettings: Bool) -> HiddenJobs) -> ArchiveOrders.Erasure? {
        let now = context.now.monotonic
        let isAsked = isRequested(at: now)
        let rewritten = progress.rewrittenBytes - lastPass.rewrittenBytes
        // A purge is how an operator makes room on a full disk.
        let isRested = rewritten == 0 || context.isDiskShort || now - lastPass.time >= max(pauses.busy, rewritten / Self.rate)
        guard now >= nextPass, isAsked || isRested else { return nil }
        nextPass = now + pauses.idle
        lastPass = (now, progress.rewrittenBytes)
        var orders = ArchiveOrders.Erasure(hidden: hidden(isAsked))
        guard isAsked else { return orders }
        orders.abandoned = PerPart { context.plan($0).map { $0.lost.union(RangeSet(0..<$0.first)) } ?? RangeSet() }
        orders.startsOver = isNew
        if isNew {
            isNew = false
            progress.marked = 0
        }
        return orders
    }

    func isRequested(at now: UInt64) -> Bool { now < requestEnd }

    mutating func take(_ progress: ErasureProgress) {
        self.progress = progress
        // A node without files gets no orders.
        if progress == .complete { isNew = false }
    }

    /// The node's files have no job that was purged before this position, nor will they get one from a peer.
    func erased(_ own: ArchiveReport.Inventory, _ context: ArchiveContext) -> UInt64 {
        let plan = context.plans[.finished] ?? ArchivePlan()
        guard own.holes(in: plan).isSubset(of: plan.lost), progress.unreadFile == nil else { return 0 }
        let unknown = Self.missingPurgeMarks(own, plan, before: own.end).intersection(context.ledger.overflow)
        return min(progress.marked, progress.listed, own.end, unknown.ranges.first?.lowerBound ?? .max)
    }

    /// Takes an operator's request, which lasts until `end`.
    mutating func request(
        through position: UInt64, until end: UInt64, _ inventories: PerPart<ArchiveReport.Inventory>?, _ context: ArchiveContext
    ) -> Answer {
        if position > requested {
            requested = position
            isNew = true
        }
        guard let own = inventories?.finished, let events = inventories?.events else { return .waiting }
        if let name = progress.unreadFile {
            return .refused("can't read its file \(name): repair or delete it, and restart the node")
        }
        let missing = context.plan(.finished).map { Self.missingPurgeMarks(own, $0, before: position + 1) } ?? RangeSet()
        let plan = context.plans[.finished] ?? ArchivePlan()
        let isListed = context.format.has(.purgeLedger)
        let unknown = isListed ? missing.intersection(context.ledger.uncovered) : missing
        if own.isShort, !unknown.isSubset(of: plan.lost) { return .refused("has no space to copy the archive") }
        if isListed, !unknown.intersection(plan.lost).isSubset(of: plan.acknowledged) {
            // The next request has more to erase, although its position may be the same.
            isNew = true
            return .refused(
                "may have missed purges in a lost part of the archive (run 'jobboard acknowledge-loss' and try again, which "
                    + "also erases the jobs that are withheld for that reason)")
        }
        let isErased = min(progress.marked, progress.listed) > position && !progress.hasSurplus && !isNew
        let eventPlan = context.plans[.events] ?? ArchivePlan()
        let lacksPurges = !Self.missingPurgeMarks(events, eventPlan, before: eventPlan.erased).isSubset(of: eventPlan.lost)
        if lacksPurges, events.isShort { return .refused("has no space to copy the archive") }
        let areEventsErased = !lacksPurges && progress.events >= eventPlan.erased
        if isErased, areEventsErased, own.isShort || missing.isSubset(of: plan.lost) { return .done }
        nextPass = 0
        requestEnd = end
        return .waiting
    }

    /// The positions that a node lacks although it has older ones, whose jobs may have been purged there.
    private static func missingPurgeMarks(_ own: ArchiveReport.Inventory, _ plan: ArchivePlan, before end: UInt64) -> RangeSet<
        UInt64
    > {
        plan.wanted(before: end).subtracting(RangeSet(0..<(own.readable.ranges.first?.lowerBound ?? end))).subtracting(
            own.readable)
    }
}
