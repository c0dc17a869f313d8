/// Posts of an id whose job has left memory. See `Docs/Design/Idempotency.md`.
extension BoardMachine {
    /// What a post must say of the job in memory that has its id, in case that leaves before the post is applied.
    package func runInMemory(of job: NewJob, on name: String) -> EarlierRun? {
        guard let slot = boards.indexes[name].flatMap({ slots.find(job.id, on: $0) }) else { return nil }
        return EarlierRun(position: slots[slot].position, hasOtherContent: slots[slot].content != job.content(on: name))
    }

    /// The job that the leader has found for a new one that is not in memory; nil if there is none, or it was purged since.
    func earlierJob(for new: NewJob, on board: String) -> Job? {
        guard let run = new.earlierRun, format.has(.earlierRuns), hasForgottenJobs, run.position >= 1,
            run.position <= lastPosition
        else { return nil }
        var job = Job(goneWith: new.id, board: board, position: run.position, state: .complete)
        if let completion = run.completion {
            job = Job(
                id: new.id, board: board, name: new.name, details: [], priority: new.priority, createdOn: completion.createdOn,
                position: run.position, state: .complete, lastModified: completion.completedOn)
            job.isPartial = true
            // So the node takes the result from the archive for its answer.
            if completion.resultBytes > 0 { job.changeRare { $0.movedResultBytes = completion.resultBytes } }
        }
        return isPurged(job) ? nil : job
    }

    /// The job that a post has met, and that is no longer in memory.
    func goneJob(for new: NewJob, on board: String) -> Job {
        earlierJob(for: new, on: board) ?? goneHolder(of: new.key, on: board)
    }
}
