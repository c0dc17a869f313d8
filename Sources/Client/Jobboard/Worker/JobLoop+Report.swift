import BoardRules
import Logging

extension JobLoop {
    /// What the board is told about a job.
    enum Report: Sendable {
        case verdict(JobboardWorker.Verdict)
        /// The job must not run again, for this reason.
        case trash(String)
    }

    /// How long follow-ups wait for a quota. There is a limit, since this worker may be the only one that can make space.
    private static let quotaWait = Duration.seconds(300)

    /// Gives back a job without running its handler.
    func giveBack(_ job: Job) async {
        _ = await carryOut(.verdict(.abandon()), job)
    }

    /// Sends the report until the cluster answers or the task is cancelled, because the claim is lost or the worker is shut down.
    /// - Returns: true if it was carried out.
    func carryOut(_ report: Report, _ job: Job) async -> Bool {
        var report = report
        var pauses = Self.backoff(shortest: 200, longest: 2000)
        var fullSince: Duration?
        while true {
            do throws(JobboardError) {
                try await send(report, job)
                return true
            } catch {
                let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.error": "\(error)"]
                var mayPass = error.isRetriable || error.code == .paused
                if error.code == .quotaExceeded {
                    let since: Duration = fullSince ?? clock.now
                    fullSince = since
                    mayPass = clock.now - since < Self.quotaWait
                }
                guard mayPass, !Task.isCancelled else {
                    logger.warning("can't report the job's outcome", metadata: details)
                    guard !mayPass, let other = Self.replacement(of: report, refusedWith: error) else { return false }
                    report = other
                    continue
                }
                logger.warning("reporting the job's outcome failed, retrying", metadata: details)
                do { try await clock.sleep(for: .nanoseconds(pauses.next())) } catch { return false }
            }
        }
    }

    /// What to send instead of a report that is refused for good; nil if nothing else would be accepted.
    private static func replacement(of report: Report, refusedWith error: JobboardError) -> Report? {
        switch report {
        case .verdict(.consume(_, let followUps)):
            guard refusesContent(error, hasFollowUps: !followUps.isEmpty) else { return nil }
            // The work is done, and doing it again would end in the same refusal.
            return Report.trash("the handler finished, but its result or follow-ups were refused: \(error)")
        case .trash(let reason):
            guard error.code == .unsupported else { return nil }
            return Report.verdict(.abandon(failure: reason))
        case .verdict(.abandon): return nil
        }
    }

    /// `not_found` may be about a follow-up's dependency. If it is about the job, the next report is refused too.
    private static func refusesContent(_ error: JobboardError, hasFollowUps: Bool) -> Bool {
        switch error.code {
        case .invalidArgument, .tooLarge, .duplicate, .quotaExceeded, .unsupported: true
        case .notFound, .unclaimable: hasFollowUps
        default: false
        }
    }

    /// In a separate task, which a cancellation does not reach: a report that was sent should get its answer, and a shutdown that
    /// cancels handlers must still give their jobs back.
    private func send(_ report: Report, _ job: Job) async throws(JobboardError) {
        let sending = Task { () async -> Result<Void, JobboardError> in
            do throws(JobboardError) { return .success(try await perform(report, job)) } catch { return .failure(error) }
        }
        try await sending.value.get()
    }

    private func perform(_ report: Report, _ job: Job) async throws(JobboardError) {
        let fence: UInt64 = job.fence ?? 0
        switch report {
        case .verdict(.consume(let result, let followUps)):
            _ = try await board.consume(
                job.id, worker: worker, fence: fence, resultJSON: result, followUps: followUps, board: job.board, timeout: nil)
        case .verdict(.abandon(let given, let failure)):
            var delay: Duration? = given
            if delay == nil, failure != nil { delay = options.backoff?.delay(afterFailures: job.failures) }
            let text: String? = failure.map { Self.shortened($0) }
            _ = try await board.abandon(
                job.id, worker: worker, fence: fence, delay: delay, failure: text, board: job.board, timeout: nil)
        case .trash(let reason):
            guard let trashing = board as? any TrashingJobBoard else {
                throw JobboardError(.unsupported, "this board does not trash jobs")
            }
            _ = try await trashing.trash(
                job.id, worker: worker, fence: fence, reason: Self.shortened(reason), board: job.board, timeout: nil)
            logger.warning("job trashed", metadata: ["jobboard.job": "\(job.id)", "jobboard.reason": "\(reason)"])
        }
    }

    /// The board refuses a longer text, and the failure would not be counted.
    private static func shortened(_ text: String) -> String {
        let most = BoardLimits().failureBytes
        guard text.utf8.count > most else { return text }
        // The ellipsis takes three bytes, and so does the replacement of a character that is cut in two.
        return String(decoding: text.utf8.prefix(most - 6), as: UTF8.self) + "…"
    }
}
