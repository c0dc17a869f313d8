import Consensus
import BoardRules
import BoardState

/// Whether the nodes have enough memory for more jobs.
///
/// The state has the same calculated size on each node (`StateCost`), and each node reports how many bytes it can hold; the
/// smallest limit counts. Posts are refused at nine tenths of it. The rest is a reserve for commands that work jobs off:
/// follow-up jobs, results and failures are refused only when it is used up; claims, extensions, and plain abandons and
/// consumes never are. Boards with hardly any jobs may post into half of that reserve, so that one board can't stop the others.
///
/// Pinned results can't be worked off while the job that needs them waits for more. So the boards that have few of them get an
/// *overdraft*: pinned bytes don't count against their commands, up to a bound.
///
/// Trashing makes a job larger, and no limit refuses a cancel, an expiry or a cascade. That growth must not use up the reserve,
/// so it counts only against ordinary posts and bulk operations.
struct MemoryHeadroom: Sendable {
    /// The bytes that each node can hold; nil for no limit.
    private(set) var limit: UInt64?
    /// The calculated size of the state.
    private(set) var used: UInt64 = 0
    /// The bytes that commands in flight can add to the state.
    private(set) var inFlight: UInt64 = 0
    /// Posts are refused. This begins at 90% of the limit and ends at 87.5%, so that it doesn't change with each job.
    private(set) var isShort = false
    /// A command of a worker was refused, and the reserve has not recovered since.
    var refusesWork = false
    /// By how many bytes the state may exceed each threshold.
    private(set) var overdraft: UInt64 = 0
    /// The size of all pinned jobs.
    private var pinned: UInt64 = 0
    /// The bytes of the reserve that boards with heavy pins may still use. Other boards' overdraft must not take them.
    private var reserveForPins: UInt64 = 0
    /// The bytes that trashing has added to the state.
    private var trashGrowth: UInt64 = 0

    /// Called at the beginning of each turn.
    /// - Parameters:
    ///   - sharedResults: the most bytes of complete jobs that boards share. Each byte that other boards keep there turns one
    ///     more byte into a pinned one, and frees nothing.
    ///   - isCurrent: false while a new leader may lack entries, and so can't tell whether memory is short.
    ///   - trashed: the number of jobs in the trash.
    mutating func refresh(
        used: Int, limit: UInt64?, pinned: Int = 0, sharedResults: Int = 0, isCurrent: Bool = true, trashed: Int = 0
    ) {
        trashGrowth = UInt64(trashed * StateCost.trashing)
        let released = self.pinned - min(self.pinned, UInt64(pinned))
        self.used = UInt64(used)
        self.pinned = UInt64(pinned)
        self.limit = limit
        guard let limit else {
            isShort = false
            refusesWork = false
            overdraft = 0
            reserveForPins = 0
            return
        }
        if refusesWork { refusesWork = totalOfWork(overdrawing: false) >= Self.part(limit, 950) }
        isShort = total >= (isShort ? Self.part(limit, 875) : Self.part(limit, 900))
        overdraft = isHeavy(pinned) ? min(self.pinned, limit / 5 + UInt64(sharedResults)) : 0
        reserveForPins = !isShort && isCurrent ? limit / 10 : min(limit / 10, reserveForPins + released)
    }

    /// Whether this many pinned bytes are enough to be blamed for a shortage.
    func isHeavy(_ pinned: Int) -> Bool { pinned > 0 && limit.map { UInt64(pinned) >= $0 / 20 } == true }

    /// Why a command that can add `growth` bytes is refused; nil if it is accepted, and then it counts as in flight.
    mutating func refusal(
        of command: CommandFacts, growth: UInt64, isOfSmallBoard: Bool = false, hasHeavyPins: Bool = false
    ) -> JobboardError? {
        guard growth > 0 else { return nil }
        let mayOverdraw = !hasHeavyPins || !command.onlyAddsWork && growth <= reserveForPins
        let total = command.onlyAddsWork ? total(overdrawing: mayOverdraw) : totalOfWork(overdrawing: mayOverdraw)
        if let limit, !isOfSmallBoard || !hasRoomForPost(of: growth, isOfSmallBoard: true, hasHeavyPins: hasHeavyPins),
            let reason = Self.refusal(
                of: command, total: total + growth, isShort: refusesPosts(hasHeavyPins: hasHeavyPins), limit: limit)
        {
            if command.onlyAddsWork { isShort = true }
            return JobboardError(.readOnly, reason)
        }
        inFlight += growth
        if hasHeavyPins { reserveForPins -= min(reserveForPins, growth) }
        return nil
    }

    private static func refusal(of command: CommandFacts, total: UInt64, isShort: Bool, limit: UInt64) -> String? {
        if command.onlyAddsWork, isShort || total > part(limit, 900) {
            return
                "jobs use nearly all of the memory limit (\(limit) bytes); posts are refused until memory is freed"
        }
        // Sessions and bulk operations are few, and needed to work jobs off or to purge them.
        guard command.answer != .session, command.answer != .bulk, total > limit else { return nil }
        return "jobs have reached the memory limit (\(limit) bytes)"
    }

    /// Admits a result that was refused, and that can move to the archive as soon as it is applied. The limit may be exceeded by
    /// a quarter, so that a burst of results needn't wait for the moves.
    mutating func admitsMovableResult(growth: UInt64) -> Bool {
        guard let limit, totalOfWork(overdrawing: true) + growth <= limit + limit / 4 else { return false }
        inFlight += growth
        return true
    }

    /// Whether results should leave memory. That begins before any post is refused for their sake.
    var isCrowded: Bool { limit.map { total >= Self.part($0, 875) } ?? false }

    var isOverLimit: Bool { limit.map { total > $0 } ?? false }

    /// Which results should move out of a state of this size; nil if none should. Boards with few results are spared longest,
    /// since their results may outlast the archive.
    func resultsToMove(used: Int, leastOfResult: Int) -> ResultSearch.Wanted? {
        guard let limit, case let total = UInt64(used) + inFlight, total >= Self.part(limit, 875) else { return nil }
        return ResultSearch.Wanted(
            bytes: Int(clamping: total - Self.part(limit, 825)), leastOfResult: leastOfResult,
            leastOfBoard: total < Self.part(limit, 940) ? Int(clamping: limit / 100) : 0)
    }

    /// Whether one of the leader's own commands may add `growth` bytes. The growth is not counted as in flight.
    func hasRoom(for growth: UInt64, hasHeavyPins: Bool) -> Bool {
        growth == 0 || limit.map { total(overdrawing: !hasHeavyPins) + growth <= $0 } ?? true
    }

    /// Whether a board with heavy pins may be unable to store a result of this size.
    func refusesPinnedResult(of bytes: UInt64) -> Bool {
        guard let limit else { return false }
        let bytes = min(bytes, limit / 20)
        return totalOfWork(overdrawing: bytes <= reserveForPins) + bytes > limit
    }

    /// Whether a post may add `growth` bytes. Unlike `hasRoom`, this leaves the reserve for working jobs off.
    func hasRoomForPost(of growth: UInt64, isOfSmallBoard: Bool, hasHeavyPins: Bool) -> Bool {
        guard let limit, growth > 0 else { return true }
        if isOfSmallBoard { return totalOfWork(overdrawing: !hasHeavyPins) + growth <= Self.part(limit, 950) }
        return !refusesPosts(hasHeavyPins: hasHeavyPins) && total(overdrawing: !hasHeavyPins) + growth <= Self.part(limit, 900)
    }

    /// Whether a post of this size fits on every board, so that its board needn't be checked.
    func hasRoomForAnyPost(of growth: UInt64) -> Bool { hasRoomForPost(of: growth, isOfSmallBoard: false, hasHeavyPins: true) }

    /// Whether posts are refused on a board that is not small. Without heavy pins, the board may use the overdraft.
    func refusesPosts(hasHeavyPins: Bool) -> Bool {
        guard isShort, !hasHeavyPins, overdraft > 0, let limit else { return isShort }
        return total(overdrawing: true) >= Self.part(limit, 875)
    }

    /// Returns the limit if this growth would take the state beyond that many thousandths of it; otherwise nil.
    func limit(ifExceeding thousandths: UInt64, by growth: UInt64, hasHeavyPins: Bool) -> UInt64? {
        limit.flatMap { totalOfWork(overdrawing: !hasHeavyPins) + growth > Self.part($0, thousandths) ? $0 : nil }
    }

    /// Whether enough memory is used that workflows may need throttling. While this is false, `minRank` is 0.
    var isTight: Bool { limit.map { used >= $0 / 100 * 45 } ?? false }

    /// Whether workflows of this size are enough to be blamed for a shortage.
    func areHeavy(workflows bytes: Int) -> Bool { limit.map { UInt64(bytes) >= max(1, $0 / 100) } ?? false }

    /// Whether posts would be refused if workflows of this size tripled.
    func mayBeFilled(byWorkflowsOf bytes: Int) -> Bool {
        guard let limit, isTight, areHeavy(workflows: bytes) else { return false }
        return used + 2 * UInt64(bytes) >= Self.part(limit, 900)
    }

    /// Whether memory is so full that `minRank` must take the growth of workflows into account.
    var isNearlyFull: Bool { limit.map { used - min(used, overdraft) >= Self.part($0, 920) } ?? false }

    /// The lowest rank of job that claims may get on a board whose started workflows take this many bytes.
    /// - Parameters:
    ///   - growth: how much those workflows have grown since memory became nearly full.
    ///   - awaited: how many children are ready, and how many are claimed.
    func minRank(besideWorkflowsOf bytes: Int, growth: Int, awaited: AwaitedJobs) -> UInt8 {
        guard let limit, areHeavy(workflows: bytes) else { return 0 }
        let used = used - min(used, overdraft)
        // Workflows that only sleep must not hold back the plain jobs that would make room.
        let isGrowing = areHeavy(workflows: max(0, growth))
        if used >= Self.part(limit, 950), isGrowing || used <= Self.part(limit, 900) + UInt64(bytes) {
            return awaited.claimed > 0 ? 2 : 1
        }
        if used >= Self.part(limit, 930), isGrowing { return 1 }
        // While their children queue for workers, more workflows would only wait. Those that have begun keep room to double.
        return awaited.claimed > 0 && awaited.ready >= 16 && used + UInt64(bytes) >= Self.part(limit, 950) ? 1 : 0
    }

    /// Counts a command's growth as in flight, without checking the limit.
    mutating func reserve(_ growth: UInt64) { inFlight += growth }

    /// Stops counting a command's growth as in flight, since the command was applied or dropped.
    mutating func settled(_ growth: UInt64) {
        invariant(growth <= inFlight, "more memory is settled than was in flight")
        inFlight -= growth
    }

    mutating func nothingIsInFlight() { inFlight = 0 }

    private var total: UInt64 { used + inFlight }

    private func total(overdrawing: Bool) -> UInt64 { overdrawing ? total - min(total, overdraft) : total }

    /// The total for commands that may use the reserve. What trashing has added doesn't count against them.
    private func totalOfWork(overdrawing: Bool) -> UInt64 {
        let total = total(overdrawing: overdrawing)
        return total - min(total, trashGrowth)
    }

    private static func part(_ limit: UInt64, _ thousandths: UInt64) -> UInt64 {
        limit / 1000 * thousandths + limit % 1000 * thousandths / 1000
    }
}
