/// A complete job can leave its result to the archive, and stay in memory without it. So a repeated post is still recognised.
extension BoardMachine {
    /// The length of all results that have moved.
    package var movedResultBytes: Int { slots.movedResultBytes }

    /// Skips the jobs that have gone, or have got a dependant, since the leader chose them.
    mutating func moveResults(of jobs: [JobLink]) {
        for job in jobs {
            guard let slot = slot(of: job), case let bytes = movableBytes(of: slot), bytes > 0 else { continue }
            changeRare(of: slot) { values in
                values.result = nil
                values.movedResultBytes = UInt32(bytes)
            }
            slots.movedResultBytes += bytes
        }
    }

    /// The length of the job's result; 0 if it must stay, since another job needs it or the archive would not serve it.
    func movableBytes(of slot: Slot) -> Int {
        guard let bytes = slots[slot].rare?.values.result?.count, isArchived(slot, through: lastPosition),
            !slots[slot].has(.isPinned), !isNeeded(slot),
            slots[slot].lastModified.milliseconds > deletions.floor(of: boardName(of: slot))
        else { return 0 }
        return bytes
    }

    /// Whether a result of this unfinished job would have to stay in memory for another job.
    package func isResultAwaited(of id: JobID, on board: String) -> Bool {
        guard let index = boards.indexes[board], let slot = slots.find(id, on: index) else { return false }
        return isNeeded(slot) || calls.pendingCount(of: slots[slot]) > 0
    }
}
