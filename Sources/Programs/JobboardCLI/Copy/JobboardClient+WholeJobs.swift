import BoardRules
import Jobboard

extension JobboardClient {
    /// The listed jobs with their steps and signals, which only a read of a single job gives, and with their `partCount`. It
    /// leaves out those that are gone.
    func withSteps(_ listed: [Job]) async throws -> [Job] {
        var jobs: [Job?] = listed
        // A checkpoint may show steps.
        var rest = listed.indices.filter { listed[$0].omittedSteps > 0 || listed[$0].checkpoint != nil }[...]
        while !rest.isEmpty {
            let some = rest.prefix(64)
            try await withThrowingTaskGroup(of: (Int, Job?).self) { group in
                for offset in some where listed[offset].state != .complete {
                    group.addTask { [job = listed[offset]] in (offset, try await self.jobIfKnown(job.id, board: job.board)) }
                }
                for try await (offset, job) in group { jobs[offset] = job }
            }
            rest = rest.dropFirst(some.count)
        }
        var whole: [Job] = []
        for case let job? in jobs { whole.append(try await withPartCount(withResults(job))) }
        return whole
    }

    private func withPartCount(_ job: Job) async throws(JobboardError) -> Job {
        guard job.afterGroup != nil, var parents = job.extras?.values.parents, let first = parents.batch?.after,
            let total = try await parentsPageIfKnown(of: job, cursor: "", limit: 1)?.total
        else { return job }
        parents.batch?.through = first + UInt64(clamping: total - job.singleParents.count)
        var counted = job
        counted.changeRare { $0.extras = JobExtras.changing($0.extras) { $0.parents = parents } }
        return counted
    }

    /// Nil if any is forgotten.
    func parentsIfKnown(of job: Job) async throws(JobboardError) -> [Job]? {
        var parents: [Job] = []
        var next: String? = ""
        while let cursor = next {
            guard let page = try await parentsPageIfKnown(of: job, cursor: cursor, limit: 1000) else { return nil }
            parents += page.jobs
            next = page.cursor
        }
        return parents
    }

    private func parentsPageIfKnown(of job: Job, cursor: String, limit: Int) async throws(JobboardError) -> RelatedJobs? {
        do {
            return try await parentsPage(of: job.id, cursor: cursor, limit: limit, board: job.board)
        } catch {
            guard error.code == .notFound || error.code == .unsupported else { throw error }
            return nil
        }
    }

    func jobIfKnown(_ id: JobID, board: String) async throws(JobboardError) -> Job? {
        do {
            return try await job(id, board: board)
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }
}
