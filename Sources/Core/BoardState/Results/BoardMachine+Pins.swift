/// A complete job stays in memory while a job that was posted after it is unfinished.
///
/// Pinned jobs are only ever forgotten in a step of an ending, so that no rule finds a slot freed under its hands.
extension BoardMachine {
    func batchTie(of slot: Slot) -> Kin.Tie? {
        guard let range = slots[slot].flow?.values.parents?.batch, range.series != 0 else { return nil }
        var tie = tie(from: .group(range.series), to: slot)
        (tie.after, tie.through) = (range.after, range.through ?? .max)
        return tie
    }

    private func tie(from source: DependencySource, to slot: Slot) -> Kin.Tie {
        var tie = Kin.Tie(board: slots[slot].board, source: source)
        (tie.position, tie.slot) = (slots[slot].position, slot)
        return tie
    }

    func ties(of slot: Slot) -> [Kin.Tie] {
        guard let parents = slots[slot].flow?.values.parents else { return [] }
        let positions = Set(parents.jobs.map(\.position) + (parents.poster.map { [$0.position] } ?? []))
        return positions.sorted().map { tie(from: .job($0), to: slot) } + (batchTie(of: slot).map { [$0] } ?? [])
    }

    /// A job with a flow comes into memory.
    mutating func enterKin(_ slot: Slot) {
        if let part = slots[slot].flow?.values.part { kin.parts.insert(Kin.Part(part: part, slot: slot)) }
        for tie in ties(of: slot) { kin.ties.insert(tie) }
    }

    mutating func leaveKin(_ slot: Slot) {
        if let part = slots[slot].flow?.values.part { kin.parts.remove(Kin.Part(part: part)) }
        for tie in ties(of: slot) { kin.ties.remove(tie) }
    }

    /// Follows a change of state of a job that has parents. `old` is nil for a new job, `new` for one that is purged.
    mutating func movePins(of slot: Slot, from old: JobState?, to new: JobState?) {
        guard !slots[slot].has(.hasLostPins) else { return }
        if old == nil { for tie in ties(of: slot) { kin.pins.insert(tie) } }
        if old == .trashed { kin.trashed.remove(tie(from: .whole, to: slot)) }
        if new == .trashed { kin.trashed.insert(tie(from: .whole, to: slot)) }
        if new == .trashed, old != nil { tendPins(of: slots[slot].board) }
        if new == nil || new == .complete { for tie in ties(of: slot) { removePin(tie) } }
    }

    private mutating func removePin(_ tie: Kin.Tie) {
        kin.pins.remove(tie)
        guard boards[tie.board].pinned.count > 0, kin.pins.next(after: tie.with(position: 0)) == nil else { return }
        var ending = DependencyEnding(tie.source, .release, on: tie.board)
        let old = dependencies.ending(like: ending)
        (ending.cursor, ending.end) = (min(tie.after, old?.cursor ?? .max), max(tie.through, old?.end ?? 0))
        begin(ending)
    }

    /// Whether an unfinished job was posted after this one. `most`: see `ranges`.
    func isNeeded(_ slot: Slot, most: Int = 16) -> Bool {
        let board = slots[slot].board
        return kin.pins.next(after: Kin.Tie(board: board, source: .job(slots[slot].position))) != nil
            || slots[slot].flow?.values.part.map { !kin.pins.ranges(with: $0, on: board, most: most).isEmpty } ?? false
    }

    /// Keeps a complete job that has left its memory.
    mutating func pin(_ slot: Slot) {
        set(.isPinned, true, of: slot)
        boards[slots[slot].board].pinned.insert(slots.completedEntry(slot))
        tendPins(of: slots[slot].board)
    }

    /// Forgets the ending's job or its next part, if that is pinned and no longer needed. Returns what is left to do.
    mutating func release(_ ending: DependencyEnding) -> DependencyEnding? {
        var (slot, rest): (Slot?, DependencyEnding?) = (nil, nil)
        if !ending.source.isGroup {
            slot = completeJob(at: ending.source.position, on: ending.board)
        } else if let next = kin.part(after: BatchPart(series: ending.source.position, number: ending.cursor)),
            next.part.number <= ending.end, boards[ending.board].pinned.count > 0
        {
            (slot, rest) = (next.slot, ending)
            rest?.cursor = next.part.number
        }
        if let slot, slots[slot].has(.isPinned), !isNeeded(slot) { forgetRemembered(slots.completedEntry(slot)) }
        return rest
    }

    private func completeJob(at position: UInt64, on board: BoardIndex) -> Slot? {
        for priority in JobPriority.allCases {
            let order = lanes[lane(board, priority)].complete
            var location = order.location(after: position &- 1)
            if let job = order.element(from: &location), job.position == position { return job.slot }
        }
        return nil
    }

    // MARK: The limit

    private func hasTooManyPins(_ board: BoardIndex) -> Bool {
        boards[board].pinned.isOver(CompletedLimits(jobs: limits.pinnedJobs - 1, bytes: limits.pinnedBytes))
    }

    private func firstTrashedWithPins(on board: BoardIndex) -> Slot? {
        kin.trashed.next(after: Kin.Tie(board: board, source: .whole))?.slot
    }

    private mutating func tendPins(of board: BoardIndex) {
        if hasTooManyPins(board), firstTrashedWithPins(on: board) != nil { begin(DependencyEnding(.whole, .unpin, on: board)) }
    }

    /// The oldest trashed job loses its pins. The next step follows when they are released.
    mutating func unpinTrashedJob(on board: BoardIndex) {
        guard hasTooManyPins(board), let slot = firstTrashedWithPins(on: board) else { return }
        movePins(of: slot, from: .trashed, to: nil)
        set(.hasLostPins, true, of: slot)
        begin(DependencyEnding(.whole, .unpin, on: board))
    }

    /// Throws `quota_exceeded` if the board must refuse posts.
    func checkPins(of board: BoardIndex) throws(JobboardError) {
        guard hasTooManyPins(board), dependencies.ending(like: DependencyEnding(.whole, .unpin, on: board)) == nil else { return }
        throw StoredRefusal(.tooManyPins, [boards[board].name, "\(boards[board].pinned.count)"]).error
    }

    /// The number of pinned jobs on the board that has the most.
    package var mostPinnedJobs: Int { boards.indices.reduce(0) { max($0, boards[$1].pinned.count) } }
}
