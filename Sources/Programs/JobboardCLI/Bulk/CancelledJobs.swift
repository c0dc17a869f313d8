import BoardRules
import BoardState
import CommandSupport
import Jobboard

/// The trash holds cancelled jobs beside failed ones, and only their last failure tells them apart.
enum CancelledJobs {
    /// Nil if the operation restores none of them.
    static func warning(before request: BulkRequest, _ client: JobboardClient) async throws(JobboardError) -> String? {
        guard request.action == .restore || request.action == .retry, request.states.contains(.trashed) else { return nil }
        let terms: [JobFilter.Term] = [.state([.trashed]), .failure(containing: BoardMachine.cancelled)]
        var narrowed = BulkRequest(board: request.board, filter: JobFilter(request.filter.terms + terms), action: .restore)
        narrowed.reset = request.reset
        guard narrowed.filter.terms.count <= BoardLimits().filterTerms else { return nil }
        let found: BulkPreview
        do {
            found = try await client.previewBulk(narrowed)
        } catch {
            // The operation would only wait out a second timeout. Other errors are for it to report, if it has them too.
            if error.code == .unavailable { throw error }
            return nil
        }
        // The filter also matches failures that merely contain the word.
        let unseen = found.changeable - found.sample.count
        let cancelled = found.sample.filter(\.isCancelled)
        guard cancelled.count + unseen > 0 else { return nil }
        let bound = unseen > 0 || request.limit != nil ? "up to " : ""
        let example = cancelled.first.map { ", such as \($0.id)" } ?? ""
        return "this restores \(bound)\(PostingTally.count(cancelled.count + unseen, "cancelled job"))\(example)"
    }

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
