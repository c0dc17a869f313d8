/// Changes to all jobs that match a filter.
///
/// The log has one entry for each step, which says only which operation goes on and how many jobs it may change at most. Which
/// jobs these are follows from the state, as with a claim of the next job. `Docs/Design/Bulk.md` says why.
extension BoardMachine {
    /// Nil if only the archive may have jobs of the board. Throws `not_found`.
    private func board(of want: BulkRequest) throws(JobboardError) -> BoardIndex? {
        purgesArchive(want) ? boards.indexes[want.board] : try existing(want.board)
    }

    /// The board for a new operation. Throws `not_found` or `overloaded`.
    func boardForBulk(_ want: BulkRequest) throws(JobboardError) -> BoardIndex? {
        let board = try board(of: want)
        let own = bulk.all.count { $0.isRunning && $0.request.board == want.board }
        guard hasShare(of: limits.bulkOperations, all: bulk.running, own: own, adding: 1) else {
            throw JobboardError(
                .overloaded, "\(bulk.running) bulk operations run, which is the limit; wait for one, or cancel it")
        }
        return board
    }

    mutating func startBulk(_ want: BulkRequest, on board: BoardIndex?, into events: inout [JobEvent]) -> BulkOperation {
        let expected = board.map { recordCount(of: want, on: $0) } ?? 0
        emit(.bulkStarted, of: want, id: lastPosition + 1, text: want.reason, into: &events)
        if purgesArchive(want) {
            bulk.inArchive[lastPosition] = 1
        } else if want.purgesDisks {
            deleteFinished(on: want.board, through: now.milliseconds)
        }
        let operation = BulkOperation(id: lastPosition, want, startedOn: now, expected: expected)
        bulk.add(operation, remembered: limits.endedBulkOperations)
        return withLosses(operation)
    }

    mutating func cancelBulk(_ operation: BulkOperation, into events: inout [JobEvent]) -> BulkOperation {
        var operation = operation
        operation.end(.cancelled, at: now)
        emit(.bulkDone, of: operation.request, id: operation.id, text: "cancelled", into: &events)
        bulk.replace(operation, remembered: limits.endedBulkOperations)
        return withLosses(operation)
    }

    /// Looks at the next jobs of an operation, and changes those that match. Does nothing if its rate makes it wait
    /// at the time of this block. `changes`: the leader's limit.
    mutating func stepBulk(_ operation: BulkOperation, changes: UInt32, into events: inout [JobEvent]) {
        guard operation.resumesOn <= now, bulk.inArchive[operation.id] == nil else { return }
        var operation = operation
        // The board may be gone, if its last job was purged.
        var search = BulkSearch(cursor: operation.cursor, isComplete: true)
        if let board = boards.indexes[operation.request.board] {
            search = self.search(
                operation.request, on: board, after: operation.cursor, through: operation.last, at: operation.startedOn,
                most: operation.stepLimit(changes, limits))
        }
        let first = events.count
        var changed = 0
        rememberingRuns { machine in
            for slot in search.slots where machine.carryOut(operation.request, slot, into: &events) { changed += 1 }
        }
        operation.advance(search, changed: changed, at: now)
        endStep(of: operation, from: first, in: &events)
    }

    /// `first`: the offset of the step's first event.
    mutating func endStep(of operation: BulkOperation, from first: Int, in events: inout [JobEvent]) {
        for index in first..<events.count { events[index].bulk = operation.id }
        if !operation.isRunning { emit(.bulkDone, of: operation.request, id: operation.id, text: nil, into: &events) }
        bulk.replace(operation, remembered: limits.endedBulkOperations)
    }

    /// False if the job must stay as it is.
    private mutating func carryOut(_ want: BulkRequest, _ slot: Slot, into events: inout [JobEvent]) -> Bool {
        switch want.action {
        case .restore, .retry:
            guard slots[slot].state == .trashed else {
                leavePlace(slot)
                takePlace(slot, from: nil)
                emit(.changed, slot, into: &events)
                endBackoffsOfSteps(of: slot, into: &events)
                return true
            }
            // A job that this step restored before it may have taken the key.
            guard refusal(of: slot, by: want) == nil else { return false }
            _ = want.includesDependants ? revive(slot, into: &events) : restore(slot, into: &events)
        case .cancel: _ = cancel(slot, into: &events)
        case .trash: trashUnclaimed(slot, because: want.reason, into: &events)
        case .purge: _ = purge(slot, into: &events)
        case .set(let changes): _ = change(slot, changes, into: &events)
        }
        return true
    }

    /// Adds an event of an operation. Its board may be gone.
    private mutating func emit(
        _ kind: JobEvent.Kind, of want: BulkRequest, id: UInt64, text: String?, into events: inout [JobEvent]
    ) {
        lastPosition += 1
        events.append(
            JobEvent(
                position: lastPosition, kind: kind, time: now, board: want.board, job: nil, name: nil, owner: want.worker,
                failure: text, bulk: id))
    }

    // MARK: Questions

    /// The bulk operations that run, and those that ended last; the newest first.
    package var bulkOperations: [BulkOperation] {
        // Earlier clients refuse a longer list.
        var surplus = bulk.all.count - limits.maxBulkOperations
        return bulk.all.filter { operation in
            if !operation.isRunning { surplus -= 1 }
            return operation.isRunning || surplus < 0
        }.reversed().map(withLosses)
    }

    /// An operation for an answer. The state has its losses only in the archive's plan.
    func withLosses(_ operation: BulkOperation) -> BulkOperation {
        guard purgesArchive(operation.request), let lost = archive[.finished]?.lost, !lost.isEmpty else { return operation }
        var operation = operation
        operation.lostRanges = [LostRange](lost, in: 0..<operation.id)
        return operation
    }

    package var runningBulkOperations: Int { bulk.running }

    /// The operation that goes on next: the first one after `last`, by turns, that need not wait for its rate or for memory.
    /// `hasRoom`: whether the state may grow by this many bytes for each job that is changed on a board.
    package func nextBulk(after last: UInt64, at time: JobTimestamp, hasRoom: (Int, String) -> Bool = { _, _ in true }) -> UInt64?
    {
        guard bulk.running > 0 else { return nil }
        let due = bulk.all.filter {
            $0.isRunning && $0.resumesOn <= max(now, time) && bulk.inArchive[$0.id] == nil
                && hasRoom($0.request.growthPerJob(from: $0.startedOn), $0.request.board)
        }
        return (due.first { $0.id > last } ?? due.first)?.id
    }

    /// What an operation would do, as far as one look at `pageScan` records tells. Throws `invalid_argument` or `not_found`.
    ///
    /// `time`: by which the age of jobs counts.
    package func preview(
        _ want: BulkRequest, from cursor: BulkPreview.Cursor?, at time: JobTimestamp
    ) throws(JobboardError) -> BulkPreview {
        try validator.check(want)
        let onlyMemory = cursor?.onlyMemoryPosition
        let position = min(cursor?.last ?? lastPosition, onlyMemory == nil ? .max : lastPosition)
        let last = min(position, want.filter.lastPosition)
        guard let board = try board(of: want) else {
            return BulkPreview(examined: 0, expected: 0, matched: 0, skipped: 0, sample: [], cursor: nil, position: position)
        }
        // The archive's part of the preview has counted these. It misses pinned jobs that the board's settings hide there.
        let followsArchive = purgesArchive(want) && onlyMemory == nil
        func wasCounted(_ slot: Slot) -> Bool {
            followsArchive && isArchived(slot, through: position) && deletion(of: job(in: slot), at: time) == nil
        }
        var review = BulkReview(want, in: self, at: max(now, time))
        var search = search(
            want, on: board, after: onlyMemory ?? cursor?.after ?? 0, through: last, at: max(now, time), most: limits.pageScan
        ) { job, slot, refusal in wasCounted(slot) ? 0 : review.add(job, in: slot, refusal: refusal) }
        search.slots.removeAll(where: wasCounted)
        let next =
            onlyMemory == nil
            ? BulkPreview.Cursor(after: search.cursor, last: purgesArchive(want) ? position : last)
            : BulkPreview.Cursor(onlyMemoryAfter: search.cursor, last: position)
        var preview = BulkPreview(
            examined: search.examined, expected: recordCount(of: want, on: board), matched: search.slots.count + search.skipped,
            skipped: search.skipped,
            sample: search.slots.prefix(BulkPreview.maxSamples).map { job(in: $0).withoutBody },
            cursor: search.isComplete ? nil : next, position: position)
        preview.notices = review.notices
        return preview
    }
}
