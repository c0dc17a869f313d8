import BoardRules
import Jobboard

/// Looks for mistakes in the `--after-group` of a job that was just posted.
enum GroupWait {
    /// Bounds the search for a cycle, which can therefore miss one.
    private static let maxReads = 16
    private static let jobsPerGroup = 200

    private enum Awaited: Hashable {
        case group(String)
        case job(JobID)
    }

    static func warning(about job: Job, _ client: JobboardClient) async -> String? {
        if job.isAfterUnknownGroup {
            return "no job is known in group \(job.parentGroup ?? "") on board \(job.board), so this job does not wait for it"
        }
        // Nothing can wait for a new job but through its group.
        guard job.afterGroup != nil, let group = job.ownGroup, let other = try? await waiter(for: group, before: job, client)
        else { return nil }
        return "this job will wait forever: it depends on job \(other), which waits for group \(group); cancel one of them"
    }

    /// A job that waits for the group, and for which `job` waits, directly or not.
    private static func waiter(for group: String, before job: Job, _ client: JobboardClient) async throws -> JobID? {
        var queue = awaited(by: job)[...]
        var seen = Set<Awaited>()
        while seen.count < maxReads, let next = queue.popFirst() {
            guard seen.insert(next).inserted else { continue }
            for other in try await jobs(of: next, on: job.board, client) where other.state == .unclaimed {
                if other.afterGroup == group { return other.id }
                queue.append(contentsOf: awaited(by: other))
            }
        }
        return nil
    }

    private static func awaited(by job: Job) -> [Awaited] {
        let jobs: [Awaited] = job.after.map { Awaited.job($0) }
        guard let group = job.afterGroup else { return jobs }
        return [Awaited.group(group)] + jobs
    }

    private static func jobs(of awaited: Awaited, on board: String, _ client: JobboardClient) async throws -> [Job] {
        switch awaited {
        case .job(let id): return [try await client.job(id, board: board, timeout: .seconds(1))]
        case .group(let name):
            var filter = JobFilter()
            try filter.add(.group(name))
            let query = JobsQuery(board: board, filter: filter, limit: jobsPerGroup)
            return try await client.page(of: query, timeout: .seconds(1)).jobs.filter { !$0.isGroupInherited }
        }
    }
}
