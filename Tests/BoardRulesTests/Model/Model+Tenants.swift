import BoardRules
import Primitives

/// Shared limits, paused groups, inheritance and versions.
extension Model {
    final class SharedLimit {
        var policy = GroupPolicy()
        /// For each rate, when the claims so far are paid for, in microseconds, and when each of them stops counting.
        var paidAt: [Int64] = [0, 0, 0]
        var claims: [[Int64]] = [[], [], []]
        var clock: [JobPriority: UInt64] = [:]
        var lag: [JobPriority: UInt64] = [:]

        func restartClock(on board: Board) {
            clock = [:]
            lag = board.turns.clock
        }
    }

    // MARK: Shared limits

    /// The innermost first.
    private func sharedLimits(for group: String?, on board: Board) -> [SharedLimit] {
        guard !board.sharedLimits.isEmpty else { return [] }
        let name = group ?? ""
        return ([name] + (0...name.count).reversed().map { name.prefix($0) + "*" }).compactMap { board.sharedLimits[$0] }
    }

    func sharedLimit(of group: Group) -> SharedLimit? { sharedLimits(for: group.name, on: group.board).first }

    func setSharedLimit(_ policy: GroupPolicy?, for pattern: String, on board: Board) throws {
        guard policy != board.sharedLimits[pattern]?.policy else { return try require(policy != nil, else: .notFound) }
        try require(board.sharedLimits.keys.count { $0 != pattern } < limits.sharedGroupLimits, else: .invalidArgument)
        emit(.changed, on: board)
        let before = board.groups.map(sharedLimit)
        let limit = board.sharedLimits[pattern] ?? SharedLimit()
        if board.sharedLimits[pattern] == nil { limit.restartClock(on: board) }
        board.sharedLimits[pattern] = policy == nil ? nil : limit
        limit.policy = policy ?? GroupPolicy()
        for index in limit.paidAt.indices {
            let rate = index < limit.policy.rates.count ? limit.policy.rates[index] : nil
            limit.paidAt[index] = min(limit.paidAt[index], 1000 * now + (rate.map { burst($0) * spacing($0) } ?? 0))
            if rate == nil { limit.claims[index] = [] }
        }
        for (group, old) in zip(board.groups, before) where sharedLimit(of: group) !== old {
            for priority in group.passes.keys { lineUp(group, at: priority) }
        }
    }

    func sharedLimitsReached(for group: String?, on board: Board) -> [WaitReason.Kind] {
        sharedLimits(for: group, on: board).flatMap { limit -> [WaitReason.Kind] in
            let running = board.items.count { item in
                item.state == .claimed && sharedLimits(for: item.group, on: board).contains { $0 === limit }
            }
            let isFull = running >= limit.policy.running ?? .max
            let isUsedUp = limit.policy.rates.enumerated().contains { index, rate in
                let recent = limit.claims[index].count { $0 + Int64(rate.milliseconds) > now }
                return recent >= rate.count || limit.paidAt[index] + spacing(rate) > 1000 * now + burst(rate) * spacing(rate)
            }
            note(.sharedLimit, if: isFull && running > 0)
            note(.sharedRate, if: isUsedUp)
            return (isFull ? [.sharedLimit] : []) + (isUsedUp ? [.sharedRate] : [])
        }
    }

    /// A claim counts from the end of its 1,024th of the period.
    private func countedTime(of time: Int64, _ rate: GroupPolicy.Rate) -> Int64 {
        let part = Int64(rate.milliseconds + 1023) / 1024
        return (time + part - 1) / part * part
    }

    func countSharedClaim(of item: Item) {
        for limit in sharedLimits(for: item.group, on: item.board) {
            for (index, rate) in limit.policy.rates.enumerated() {
                limit.paidAt[index] = max(limit.paidAt[index], 1000 * now) + spacing(rate)
                limit.claims[index].append(max(countedTime(of: now, rate), limit.claims[index].last ?? 0))
            }
        }
    }

    func refundSharedClaim(of item: Item) {
        guard let start = item.claim?.startedAt else { return }
        for limit in sharedLimits(for: item.group, on: item.board) {
            for (index, rate) in limit.policy.rates.enumerated() {
                if 1000 * (now - start) < spacing(rate) { limit.paidAt[index] -= spacing(rate) }
                if let own = limit.claims[index].lastIndex(of: countedTime(of: start, rate)) {
                    limit.claims[index].remove(at: own)
                }
            }
        }
    }

    // MARK: Pauses

    func pauseGroup(_ name: String, on board: Board, until end: Int64) throws {
        try require(end > now, else: .invalidArgument)
        let old = board.groups.first { $0.name == name }
        let all = boards.flatMap(\.groups).count
        try require(old != nil || hasShare(of: limits.groups, all: all, own: board.groups.count, adding: 1), else: .overloaded)
        guard old?.pausedUntil != end else { return }
        emit(.changed, on: board)
        if old == nil {
            board.series[name] = board.series[name] ?? Series(isUncertain: false)
            addGroup(name, on: board)
        }
        board.groups.first { $0.name == name }?.pausedUntil = end
    }

    func resumeGroup(_ name: String, on board: Board) {
        guard let group = board.groups.first(where: { $0.name == name }), group.isPaused else { return }
        emit(.changed, on: board)
        group.pausedUntil = nil
        dropUnusedGroups(on: board)
    }

    // MARK: Inheritance

    func priority(of job: NewJob, calledBy caller: Item?) -> JobPriority {
        guard let caller, caller.passesOn, job.inherits, job.priority == .normal, !job.namesNormalPriority else {
            return job.priority
        }
        return caller.priority
    }

    func inherit(_ item: Item, from ancestor: Item, isChild: Bool) {
        if item.run.depth == 0, ancestor.state != .complete, ancestry(of: ancestor).contains(where: \.isSuperseded) {
            item.isGroupInherited = item.group.map { policy(of: $0, on: item.board).order } == .fifo
        }
        guard ancestor.passesOn, item.new.inherits else { return }
        item.tags = ancestor.tags.filter { !item.tags.contains($0) }.prefix(limits.tags - item.tags.count) + item.tags
        guard isChild else { return }
        item.priority = priority(of: item.new, calledBy: ancestor)
        guard item.group == nil, ancestor.board === item.board, let group = ancestor.group else { return }
        note(.inheritedGroup)
        item.group = group
        item.isGroupInherited = true
    }

    // MARK: Versions

    private func ancestry(of item: Item) -> [Item] {
        let above = item.run.caller ?? item.board.items.first { unfinishedHook(of: $0) === item }
        return [item] + (above.flatMap { $0.goneAs == nil ? ancestry(of: $0) : nil } ?? [])
    }

    /// To be called before a job is added.
    func supersedeVersions(before item: Item) {
        guard format >= .seven, item.new.onConflict.makesVersions else { return }
        let atOnce = item.new.onConflict == .supersede
        if atOnce { item.board.timedKeys.removeAll { $0.item.new.key == item.new.key } }
        let callers = sequence(first: item) { $0.run.caller?.goneAs == nil ? $0.run.caller : nil }
        func isSpared(_ job: Item) -> Bool { callers.contains { $0 === job } }
        let versions = item.board.items.filter { old in
            old.new.key == item.new.key && old.name == item.name && (old.isOnBoard || !old.isSuperseded) && !isSpared(old)
        }
        // The holder of a key until its end comes last.
        let isHolder = { (old: Item) in old.isOnBoard && old.new.keyUntil == .ended && !old.new.hasTimedKey }
        for old in versions.filter({ !isHolder($0) }) + versions.filter(isHolder) {
            item.olderVersions += old.olderVersions + [old]
            old.isSuperseded = true
            guard old.isOnBoard, atOnce || old.state == .unclaimed && !old.run.hasWaited else { continue }
            note(.supersededAtOnce, if: old.state == .claimed)
            if let claim = old.claim, !claim.seesRaces {
                let end = min(claim.leaseUntil ?? .max, now + limits.windUpMilliseconds)
                old.run.fifth.cancelled = Cancelled(claim: claim, until: end, delaysRestore: false)
            }
            trashUnderOwner(old, because: "superseded")
        }
        item.olderVersions.removeAll { old in ancestry(of: item).contains { $0 === old } || !isAtWork(old) }
    }

    private func isAtWork(_ item: Item) -> Bool {
        guard item.goneAs == nil else { return false }
        if item.isOnBoard || unendedRun(of: item) != nil { return true }
        if let hook = unfinishedHook(of: item), hook.isOnBoard || unendedRun(of: hook) != nil { return true }
        let others = boards.flatMap(\.items).filter { $0.isOnBoard && $0 !== item }.flatMap(\.run.pending)
        return item.run.entries.filter { $0.state != .done }.compactMap(\.child).contains { child in
            child.run.caller === item && !child.run.isDetached && !others.contains { $0.child === child } && isAtWork(child)
        }
    }

    /// For a job that may just have become ready.
    func waitForOlderVersions(_ item: Item) {
        guard item.isReady, !item.olderVersions.isEmpty else { return }
        guard item.olderVersions.contains(where: isAtWork) else {
            item.olderVersions = []
            item.nextCheck = nil
            return
        }
        note(.waitsForOlderVersion)
        item.nextCheck = now + max(100, (now - item.postedAt) / 8)
        item.delayedUntil = item.nextCheck
    }

    func wakeNewerVersion(after item: Item) {
        guard let version = item.isSuperseded ? item : item.parents?.poster, version.isSuperseded, version.goneAs == nil,
            let newer = version.new.key.flatMap({ holder(of: $0, on: item.board) }), newer.state == .unclaimed,
            newer.nextCheck != nil, newer.nextCheck == newer.delayedUntil, !newer.olderVersions.contains(where: isAtWork)
        else { return }
        rearrange(newer, delayedUntil: now)
    }

    /// Returns false unless the job, which has just failed, has a newer version.
    func trashIfSuperseded(_ item: Item) -> Bool {
        guard item.isSuperseded else { return false }
        note(.olderVersionFails)
        trash(item, because: "superseded")
        return true
    }
}
