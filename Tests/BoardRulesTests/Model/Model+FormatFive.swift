import BoardRules
import Primitives

/// Races, ranks, continuing, and runs that are cancelled.
extension Model {
    struct Cancelled {
        var claim: Claim
        var until: Int64
        var delaysRestore: Bool
        var isReset = false
        var hookJob: JobID?
    }

    /// What format 5 adds to a `Run`.
    struct FormatFive {
        var rank = 0
        var needsRaces = false
        var countsAtLastStep = (failures: 0, lostClaims: 0)
        var cancelled: Cancelled?
        /// The names of the steps that a hook's job keeps.
        var undone: [String]?
        /// Format 6: in a job that was restored while children were at work, its hook's jobs, each with those children.
        var earlierHooks: [(job: Item, children: [Item])] = []
    }

    // MARK: Recording

    /// The name of the step that wins a race as it is recorded, unless that is a child.
    func immediateWinner(among steps: [NewStep], of item: Item) -> String? {
        for signal in item.run.inbox {
            if let wait = steps.first(where: { $0.signal == signal.name }) { return wait.name }
        }
        let due = steps.compactMap { step -> (name: String, time: Int64)? in
            switch step.deadline {
            case .after(0): (step.name, now)
            case .at(let time) where time.milliseconds <= now: (step.name, time.milliseconds)
            default: nil
            }
        }
        return due.min { $0.time < $1.time }?.name
    }

    func race(_ entries: [Entry], of item: Item) {
        let first = item.run.entries.firstIndex { entry in entries.contains { $0 === entry } }
        for entry in entries { entry.race = first }
        item.run.fifth.needsRaces = true
    }

    func noteRecord(of entries: [Entry], by want: StepRequest, of item: Item) {
        if !entries.isEmpty { item.run.fifth.rank = max(1, item.run.fifth.rank) }
        if entries.contains(where: { !$0.isInternal }) {
            item.run.fifth.countsAtLastStep = (item.failures, item.lostClaims)
            for entry in item.run.entries { entry.isUnhandled = false }
        }
        for entry in want.unhandled.compactMap(item.run.entry) where entry.hasFailed {
            entry.isUnhandled = true
        }
    }

    func hasGoneOn(_ item: Item, after failed: Entry) -> Bool {
        item.run.entries.filter { !$0.isLate && !$0.isInternal }.contains { entry in
            entry.startedAt > failed.endedAt ?? 0
                || entry.startedAt == failed.endedAt && entry.kind == .value && entry.order > failed.order
        }
    }

    func continueJob(_ item: Item, with details: [UInt8], unread: [String]) {
        note(.continued)
        emit(.continued, item)
        item.run.inbox = waits(unread, of: item).compactMap(\.taken) + item.run.inbox
        closeRequests(item.run.entries.filter { !unread.contains($0.name) }.compactMap(\.taken), of: item)
        continueOutput(of: item)
        item.run.seventh.stepFailures = 0
        item.run.seventh.needsAttempts = false
        letGo(item.run.pending.compactMap(\.child))
        item.run.entries = []
        item.run.hasWaited = true
        item.run.fifth.needsRaces = true
        item.claims = item.claims - 1
        item.expiresAt = nil
        item.details = details
        item.checkpoint = nil
        item.turn = position
        item.run.fifth.countsAtLastStep = (item.failures, item.lostClaims)
        if item.run.fifth.rank == 1 || item.run.caller != nil && !isAwaited(item) { item.run.fifth.rank = 0 }
        move(item, to: .unclaimed)
        item.lastProgress = nil
    }

    // MARK: Ranks

    func promote(_ item: Item, to rank: Int) {
        guard format >= .five, item.isOnBoard, item.goneAs == nil else { return }
        for job in [item] + item.dependencies.compactMap(\.job) where job.isOnBoard {
            job.run.fifth.rank = max(job.run.fifth.rank, rank)
        }
    }

    private func isAwaited(_ item: Item) -> Bool { boards.flatMap(\.items).flatMap(\.run.pending).contains { $0.child === item } }

    func plainRank(of item: Item) -> Int {
        if item.run.caller != nil || isAwaited(item) { return 2 }
        return item.run.hasWaited || !item.run.entries.isEmpty && item.turn == nil ? 1 : 0
    }

    func enterFormatFive() {
        format = .five
        for item in boards.flatMap(\.items) {
            if let hook = unfinishedHook(of: item) { promote(hook, to: 2) }
            guard item.isOnBoard else { continue }
            item.run.fifth.rank = max(item.run.fifth.rank, plainRank(of: item))
            for child in item.run.pending.compactMap(\.child) { promote(child, to: 2) }
        }
    }

    /// What a claim with a least rank gets: a job without a group, or else one for the sake of a job in a group.
    func nextRanked(for want: ClaimNext, at priority: JobPriority) -> Item? {
        let board = board(want.board)
        let ranked = board.items.filter { $0.isReady && $0.priority == priority && $0.run.fifth.rank >= want.minRank }
        let inOrder = ranked.sorted { lineOrder(of: $0) < lineOrder(of: $1) }
        let candidates =
            inOrder.filter { $0.group == nil }
            + inOrder.compactMap { item in group(of: item).map { item.isGroupInherited ? item : head(of: $0) ?? item } }
        let claimable = claimable(on: board)
        return candidates.first { item in
            claimable.contains { $0 === item } && want.asks(for: item.name)
                && (want.priorities.isEmpty || want.priorities.contains(item.priority))
        }
    }

    /// A board's bytes are not modelled, so these tests set no limit on them.
    func mayFillQuota(on board: Board) -> Bool {
        let awaited = board.items.count { $0.run.fifth.rank >= 2 && ($0.isReady || $0.state == .claimed) }
        return board.items.count(where: \.isOnBoard) + 2 * awaited >= board.settings.maxJobs ?? .max
    }

    func lineOrder(of item: Item) -> (Int, UInt64) { (-item.run.fifth.rank, item.turn ?? item.position) }

    // MARK: Cancelled runs

    func unfinishedHook(of item: Item) -> Item? {
        format < .five ? nil : item.board.items.first { $0.id == item.run.hookJob }
    }

    func unendedRun(of item: Item) -> Cancelled? { item.run.fifth.cancelled.flatMap { $0.until > now ? $0 : nil } }

    func noteCancelledRun(of item: Item) {
        if let claim = item.claim, claim.seesRaces {
            let holds = !item.run.entries.isEmpty || item.run.hook != nil || claim.knowsAttempts
            item.run.fifth.cancelled = Cancelled(claim: claim, until: now + limits.windUpMilliseconds, delaysRestore: holds)
        }
    }

    func trashUnderOwner(_ item: Item, because reason: String?) {
        noteCancelledRun(of: item)
        trash(item, because: reason)
    }

    func windUp(_ claim: ClaimCredential, _ steps: [NewStep], hasEnded: Bool) throws {
        let item = try find(claim.job, on: claim.board)
        let run = try unwrap(unendedRun(of: item), else: .notClaimed)
        try require(run.claim.owner == claim.who && claim.fence ?? run.claim.fence == run.claim.fence, else: .notClaimed)
        let new = steps.filter { run.isReset || item.run.entry($0.name) == nil }
        try require(run.isReset || item.run.entries.count + item.run.inbox.count + new.count <= limits.steps, else: .tooLarge)
        let hook = run.hookJob.flatMap(item.board.item)
        if !new.isEmpty {
            note(.recordedLate)
            emit(.recordedLate, item)
            for step in new where !run.isReset {
                let entry = add(step, to: item)
                endIfPossible(entry, of: item)
                entry.isLate = true
                item.run.fifth.cancelled!.delaysRestore = true
            }
            if let undone = hook?.run.fifth.undone {
                let all = undone + new.map(\.name).filter { !undone.contains($0) }
                if all.count <= limits.steps { hook?.run.fifth.undone = all }
            }
        }
        guard hasEnded else { return }
        item.run.fifth.cancelled = nil
        if item.delayedUntil == run.until { rearrange(item, delayedUntil: now) }
        for case let hook? in [hook, unfinishedHook(of: item)] where hook.delayedUntil == run.until { reschedule(hook, of: item) }
        for job in sequence(first: item, next: { $0.run.caller?.goneAs == nil ? $0.run.caller : nil }) {
            for case let hook? in job.run.fifth.earlierHooks.map(\.job) + [unfinishedHook(of: job)]
            where hook.goneAs == nil && hook.delayedUntil == hook.postedAt + limits.windUpMilliseconds {
                reschedule(hook, of: job)
            }
        }
        wakeNewerVersion(after: item)
    }

    func isBeforeStart(_ hook: Item) -> Bool {
        hook.state == .unclaimed && !hook.isReady && hook.claims == 0 && now < hook.postedAt + limits.windUpMilliseconds
    }

    func leaveSteps(of item: Item, to hook: Item) {
        hook.run.fifth.undone = item.run.entries.map(\.name)
        guard format >= .six, hasRunsBelow(item) else { return }
        let unfinished = item.run.fifth.earlierHooks.filter { $0.job.goneAs == nil }
        item.run.fifth.earlierHooks = (unfinished + [(hook, unfinishedChildren(of: item))]).suffix(HookJobs.maxEarlier)
    }

    private func reschedule(_ hook: Item, of item: Item) {
        let own = hook.postedAt + Int64(item.run.hook?.delayMilliseconds ?? 0)
        let kept = item.run.fifth.earlierHooks.first { $0.job === hook }?.children
        let moment = max(own, endOfRuns(before: item, hookPostedAt: hook.postedAt, kept: kept) ?? 0)
        if moment != hook.delayedUntil { rearrange(hook, delayedUntil: moment) }
    }

    func endOfRuns(before item: Item, hookPostedAt start: Int64, kept: [Item]? = nil) -> Int64? {
        hasRunsBelow(item, among: kept, isRestored: kept != nil) ? start + limits.windUpMilliseconds : unendedRun(of: item)?.until
    }

    private func unfinishedChildren(of item: Item) -> [Item] { item.run.entries.filter { $0.state != .done }.compactMap(\.child) }

    private func hasRunsBelow(_ item: Item, among kept: [Item]? = nil, isRestored: Bool = false) -> Bool {
        let others = boards.flatMap(\.items).filter { $0.isOnBoard && $0 !== item }.flatMap(\.run.pending)
        return (kept ?? unfinishedChildren(of: item)).contains { child in
            child.goneAs == nil && child.run.caller === item && !child.run.isDetached && !others.contains { $0.child === child }
                && (child.claim?.seesRaces == true && !(isRestored && item.state != .trashed) || unendedRun(of: child) != nil
                    || runsByHook(of: child) ?? hasRunsBelow(child, isRestored: isRestored))
        }
    }

    /// From format 7 on, the hook of a trashed job answers for all below that job.
    private func runsByHook(of item: Item) -> Bool? {
        guard format >= .seven, item.state == .trashed, item.run.hookJob != nil else { return nil }
        guard let hook = unfinishedHook(of: item), item.run.entries.contains(where: { $0.kind != .value || $0.state != .done })
        else { return false }
        if hook.delayedUntil == hook.postedAt + limits.windUpMilliseconds { return true }
        return hook.isReady || hook.claims > 0 || hook.run.hasWaited ? false : nil
    }

    /// An older worker's run ends in the trash.
    func markDoubtfulFailures(of item: Item) {
        for failed in item.run.entries where failed.kind == .child && failed.state == .failed && hasGoneOn(item, after: failed) {
            let hasWaited = item.run.entries.contains { $0.kind != .value && $0.startedAt > failed.endedAt ?? 0 }
            if !hasWaited { failed.isUnhandled = true }
        }
    }
}
