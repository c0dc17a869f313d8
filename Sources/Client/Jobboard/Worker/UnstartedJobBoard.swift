package import BoardRules

/// A board to which a worker can give back a job without its claim being counted. On other boards it is abandoned.
package protocol UnstartedJobBoard: JobBoard {
    @discardableResult
    func abandonUnstarted(
        _ id: JobID, worker: String, fence: UInt64?, delay: Duration?, board: String?, timeout: Duration?
    ) async throws(JobboardError) -> Job
}

extension JobboardClient: UnstartedJobBoard {}
