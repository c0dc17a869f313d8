import Primitives

import BoardRules

/// Groups: their policies, limits, rates and turns.
extension Model {
    final class Group {
        let name: String
        unowned let board: Board
        /// The position of the job that created it. Of two groups with the same pass, the older one goes first.
        let serial: UInt64
        /// The virtual time of its next turn, for the priorities of which it has ready jobs.
        var passes: [JobPriority: UInt64] = [:]
        /// For each rate, when the claims so far are paid for, in microseconds.
        var paidAt: [Int64] = [0, 0, 0]
        /// `Int64.max` for a pause without an end.
        var pausedUntil: Int64?

        init(name: String, board: Board, serial: UInt64) {
            self.name = name
            self.board = board
            self.serial = serial
        }

        var isPaused: Bool { pausedUntil != nil }
        /// Its unclaimed, claimed and trashed jobs, in posting order.
        var items: [Item] { board.items.filter { $0.group == name } }
    }

    /// The virtual time of a board, by priority.
    struct Turns {
        var clock: [JobPriority: UInt64] = [:]
        /// The pass of the jobs without a group.
        var ungrouped: [JobPriority: UInt64] = [:]
    }

    func group(of item: Item) -> Group? { item.group == nil ? nil : item.board.groups.first { $0.name == item.group } }

    func joinGroup(_ item: Item) {
        if let name = item.group, group(of: item) == nil { addGroup(name, on: item.board) }
    }

    func addGroup(_ name: String, on board: Board) {
        if board.groups.isEmpty {
            board.turns = Turns()
            for limit in board.sharedLimits.values { limit.restartClock(on: board) }
        }
        board.groups.append(Group(name: name, board: board, serial: position))
    }

    /// A group stays while it has jobs, jobs wait for it, or it has claims to pay for.
    func dropUnusedGroups(on board: Board) {
        board.groups.removeAll { group in
            if board.items.contains(where: { $0.group == group.name || $0.awaitedGroup == group.name }) { return false }
            if group.isPaused { return false }
            let owes = group.paidAt.contains { $0 > 1000 * now }
            note(.emptyGroupOwes, if: owes)
            return !owes
        }
    }

    // MARK: Policies

    /// The policy with the group's name, or else the one with the longest prefix.
    func policy(of group: String, on board: Board) -> GroupPolicy {
        guard !board.policies.isEmpty else { return GroupPolicy() }
        let prefixes = (0...group.count).reversed().map { String(group.prefix($0)) + "*" }
        let fitting = ([group] + prefixes).compactMap { board.policies[$0] }
        note(board.policies[group] == nil ? .longerPrefix : .exactPattern, if: fitting.count > 1)
        return fitting.first ?? GroupPolicy()
    }

    private func policy(of group: Group) -> GroupPolicy { policy(of: group.name, on: group.board) }

    func setPolicy(_ given: GroupPolicy, for pattern: String, on board: Board, resets: Bool) throws {
        var policy = given
        if let old = given.together ? board.sharedLimits[pattern]?.policy : board.policies[pattern], !resets {
            policy = GroupPolicy(
                running: given.running ?? old.running, rates: given.rates.isEmpty ? old.rates : given.rates,
                weight: given.weight ?? old.weight, order: given.order ?? old.order, maxJobs: given.maxJobs ?? old.maxJobs,
                together: given.together)
            note(.policyKeepsLimits, if: policy != given)
        }
        if policy.together { return try setSharedLimit(policy, for: pattern, on: board) }
        guard policy != board.policies[pattern] else { return }
        if format >= .seven { try requireOrders(with: policy, for: pattern, on: board) }
        let others = board.policies.keys.count { $0 != pattern }
        try require(others < limits.groupRules, else: .invalidArgument, by: .tooManyPolicies)
        changePolicy(for: pattern, to: policy, on: board)
    }

    private func requireOrders(with new: GroupPolicy, for pattern: String, on board: Board) throws {
        let wasFIFO = policy(of: pattern, on: board).order == .fifo
        let inner = board.policies.filter { pattern.last == "*" && $0.key != pattern && $0.key.hasPrefix(pattern.dropLast()) }
        let closest = inner.filter { own, _ in
            !inner.keys.contains { $0 != own && $0.last == "*" && own.hasPrefix($0.dropLast()) }
        }
        let hides = !wasFIFO && new.order == .fifo && closest.values.contains { $0.order == nil }
        try require(!hides && !(wasFIFO && new.order == nil), else: .invalidArgument, by: .unstatedOrder)
    }

    func deletePolicy(for pattern: String, on board: Board) throws {
        try require(board.policies[pattern] != nil, else: .notFound)
        changePolicy(for: pattern, to: nil, on: board)
    }

    private func changePolicy(for pattern: String, to new: GroupPolicy?, on board: Board) {
        emit(.changed, on: board)
        board.policies[pattern] = new
        // A group owes at most one full burst of each new rate.
        for group in board.groups {
            let rates = policy(of: group).rates
            for index in group.paidAt.indices {
                let most = index < rates.count ? burst(rates[index]) * spacing(rates[index]) : 0
                group.paidAt[index] = min(group.paidAt[index], 1000 * now + most)
            }
        }
    }

    // MARK: Limits

    /// The ready jobs of a group that its policy lets a claim get.
    func offered(by group: Group) -> [Item] {
        let items = group.items
        let ready = items.filter(\.isReady)
        guard !ready.isEmpty, limitsReached(by: group).isEmpty else { return [] }
        guard let oldest = head(of: group) else { return ready }
        note(oldest.isReady ? .fifo : .fifoHeadWaits, if: ready.contains { $0 !== oldest })
        note(.inheritedPassesFIFO, if: ready.contains(where: \.isGroupInherited))
        return ready.filter { $0 === oldest || $0.isGroupInherited }
    }

    /// The only job of a fifo group that can be claimed, besides inherited ones; nil for other groups. Children go before
    /// their callers.
    func head(of group: Group) -> Item? {
        guard policy(of: group).order == .fifo else { return nil }
        let waiting = group.items.filter { $0.state == .unclaimed && !$0.isGroupInherited }
        let depth = waiting.map(\.run.depth).max()
        note(.childBeforeCaller, if: waiting.first.map { $0.run.depth != depth } ?? false)
        return waiting.first { $0.run.depth == depth }
    }

    /// What a job's group holds against a claim of it.
    func groupReasons(of item: Item) -> [WaitReason.Kind] {
        guard let group = group(of: item) else { return sharedLimitsReached(for: nil, on: item.board) }
        return limitsReached(by: group) + (item.isGroupInherited || (head(of: group) ?? item) === item ? [] : [.groupOrder])
    }

    /// What holds back all jobs of a group.
    func limitsReached(by group: Group) -> [WaitReason.Kind] {
        let policy = policy(of: group)
        let isFull = policy.running.map { most in group.items.count { $0.state == .claimed } >= most } ?? false
        // One more claim must not leave more than a burst unpaid.
        let usedUp = policy.rates.indices.filter { index in
            let rate = policy.rates[index]
            return group.paidAt[index] + spacing(rate) > 1000 * now + burst(rate) * spacing(rate)
        }
        note(.runningLimit, if: isFull && policy.running != 0)
        note(usedUp.contains(0) ? .rate : .secondRate, if: !usedUp.isEmpty)
        note(.pausedGroup, if: group.isPaused)
        let own: [WaitReason.Kind] = (isFull ? [.groupLimit] : []) + (usedUp.isEmpty ? [] : [.groupRate])
        return (group.isPaused ? [.groupPaused] : []) + own + sharedLimitsReached(for: group.name, on: group.board)
    }

    /// The time between two claims, in microseconds, rounded up.
    func spacing(_ rate: GroupPolicy.Rate) -> Int64 {
        Int64((Double(rate.milliseconds) * 1000 / Double(rate.count)).rounded(.up))
    }

    /// By default 1, or 50 ms worth of claims if that is more.
    func burst(_ rate: GroupPolicy.Rate) -> Int64 {
        Int64(rate.burst ?? max(1, rate.count * 50 / Int(rate.milliseconds)))
    }

    // MARK: Turns

    /// The lowest goes first. Jobs without a group win a tie.
    func turn(of item: Item) -> (pass: UInt64, serial: UInt64) {
        guard let group = group(of: item) else { return (item.board.turns.ungrouped[item.priority] ?? 0, 0) }
        let lag = sharedLimit(of: group)?.lag[item.priority] ?? 0
        return (group.passes[item.priority].map { $0 + lag } ?? .max, group.serial)
    }

    func stride(of group: Group?) -> UInt64 { (1 << 20) / UInt64(group.flatMap { policy(of: $0).weight } ?? 1) }

    /// To be called after each change of a job. A group that becomes busy starts just under one stride after the clock.
    func updateGroup(of item: Item) {
        waitForOlderVersions(item)
        guard let group = group(of: item) else { return }
        let busy = Set(group.items.filter(\.isReady).map(\.priority))
        group.passes = group.passes.filter { busy.contains($0.key) }
        for priority in busy where group.passes[priority] == nil {
            lineUp(group, at: priority)
        }
        dropUnusedGroups(on: item.board)
    }

    func lineUp(_ group: Group, at priority: JobPriority) {
        let clock = sharedLimit(of: group)?.clock ?? group.board.turns.clock
        group.passes[priority] = (clock[priority] ?? 0) + stride(of: group) - 1
    }

    func refundClaim(of item: Item) {
        refundSharedClaim(of: item)
        guard let group = group(of: item), let claim = item.claim else { return }
        for (index, rate) in policy(of: group).rates.enumerated() where 1000 * (now - claim.changedAt) < spacing(rate) {
            group.paidAt[index] -= spacing(rate)
        }
    }

    /// A claim moves the clock to the group's pass, and the pass on by one stride. It also counts against each rate.
    func countClaim(of item: Item) {
        let board = item.board
        let group = group(of: item)
        countSharedClaim(of: item)
        let limit = group.flatMap(sharedLimit)
        // Under a shared limit, the group's pass is first brought up to that limit's clock.
        let own = max(group?.passes[item.priority] ?? 0, limit?.clock[item.priority] ?? 0)
        let pass = limit.map { own + ($0.lag[item.priority] ?? 0) } ?? turn(of: item).pass
        let clock = max(pass, board.turns.clock[item.priority] ?? 0)
        board.turns.clock[item.priority] = clock
        guard let group else {
            board.turns.ungrouped[item.priority] = clock + stride(of: nil)
            return
        }
        note(.passBehindClock, if: pass < clock)
        note(.weight, if: stride(of: group) != stride(of: nil))
        limit?.clock[item.priority] = own
        limit?.lag[item.priority] = clock - own
        group.passes[item.priority] = (limit == nil ? clock : own) + stride(of: group)
        for (index, rate) in policy(of: group).rates.enumerated() {
            note(.burst, if: group.paidAt[index] > 1000 * now)
            group.paidAt[index] = max(group.paidAt[index], 1000 * now) + spacing(rate)
        }
    }
}
