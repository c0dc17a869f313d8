import DequeModule

/// The rules for finished jobs on the nodes' disks. No rule reads those; it only says which of them may be served.
extension BoardMachine {
    /// Whether the nodes store finished jobs.
    package var storesFinished: Bool { format.has(.storedResults) }
    /// Whether the nodes replicate them, and their old events.
    package var hasArchive: Bool { format.has(.archive) }
    /// Whether a job that is not in memory may be on a disk.
    package var hasForgottenJobs: Bool {
        storesFinished
            && boards.totals.complete > slots.count - boards.totals.unclaimed - boards.totals.claimed - boards.totals.trashed
    }
    /// No node has stored a job that was consumed up to this position.
    package var finishedStoredAfter: UInt64 { deletions.storedAfter }

    /// `work`: the job's extras before it lost its checkpoint, its steps and its hook.
    mutating func keepOnDisk(_ job: Job, details: (bytes: [UInt8], referenced: UInt32), work: JobExtras?, _ slot: Slot) {
        guard storesFinished, boards[slots[slot].board].policy?.settings.keepsNoCompleteJobs != true else { return }
        let end = finished?.count ?? 0
        finished?.append(FinishedJob(job, consumed: slots[slot].lastEvent))
        finished?[end].job.details = details.bytes
        finished?[end].job.referencedBytes = details.referenced
        if let checkpoint = work?.values.checkpoint { finished?[end].job.setCheckpoint(checkpoint) }
        if let hook = work?.values.workflow?.values.hook, format.has(.stepsForHooks) {
            finished?[end].job.changeWorkflow { $0.hook = hook }
        }
        if let steps = work?.values.workflow?.values.steps, !steps.isEmpty {
            finished?[end].job.changeWorkflow { $0.steps = steps }
        }
    }

    /// Why a job from a node's disk must not be served at this time; nil if it may.
    package func deletion(of job: Job, at time: JobTimestamp) -> JobboardError? {
        if let error = orderedDeletion(of: job, at: time) { return error }
        guard isWithheld(job) else { return nil }
        let why = "it may have been purged in a part of the archive that all nodes have lost"
        return JobboardError(.notFound, "job \(job.id) on board \(job.board) is withheld: \(why)", reason: .forgotten)
    }

    /// Neither the ledger nor the archive can tell whether a stored job was purged.
    func isWithheld(_ job: Job) -> Bool {
        guard !purges.unlisted.isEmpty, let lost = archive[.finished]?.lost else { return false }
        return job.position < purges.doubt(on: job.board, after: lost)
            && self.job(job.id, on: job.board)?.position != job.position
    }

    /// The same as `deletion`, but only for what a purge or a setting has deleted.
    func orderedDeletion(of job: Job, at time: JobTimestamp) -> JobboardError? {
        func gone(_ why: String) -> JobboardError {
            JobboardError(.notFound, "job \(job.id) on board \(job.board) is forgotten: \(why)", reason: .forgotten)
        }
        let settings = currentSettings(of: job.board)
        let finishedOn = job.lastModified.milliseconds
        if isPurged(job) { return Self.noJob(job.id, on: job.board) }
        if settings.keepsNoCompleteJobs { return gone("the board's keep_complete or keep_complete_bytes is 0") }
        if let age = settings.completeMilliseconds, max(now, time).milliseconds - finishedOn >= Int64(clamping: age) {
            return gone("it is older than the board's keep_complete_for")
        }
        guard finishedOn <= deletions.floor(of: job.board) else { return nil }
        return gone("a purge, or an earlier keep_complete or keep_complete_for, has deleted the board's jobs of that time")
    }

    func isPurged(_ job: Job) -> Bool {
        purges.hides(job) || tombstone(on: job.board, where: { $0.job == job.id && $0.position >= job.position }) != nil
    }

    /// What floors, tombstones and the ledger hide, for the nodes to erase. `withSettings`: also what the boards' settings hide
    /// now, which takes a look at every board, and what is withheld because of an acknowledged loss.
    package func hiddenJobs(withSettings: Bool) -> HiddenJobs {
        var deletions = deletions
        for board in withSettings ? boards.indexes.unorderedIndexes : [] {
            if let time = lastForgottenTime(on: board) {
                deletions.raiseFloor(of: boards[board].name, to: time, maxBoards: .max)
            }
        }
        let lost = withSettings ? archive[.finished]?.acknowledged : nil
        return HiddenJobs(deletions: deletions, ledger: purges, lost: lost ?? RangeSet(), next: lastPosition + 1)
    }

    func tombstone(on board: String, where fits: (Tombstone) -> Bool) -> Tombstone? {
        deletions.boards[board]?.tombstones.last(where: fits)
    }

    // MARK: Deleting

    /// A job in memory is about to be purged. A trashed one leaves a trace only if it may be asked for as a parent, or to hide an
    /// earlier job with its id, which format 3 does only for a purge by id.
    mutating func bury(_ slot: Slot, byID: Bool) {
        let record = slots[slot]
        let isComplete = slots[slot].state == .complete
        if !isComplete { losePart(slot) }
        let isAskedFor = isComplete || record.extras?.values.part != nil || parentIndex.isNeeded(slots[slot])
        if isAskedFor || hasForgottenJobs { mark(job(in: slot), as: isComplete ? .purged : .purgedFromTrash) }
        guard isAskedFor || byID && hasForgottenJobs else { return }
        let stone = Tombstone(
            job: record.id, position: record.position, part: record.extras?.values.part,
            completedOn: isComplete ? record.lastModified.milliseconds : nil)
        bury(stone, on: boardName(of: slot))
    }

    /// Gives the archive the mark of a job whose PURGED event comes next.
    private mutating func mark(_ job: Job, as fate: FinishedJob.Fate) {
        list(job, before: lastPosition + 1)
        guard format.has(.archive), finished != nil else { return }
        var mark = FinishedJob(job, consumed: lastPosition + 1).outline(named: format.has(.erasedEvents) ? "" : job.name)
        mark.fate = fate
        mark.job.lastModified = now
        if let part = job.extras?.values.part { mark.job.changeRare { $0.extras = JobExtras.changing(nil) { $0.part = part } } }
        finished?.append(mark)
    }

    /// Notes in the ledger that the runs of a job's id before a position are purged.
    mutating func list(_ job: Job, before position: UInt64) {
        guard format.has(.purgeLedger) else { return }
        if format.has(.conversations) { conversations.delete(JobKey(board: job.board, id: job.id), before: position) }
        // Without a plan, no leader would ever shorten the list.
        guard archive[.finished]?.isKept == true else {
            purges.start = lastPosition + 2
            return
        }
        let purge = PurgeLedger.Purge(board: job.board, job: job.id, before: position, position: lastPosition + 1)
        purges.add(purge, limit: limits.listedPurges)
    }

    mutating func adopt(_ plan: ArchivePlan, for part: ArchivePart) {
        if part == .events, format.has(.erasedEvents), plan.erased > archive[part]?.erased ?? 0 {
            eventErasure = plan.erased
            bulk.eraseTexts(before: plan.erased)
            batches.eraseNames()
            eraseDeletedConversations()
        }
        archive[part] = plan
        if part == .finished, plan.erased > 0 { purges.forget(before: plan.erased) }
    }

    /// In format 4 the mark hides the job, and a tombstone only refuses commands that were in flight. So it may be dropped.
    private mutating func bury(_ stone: Tombstone, on board: String) {
        guard stone.completedOn ?? .max > deletions.floor(of: board) else { return }
        var stone = stone
        if format.has(.archive), stone.completedOn != nil { stone.completedOn = 0 }
        deletions.raiseFloor(of: board, to: 0, maxBoards: limits.boards)
        deletions.insert(stone, on: board)
        guard deletions.count(on: board) > limits.tombstones || deletions.count > 4 * limits.tombstones else { return }
        // Another board may have only tombstones of format 3, which would leave a floor.
        if let loser = format.has(.archive) ? board : deletions.boardWithLargestShare { deletions.dropTombstone(on: loser) }
    }

    /// Deletes from the disks all jobs of a board that were consumed up to a time.
    mutating func deleteFinished(on board: String, through time: Int64) {
        guard storesFinished, time > deletions.floor(of: board) else { return }
        deletions.raiseFloor(of: board, to: time, maxBoards: limits.boards)
    }

    /// To be called before a board's settings change, so that what the old ones have deleted does not come back.
    mutating func keepForgotten(on board: BoardIndex) {
        if let time = lastForgottenTime(on: board) { deleteFinished(on: boards[board].name, through: time) }
    }

    /// The board's settings hide the jobs that were consumed up to this time.
    private func lastForgottenTime(on board: BoardIndex) -> Int64? {
        guard let settings = boards[board].policy?.settings,
            let age = settings.keepsNoCompleteJobs ? 0 : settings.completeMilliseconds
        else { return nil }
        return now.milliseconds - Int64(clamping: age)
    }

    /// Throws `not_found` or `not_trashed`.
    func planPurge(of finished: FinishedJob, on board: String) throws(JobboardError) -> Plan {
        let job = finished.job
        // The id was posted again since the lookup, and a mark would hide that run too.
        if format.has(.archive), self.job(job.id, on: board) != nil { return .purge(try purgeable(job.id, on: board)) }
        let isPossible = job.position >= 1 && max(job.position, finished.consumed) <= lastPosition
        // A restore that sets log time back leaves the times in the archive as they are.
        let isPast = job.lastModified <= now || format.has(.archive)
        guard isPossible, isPast, job.board == board, self.job(job.id, on: board)?.position != job.position,
            orderedDeletion(of: job, at: now) == nil
        else { throw Self.noJob(job.id, on: board) }
        return .purgeFinished(finished)
    }

    mutating func purge(_ finished: FinishedJob, leavesTombstone: Bool = true, into events: inout [JobEvent]) -> Job {
        let job = finished.job
        mark(job, as: .purged)
        let stone = Tombstone(job: job.id, position: job.position, part: nil, completedOn: job.lastModified.milliseconds)
        if leavesTombstone { bury(stone, on: job.board) }
        lastPosition += 1
        events.append(
            JobEvent(
                position: lastPosition, kind: .purged, time: now, board: job.board, job: job.id, name: job.name,
                previous: finished.consumed > job.position ? finished.consumed : nil))
        return job
    }
}

extension Job {
    /// Only claims, reads of unfinished jobs and stored copies have these.
    package mutating func dropCheckpointAndSteps() {
        setCheckpoint(nil)
        if workflow != nil { self = withoutSteps }
    }

    /// A complete job as reads and lists give it, whether it comes from memory or from its stored copy.
    package mutating func dropWhatOnlyStoredCopiesHave() {
        dropCheckpointAndSteps()
        if state == .complete, onTrash != nil { changeWorkflow { $0.hook = nil } }
    }

    package mutating func setCheckpoint(_ new: [UInt8]?) {
        if new != checkpoint { changeRare { $0.extras = JobExtras.changing($0.extras) { $0.checkpoint = new } } }
    }
}

extension BoardSettings {
    var keepsNoCompleteJobs: Bool { completeJobs == 0 || completeBytes == 0 }
}
