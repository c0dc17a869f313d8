import BoardRules
import CommandSupport
import Jobboard

extension JobboardClient {
    /// Those of another cluster's jobs that this one has completed. A list leaves them out once they have left its memory.
    ///
    /// A copy is often made after a disaster, so it goes on without the archive if that is out of reach.
    func archivedRuns(of originals: [Job]) async throws -> [Job] {
        var (found, rest): ([Job], ArraySlice<Job>) = ([], originals[...])
        while !rest.isEmpty {
            let some: ArraySlice<Job> = rest.prefix(64)
            do {
                try await withThrowingTaskGroup(of: Job?.self) { group in
                    for original in some { group.addTask { try await self.archivedRun(of: original) } }
                    for try await case let job? in group { found.append(job) }
                }
            } catch let error as JobboardError where error.reason == .archive {
                Console.note("a part of the archive is out of reach, so jobs that are complete there are copied, and run again")
                break
            }
            rest = rest.dropFirst(some.count)
        }
        return found
    }

    /// Whether a worker has completed this job here, as far as can be told.
    func hasCompleted(_ id: JobID, board: String) async throws(JobboardError) -> Bool {
        do {
            return try await jobIfKnown(id, board: board).map { $0.state == .complete && $0.owner != StepWriter.worker } ?? false
        } catch {
            guard error.reason == .archive else { throw error }
            return false
        }
    }

    /// A job with the same id that ended before the original was posted is an earlier run, which says nothing about this one.
    private func archivedRun(of original: Job) async throws -> Job? {
        guard var job = try await jobIfKnown(original.id, board: original.board), job.lastModified >= original.createdOn else {
            return nil
        }
        job.details = []
        job.changeRare { $0.result = nil }
        return job
    }
}
