/// A bulk purge of complete jobs first goes through the archive, the oldest first, and then through the memory. So it also meets
/// the jobs that leave the memory meanwhile.
extension BoardMachine {
    /// What becomes of a job that the archive has, and that matches a purge's filter.
    package enum StoredMatch: Sendable {
        case onlyStored
        case inMemory
        /// Its id was posted again. A mark would hide the new run too, so only the ledger can hide this one.
        case superseded
        /// It isn't served, since it may have been purged.
        case withheld
        case deleted
    }

    package func purgesArchive(_ want: BulkRequest) -> Bool { want.purgesComplete && archive[.finished]?.isKept == true }

    package func match(of stored: Job, at time: JobTimestamp) -> StoredMatch {
        guard orderedDeletion(of: stored, at: time) == nil else { return .deleted }
        if let job = job(stored.id, on: stored.board) { return job.position == stored.position ? .inMemory : .superseded }
        return isWithheld(stored) ? .withheld : .onlyStored
    }

    /// Whether the archive has this job, up to a position.
    func isArchived(_ slot: Slot, through position: UInt64) -> Bool {
        let consumed = slots[slot].lastEvent
        return slots[slot].state == .complete && consumed > finishedStoredAfter && consumed <= position
            && archive[.finished]?.keeps(consumed) == true
    }

    /// The purge whose turn it is in the archive: the first one after `last` that need not wait for its rate.
    package func nextStoredPurge(
        after last: UInt64, at time: JobTimestamp
    ) -> (operation: BulkOperation, position: UInt64, maxJobs: Int)? {
        guard !bulk.inArchive.isEmpty else { return nil }
        let due = bulk.all.filter { bulk.inArchive[$0.id] != nil && $0.resumesOn <= max(now, time) }
        guard let operation = due.first(where: { $0.id > last }) ?? due.first, let position = bulk.inArchive[operation.id] else {
            return nil
        }
        return (operation, position, operation.stepLimit(UInt32(StoredPurgeStep.maxJobs), limits))
    }

    /// Nil if the step is to have no effect.
    func operation(of step: StoredPurgeStep) -> BulkOperation? {
        guard let operation = bulk[step.operation], bulk.inArchive[operation.id] == step.positions.lowerBound,
            step.positions.upperBound <= operation.id, step.jobs.count <= step.positions.count,
            step.jobs.count <= operation.stepLimit(.max, limits), step.earlierRuns.isEmpty || format.has(.purgeLedger)
        else { return nil }
        return operation
    }

    mutating func apply(_ step: StoredPurgeStep, to operation: BulkOperation, into events: inout [JobEvent]) {
        var operation = operation
        var search = BulkSearch(cursor: operation.cursor)
        let first = events.count
        var changed = 0
        for stored in step.jobs where stored.job.position <= operation.last {
            let match = match(of: stored.job, at: now)
            guard match != .superseded else {
                purgeEarlierRun(stored, on: operation.request.board)
                search.skipped += 1
                continue
            }
            guard match != .deleted, let plan = try? planPurge(of: stored, on: operation.request.board) else { continue }
            if case .purgeFinished = plan {
                // Each job is compared with all tombstones, so thousands of them would delay claims.
                _ = purge(stored, leavesTombstone: false, into: &events)
            } else {
                _ = commit(plan, events: &events)
            }
            changed += 1
        }
        for run in step.earlierRuns { purgeEarlierRun(run, on: operation.request.board) }
        search.examined = changed + search.skipped
        operation.advance(search, changed: changed, at: now)
        bulk.inArchive[operation.id] = step.positions.upperBound < operation.id ? step.positions.upperBound : nil
        endStep(of: operation, from: first, in: &events)
    }

    private mutating func purgeEarlierRun(_ run: FinishedJob, on board: String) {
        guard run.job.board == board, run.consumed <= lastPosition else { return }
        // Never a run that is still on the board.
        if job(run.job.id, on: board)?.position ?? .max > run.consumed { list(run.job, before: run.consumed + 1) }
    }
}
