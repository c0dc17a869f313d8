/// Claims by name, claims on boards with paused names, and the indexes that they need.
extension BoardMachine {
    /// Whether the board's name index is incomplete on this node, so that it may lack ready jobs. A leader then delays claims by
    /// name until `buildNameIndexes` has completed the index.
    package func isBuildingNames(board: String) -> Bool {
        guard let board = boards.indexes[board], let index = boards[board].names else { return false }
        return !index.isComplete
    }

    /// The same for the index that the claim goes by, if it goes by one. False if a pause keeps the claim from getting
    /// anything.
    package func isBuildingIndex(for want: ClaimNext) -> Bool {
        guard !boards.unbuiltNames.isEmpty, let board = boards.indexes[want.board] else { return false }
        if let policy = boards[board].policy, policy.stopsClaims(of: want.name) { return false }
        return boards[board][want.isByName ? .names : .unpaused]?.isComplete == false
    }

    /// Whether the board's index of jobs that are not paused is incomplete on this node.
    package func isBuildingUnpaused(board: String) -> Bool {
        guard !boards.unbuiltNames.isEmpty, let board = boards.indexes[board] else { return false }
        return boards[board].unpaused?.isComplete == false
    }

    /// Whether this is the first claim by name on its board. It must go through the log, since applying it creates the board's
    /// name index. If the board has many jobs, it does nothing else: it claims no job and must be repeated.
    package func needsNameIndex(_ want: ClaimNext) -> Bool {
        guard want.isByName, let board = boards.indexes[want.board] else { return false }
        guard !boards[board].hasNames, boards[board].ready > 0 || firstAside(for: want, on: board) != nil else { return false }
        return !(boards[board].policy?.stopsClaims(of: want.name) ?? false)
    }

    /// Whether any index is incomplete.
    package var hasUnbuiltNames: Bool { !boards.unbuiltNames.isEmpty }

    /// Continues to build incomplete indexes and examines at most `records` records. True if work is left. The outcome of
    /// commands never depends on this.
    package mutating func buildNameIndexes(records: Int) -> Bool {
        var left = records
        while let board = boards.unbuiltNames.first {
            for index in Board.IndexKind.allCases { left -= build(index, of: board, records: left) }
            guard boards[board].hasWholeIndexes else { return true }
            boards.unbuiltNames.removeFirst()
        }
        return false
    }

    /// Creates the board's name index, and completes it unless the board has many jobs. Part of the rules: the same on every
    /// node.
    mutating func startNames(of board: BoardIndex) {
        boards[board].names = NameIndex(began: lastPosition)
        buildSoon(.names, of: board)
    }

    /// The names of the board whose jobs are not given out have changed.
    mutating func startUnpaused(of board: BoardIndex, without names: Set<String>) {
        boards[board].unpaused = names.isEmpty ? nil : NameIndex(began: lastPosition, without: names)
        if !names.isEmpty { buildSoon(.unpaused, of: board) }
    }

    private mutating func buildSoon(_ index: Board.IndexKind, of board: BoardIndex) {
        guard hasManyJobs(board) else { return complete(index, of: board) }
        if !boards.unbuiltNames.contains(board) { boards.unbuiltNames.append(board) }
    }

    /// Whether the board has too many jobs to build its name index at once.
    func hasManyJobs(_ board: BoardIndex) -> Bool {
        let counts = boards[board].counts
        return counts.unclaimed + counts.claimed > limits.namesAtOnce
    }

    /// Completes the index, however long that takes.
    private mutating func complete(_ index: Board.IndexKind, of board: BoardIndex) {
        while boards[board][index]?.isComplete == false { _ = build(index, of: board, records: max(1, limits.namesAtOnce)) }
    }

    /// The first ready job with this name and priority. Completes the index as far as necessary. That happens only if this node
    /// has built less of the index than the leader that proposed the claim, and at most once for each job.
    mutating func firstReady(named name: String, in kind: Board.IndexKind, _ board: BoardIndex, _ priority: JobPriority) -> Slot?
    {
        while true {
            guard let index = boards[board][kind] else { return nil }
            let first = index.first(name, priority)
            // A job with a rank may go first although it was posted later.
            if let first, boards[board].bytes.ranked == 0, index.hasPassed(priority, slots[first.slot].turn) { return first.slot }
            if index.hasPassed(priority, .max) { return first?.slot }
            _ = build(kind, of: board, records: max(1, limits.namesAtOnce))
        }
    }

    /// The job that a claim without a name would get if all other names were paused.
    mutating func firstReady(among names: [String], _ board: BoardIndex, _ priority: JobPriority) -> Slot? {
        var ungrouped: Slot?
        var turn: GroupTurn?
        var grouped: Slot?
        for name in names where boards[board].policy?.stopsClaims(of: name) != true {
            let first = firstReady(named: name, in: .names, board, priority)
            ungrouped = earlier(ungrouped, first)
            guard boards[board].flow.groups > 0, let own = currentTurn(on: board, priority, named: name) else { continue }
            if let turn, groups.goesFirst(turn, own) { continue }
            grouped = earlier(turn?.group == own.group ? grouped : nil, next(in: own.group, priority, named: name))
            turn = own
        }
        guard let turn, ungrouped == nil || !comesAfterUngrouped(turn) else { return ungrouped }
        return grouped
    }

    func earlier(_ one: Slot?, _ other: Slot?) -> Slot? {
        guard let one, let other else { return one ?? other }
        return namedEntry(one) < namedEntry(other) ? one : other
    }

    /// Builds a part of the index. Returns the number of examined records.
    private mutating func build(_ index: Board.IndexKind, of board: BoardIndex, records: Int) -> Int {
        var looked = 0
        while looked < records, let walked = boards[board][index]?.walked {
            let order = lanes[lane(board, walked.priority)].onBoard
            var location = order.location(after: walked.position)
            var passed = walked
            let began = boards[board][index]?.began ?? 0
            var isAtEnd = false
            while looked < records {
                guard let entry = order.element(from: &location), entry.position <= began else {
                    isAtEnd = true
                    break
                }
                looked += 1
                location.moveOn()
                passed.position = entry.position
                guard slots[entry.slot].isReady, slots[entry.slot].extras?.values.group == nil else { continue }
                let name = slots.name(of: entry.slot)
                // Text that is not ASCII is normalised to be hashed, which is slow for combining marks.
                looked += name.utf8.count { $0 >= 0x80 } / 4
                let named = namedEntry(entry.slot)
                boards[board][index]?.pass(named, of: name, postedAt: entry.position)
            }
            guard isAtEnd else {
                boards[board][index]?.walked = passed
                break
            }
            looked += 1
            let next = Int(walked.priority.rawValue) + 1
            boards[board][index]?.walked =
                next < JobPriority.allCases.count ? NameIndex.OrderKey(priority: JobPriority.allCases[next], position: 0) : nil
            // Claims that were judged by a part of the index are tried again.
            if next == JobPriority.allCases.count { reopen(board) }
        }
        return looked
    }
}
