/// What the leader knows of a job that has the id of a new one. The rules can't read the archive, so they go by this if that job
/// is no longer in memory. See `Docs/Design/Idempotency.md`.
package final class EarlierRun: Sendable, Equatable {
    package struct Completion: Sendable, Equatable {
        package var createdOn: JobTimestamp
        package var completedOn: JobTimestamp
        package var resultBytes: UInt32

        package init(createdOn: JobTimestamp, completedOn: JobTimestamp, resultBytes: UInt32) {
            self.createdOn = createdOn
            self.completedOn = completedOn
            self.resultBytes = resultBytes
        }
    }

    package let position: UInt64
    package let hasOtherContent: Bool
    /// Nil if the job was still in memory when the leader looked.
    package let completion: Completion?

    package init(position: UInt64, hasOtherContent: Bool, completion: Completion? = nil) {
        self.position = position
        self.hasOtherContent = hasOtherContent
        self.completion = completion
    }

    /// The archive has no hash of a job's post, so names and details are compared.
    package convenience init(of new: NewJob, stored job: Job) {
        let isSame = job.name.hasSameBytes(as: new.name) && (job.isPartial || job.details == new.details)
        let completion = Completion(
            createdOn: job.createdOn, completedOn: job.lastModified, resultBytes: UInt32(job.result?.count ?? 0))
        self.init(position: job.position, hasOtherContent: !isSame, completion: completion)
    }

    package static func == (left: EarlierRun, right: EarlierRun) -> Bool {
        left.position == right.position && left.hasOtherContent == right.hasOtherContent && left.completion == right.completion
    }
}

extension Command {
    /// Calls `body` with the jobs that each operation posts, and their board.
    @inline(__always)
    package func forEachPost(_ body: (_ board: String, [NewJob]) -> Void) {
        guard case .exchange(let operations) = self else { return withPost(body) }
        for offset in operations.indices { operations[offset].withPost(body) }
    }

    @inline(__always)
    private func withPost(_ body: (String, [NewJob]) -> Void) {
        switch self {
        case .post(let board, let jobs): body(board, jobs)
        case .consume(let claim, _, let jobs): if !jobs.isEmpty { body(claim.board, jobs) }
        case .workflow(.record(let want)): body(want.boardOfChildren, want.children)
        default: break
        }
    }

    /// The ids that users chose for its new jobs.
    package var chosenIDs: [JobID] {
        var ids: [JobID] = []
        forEachPost { _, jobs in
            for offset in jobs.indices where jobs[offset].hasChosenID { ids.append(jobs[offset].id) }
        }
        return ids
    }

    /// Only a leader may add those.
    package var hasEarlierRuns: Bool {
        var found = false
        forEachPost { _, jobs in
            for offset in jobs.indices where jobs[offset].earlierRun != nil { found = true }
        }
        if case .flow(_, .setSchedule(let schedule)) = self { return schedule.job.earlierRun != nil }
        return found
    }
}
