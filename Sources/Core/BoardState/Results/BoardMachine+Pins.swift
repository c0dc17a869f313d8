/// A complete job stays in memory while a job that was posted after it is unfinished, or a step refers to its result.
///
/// Pinned jobs are only ever forgotten in a step of deferred work, so that no rule finds a slot freed under its hands.
extension BoardMachine {
    /// Follows a change of state of a job that has parents. `old` is nil for a new job, `new` for one that is purged.
    mutating func movePins(of slot: Slot, from old: JobState?, to new: JobState?) {
        guard !slots[slot].has(.hasLostPins) else { return }
        let board = slots[slot].board
        let lost = parentIndex.movePins(of: slots[slot], in: slot, from: old, to: new)
        if new == .trashed, old != nil { tendPins(of: board) }
        guard boards[board].pinned.count > 0 else { return }
        for link in lost where !parentIndex.hasPin(like: link) {
            var work = DeferredWork(link.source, .release, on: board)
            let pending = deferred.work(like: work)
            work.cursor = min(link.after, pending?.cursor ?? .max)
            work.end = max(link.through, pending?.end ?? 0)
            schedule(work)
        }
    }

    /// Keeps a complete job that has left its memory.
    mutating func pin(_ slot: Slot) {
        set(.isPinned, true, of: slot)
        boards.pin(slots.completedEntry(slot), on: slots[slot].board)
        tendPins(of: slots[slot].board)
    }

    /// Forgets the work's job or its next part, if that is pinned and no longer needed. Returns what is left to do.
    mutating func release(_ work: DeferredWork) -> DeferredWork? {
        var slot: Slot? = nil
        var rest: DeferredWork? = nil
        if !work.source.isGroup {
            slot = job(at: work.source.position, on: work.board, in: \.complete)
        } else if let next = parentIndex.part(after: BatchPart(series: work.source.position, number: work.cursor)),
            next.part.number <= work.end, boards[work.board].pinned.count > 0
        {
            slot = next.slot
            rest = work
            rest?.cursor = next.part.number
        }
        if let slot, slots[slot].has(.isPinned), !parentIndex.isNeeded(slots[slot]),
            calls.caller(thatNeeds: slots[slot].position, format: format) == nil
        {
            forgetRemembered(slots.completedEntry(slot))
        }
        return rest
    }

    func job(at position: UInt64, on board: BoardIndex, in jobs: (Lane) -> JobOrder) -> Slot? {
        for priority in JobPriority.allCases {
            let order = jobs(lanes[lane(board, priority)])
            var location = order.location(after: position &- 1)
            if let job = order.element(from: &location), job.position == position { return job.slot }
        }
        return nil
    }

    // MARK: The limit

    private func hasTooManyPins(_ board: BoardIndex) -> Bool {
        boards[board].pinned.isOver(CompletedLimits(jobs: limits.pinnedJobs - 1, bytes: limits.pinnedBytes))
    }

    private mutating func tendPins(of board: BoardIndex) {
        if hasTooManyPins(board), parentIndex.firstTrashedWithPins(on: board) != nil {
            schedule(DeferredWork(.whole, .unpin, on: board))
        }
    }

    /// The oldest trashed job loses its pins. The next step follows when they are released.
    mutating func unpinTrashedJob(on board: BoardIndex) {
        guard hasTooManyPins(board), let slot = parentIndex.firstTrashedWithPins(on: board) else { return }
        movePins(of: slot, from: .trashed, to: nil)
        set(.hasLostPins, true, of: slot)
        schedule(DeferredWork(.whole, .unpin, on: board))
    }

    /// Throws `quota_exceeded` if the board must refuse posts.
    func checkPins(of board: BoardIndex) throws(JobboardError) {
        guard hasTooManyPins(board), deferred.work(like: DeferredWork(.whole, .unpin, on: board)) == nil else { return }
        throw StoredRefusal(.tooManyPins, [boards[board].name, "\(boards[board].pinned.count)"]).error
    }

    /// The number of pinned jobs on the board that has the most.
    package var maxPinnedJobs: Int { boards.indices.reduce(0) { max($0, boards[$1].pinned.count) } }

    // MARK: Memory

    /// The size of the pinned jobs of all boards.
    package var pinnedBytes: Int { boards.pinnedBytes }

    package func pinnedBytes(on board: String) -> Int { boards.indexes[board].map { boards[$0].pinned.bytes } ?? 0 }

    /// The unfinished job that pins the most bytes on a board, as far as `pageScan` of its pinned jobs tell. A caller may be on
    /// another board.
    package func jobThatPinsMost(on board: String) -> JobLink? {
        guard let index = boards.indexes[board] else { return nil }
        var bytes = [Slot: Int]()
        var greatest = (slot: Slot?.none, bytes: 0)
        for entry in boards[index].pinned.entries.elements().prefix(limits.pageScan) {
            let job = slots[entry.slot]
            guard let pinner = parentIndex.dependant(thatPins: job) ?? calls.caller(thatNeeds: job.position, format: format)
            else { continue }
            let sum = bytes[pinner, default: 0] + Int(entry.cost)
            bytes[pinner] = sum
            if sum > greatest.bytes { greatest = (pinner, sum) }
        }
        return greatest.slot.map { JobLink(board: boardName(of: $0), id: slots[$0].id, position: slots[$0].position) }
    }
}
