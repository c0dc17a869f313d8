import BoardRules
import CommandSupport
import Jobboard

extension JobboardClient {
    /// Those of another cluster's jobs that this one has completed. A list leaves them out once they have left its memory.
    func archivedRuns(of originals: [Job]) async throws -> [Job] {
        try await Self.lookUp(originals) { try await self.archivedRun(of: $0) }
    }

    /// A copy is often made after a disaster, so it still searches the parts of the archive that are in reach.
    static func lookUp(_ originals: [Job], by find: @escaping @Sendable (Job) async throws -> Job?) async throws -> [Job] {
        var found: [Job] = []
        var rest: ArraySlice<Job> = originals[...]
        var isInReach: Bool = true
        while !rest.isEmpty {
            // A lookup that is out of reach only waits, for about a second.
            let some: ArraySlice<Job> = rest.prefix(isInReach ? 64 : 512)
            try await withThrowingTaskGroup(of: Job?.self) { group in
                for original in some { group.addTask { try await find(original) } }
                while let result = await group.nextResult() {
                    do {
                        if let job = try result.get() { found.append(job) }
                    } catch let error as JobboardError where error.reason == .archive {
                        if isInReach {
                            Console.note("a part of the archive is out of reach; jobs that ended there can't be recognised")
                        }
                        isInReach = false
                    }
                }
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
