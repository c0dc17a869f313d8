import BoardRules
import Logging

/// When a job runs again, and that it doesn't.
extension JobLoop {
    /// The delay after a failure; nil for the board's backoff.
    func delay(by backoff: JobboardWorker.Backoff?, afterFailures earlier: Int, cause: (any Error)?) -> Duration? {
        guard let rule = backoff?.rule else { return backoff?.delay(afterFailures: earlier) }
        let problem: String
        do {
            let delay = try rule.delay(earlier + 1, cause)
            if JobboardWorker.Backoff.isDelay(delay) { return delay }
            problem = "it returned \(delay)"
        } catch {
            problem = "\(error)"
        }
        logger.error("the backoff's closure failed, so the board's backoff applies", metadata: ["jobboard.error": "\(problem)"])
        return nil
    }

    /// Returns once the cluster has confirmed that this claim is the job's last.
    /// - Throws: `Suspend`, which gives the job back unstarted; `CancellationError`.
    func makeLastClaim(of job: Job) async throws {
        try Task.checkCancellation()
        let command = WorkflowCommand.atMostOnce(credential(of: job))
        guard let refusal = try await persist({ await attempt(command) }) else {
            // The claim may have been lost while the answer was on its way.
            return try Task.checkCancellation()
        }
        let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.error": "\(refusal)"]
        logger.warning("the job was not started, since its claim can't be made its last", metadata: details)
        throw JobboardWorker.Suspend(delay: .seconds(5))
    }

    /// What a handler that runs at most once reports in place of this.
    func lastReport(_ report: Report, cause: (any Error)?) -> Report {
        if let retry = cause as? JobboardWorker.Retry { return .verdict(.abandon(failure: "\(retry)")) }
        if let trouble = cause as? JobboardWorker.CannotRun { return .trash("not started: \(trouble)") }
        switch report {
        case .suspend, .continueWith:
            let option = configuration.runsScripts ? "--at-most-once" : "atMostOnce"
            return .trash("a job with \(option) can't wait, retry a step or continue; call it as a child of a job that does")
        case .held(let reason): return .trash(reason)
        case .verdict, .unstarted, .trash, .postpone, .awaitQuota: return report
        }
    }
}

extension JobboardWorker.Context {
    package var runsAtMostOnce: Bool { steps.loop.options.atMostOnce }

    /// For a handler that runs scripts, just before it starts one. For other handlers the worker does this.
    package func makeLastClaim() async throws { try await steps.loop.makeLastClaim(of: job) }
}
