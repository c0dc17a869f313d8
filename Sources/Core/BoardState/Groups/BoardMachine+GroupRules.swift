/// Setting and deleting the policies of groups.
extension BoardMachine {
    var maxGroupRules: Int { format.has(.sharedLimits) ? limits.groupRules : limits.listedGroupRules }

    func groupRules(on board: String) -> GroupRules {
        boards.indexes[board].flatMap { boards[$0].policy?.values.groups } ?? GroupRules()
    }

    /// Throws `invalid_argument` or `overloaded`.
    func planRule(_ given: GroupPolicy, for pattern: String, on board: String, resets: Bool) throws(JobboardError) -> Plan {
        let index = boards.indexes[board]
        let rules = groupRules(on: board)
        let old = rules[pattern]
        let policy = resets ? given : old.map(given.filled(from:)) ?? given
        guard policy != old else { return .noOp(.done) }
        if format.has(.statedOrders) { try checkOrder(of: GroupRule(pattern: pattern, policy: policy), among: rules) }
        guard old == nil else { return .setGroupRule(policy, on: board, pattern: pattern) }
        guard rules.count < maxGroupRules else {
            throw JobboardError(.invalidArgument, "a board can have at most \(maxGroupRules) group policies; delete one first")
        }
        if index == nil { try checkRoomForBoard() }
        try checkRoomForPolicy(index)
        return .setGroupRule(policy, on: board, pattern: pattern)
    }

    /// Throws if a group would lack `fifo` only because a policy says nothing about its order, whichever of them is set first.
    private func checkOrder(of new: GroupRule, among rules: GroupRules) throws(JobboardError) {
        let before = rules.rule(for: new.pattern)?.value
        if new.policy.order == nil, let before, before.policy.order == .fifo {
            throw StoredRefusal(.dropsOrder, [new.pattern, before.pattern]).error
        }
        guard new.policy.order == .fifo, before?.policy.order != .fifo, GroupRule.prefix(of: new.pattern) != nil else { return }
        for inner in rules.all where inner.policy.order == nil && new.covers(inner.pattern) {
            // Without its policy, it would follow a closer one.
            let isShielded = rules.rule(around: inner.pattern).map { $0.value.pattern.utf8.count > new.pattern.utf8.count }
            guard isShielded != true, !inner.pattern.hasSameBytes(as: new.pattern) else { continue }
            throw StoredRefusal(.dropsOrder, [inner.pattern, new.pattern]).error
        }
    }

    /// Throws `not_found`.
    func planDeletion(ofRule pattern: String, on board: String) throws(JobboardError) -> Plan {
        guard groupRules(on: board)[pattern] != nil else {
            throw JobboardError(.notFound, "board \(board) has no policy for groups '\(pattern)'")
        }
        return .setGroupRule(nil, on: board, pattern: pattern)
    }

    mutating func setRule(_ policy: GroupPolicy?, for pattern: String, on name: String, into events: inout [JobEvent]) {
        let board = boardForPost(name)
        emit(.changed, ofBoard: board, reason: "group \(pattern)", into: &events)
        changePolicy(of: board) { $0.groups[pattern] = policy }
        let most = format.has(.fairShares) ? limits.groupsAtOnce : .max
        let matches = matching(pattern, on: board, limit: most)
        for entry in matches {
            groups.setRule(rule(for: entry.name, on: board), of: entry.index)
            reconsider(group: entry.index)
        }
        if matches.count == most { schedule(DeferredWork(.whole, .regroup, on: board)) }
        reopen(board)
        dropIfEmpty(board)
    }

    /// Gives the next group of a board the policy that now applies to it. Returns what is left to do.
    mutating func regroup(_ work: DeferredWork) -> DeferredWork? {
        let entries = matching("*", on: work.board, from: work.name, limit: 2)
        guard let entry = entries.first else { return nil }
        let rule = rule(for: entry.name, on: entry.board)
        if groups[entry.index].limits.rule?.value != rule?.value {
            groups.setRule(rule, of: entry.index)
            reconsider(group: entry.index)
            reopen(entry.board)
        }
        var rest = work
        rest.name = entries[entries.count - 1].name
        return entries.count > 1 ? rest : nil
    }
}
