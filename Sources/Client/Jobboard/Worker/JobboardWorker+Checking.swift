public import BoardRules

extension JobboardWorker {
    /// A job that this worker would hold or break, since its code doesn't fit the job's steps.
    public struct Misfit: Sendable, Equatable {
        /// The job's id.
        public let id: JobID
        /// The job's name.
        public let name: String
        /// What differs.
        public let reason: String
    }

    /// Replays the unfinished jobs of the worker's boards against its handlers, as a check before a deployment.
    ///
    /// It needs only a `read` token. No step's closure runs, and the library's writes are refused, but **the code between steps
    /// does run**. Middleware doesn't.
    /// - Throws: `JobboardError` if the jobs can't be read; `CancellationError`.
    public func check() async throws -> [Misfit] {
        let loops = try makeLoops(isChecking: true)
        let readable = loops[0].board
        var misfits: [Misfit] = []
        for name in [configuration.board ?? board.name] + configuration.otherBoards {
            for try await listed in readable.unfinishedJobs(on: name) {
                guard let loop = loops.first(where: { $0.handles(listed) }), listed.workflow != nil || listed.checkpoint != nil
                else { continue }
                do {
                    misfits += try await Self.check(try await readable.job(listed.id, board: name), in: loop)
                } catch let error as JobboardError where error.code == .notFound && error.reason != .forgotten {
                    // It has been purged since.
                }
            }
        }
        return misfits
    }

    /// The same for the jobs that `jobboard list --with-steps -o jsonl` has printed, so that a test can keep them as fixtures.
    /// - Throws: `invalid_argument` if the text is no such list, or lacks the steps.
    public func check(listing json: [UInt8]) async throws -> [Misfit] {
        let loops = try makeLoops(isChecking: true)
        var misfits: [Misfit] = []
        for job in try JobListing.jobs(in: json) {
            if let loop = loops.first(where: { $0.handles(job) }) { misfits += try await Self.check(job, in: loop) }
        }
        return misfits
    }

    private static func check(_ job: Job, in loop: JobLoop) async throws -> [Misfit] {
        guard job.state == .unclaimed || job.state == .claimed, let reason = try await loop.check(job) else { return [] }
        return [Misfit(id: job.id, name: job.name, reason: reason)]
    }
}
