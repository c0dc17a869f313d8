import BoardRules
import BoardState
import Jobboard

/// The trash holds cancelled jobs beside failed ones, and only their last failure tells them apart.
enum CancelledJobs {
    /// Nil unless the answer to a post is a job that won't run.
    static func warning(about posted: PostedJob) -> String? {
        let job = posted.job
        guard job.state == .trashed else { return nil }
        guard posted.duplicate else { return "job \(job.id) won't run: a job that it waits for was cancelled or has failed" }
        return "nothing was posted: job \(job.id) has this uuid or key, and \(job.isCancelled ? "was cancelled" : "was trashed")"
    }
}

extension Job {
    var isCancelled: Bool { state == .trashed && lastFailure == BoardMachine.cancelled }
}
