import BoardRules
import Logging

extension JobLoop {
    /// The result of one of a job's tasks: the handler, the task that carries out its verdict, or the one that waits for the end
    /// of the session.
    private enum Part: Sendable {
        case answered(JobboardWorker.Verdict)
        case threw(any Error)
        /// Whether the verdict has been carried out.
        case decided(Bool)
        /// The claim has ended, mostly with its session.
        case lost(HeldSession.End)
        /// The job was done with before that.
        case released
    }

    /// Runs the handler and carries out its verdict, as long as the session lives that owns the claim. If the cluster can't carry
    /// out the verdict at present, it is sent again for as long as the claim lasts.
    /// - Returns: why the handler could not begin, or nil if it did.
    func handle(_ job: Job, _ session: HeldSession) async -> JobboardWorker.CannotRun? {
        let claim = JobboardWorker.Context(job, worker: worker, board: board, logger: logger)
        return await withTaskGroup(of: Part.self) { group in
            group.addTask {
                do { return .answered(try await handler(claim)) } catch { return .threw(error) }
            }
            group.addTask { await session.end(of: claim.fence).map { .lost($0) } ?? .released }
            var trouble: JobboardWorker.CannotRun?
            var lost: String?
            var isDeciding = false
            while let part = await group.next() {
                switch part {
                // Once the claim is lost, the verdict is ignored.
                case .answered(let verdict) where lost == nil:
                    isDeciding = true
                    group.addTask { .decided(await carryOut(verdict, claim)) }
                case .threw(let error) where lost == nil:
                    isDeciding = true
                    trouble = error as? JobboardWorker.CannotRun
                    // A handler that could not begin has not failed, nor has one that was cancelled, whatever it throws:
                    // libraries report a cancellation with errors of their own.
                    let isFailure = trouble == nil && !Task.isCancelled
                    group.addTask { .decided(await carryOut(.abandon(failure: isFailure ? "\(error)" : nil), claim)) }
                case .answered, .threw: reportLost(claim, lost)
                case .decided(let isDone):
                    group.cancelAll()
                    // If the answer to an earlier copy of the verdict was lost, the claim has ended for that reason.
                    if !isDone { reportLost(claim, lost) }
                // The verdict carries the fence of the claim, so it is safe to send late: the cluster refuses it if the claim is
                // lost.
                case .lost(let end) where isDeciding && !end.isCertain: break
                case .lost(let end):
                    lost = end.reason
                    group.cancelAll()
                case .released: break
                }
            }
            return trouble
        }
    }

    private func reportLost(_ claim: JobboardWorker.Context, _ reason: String?) {
        guard let reason else { return }
        logger.warning("claim lost", metadata: ["jobboard.job": "\(claim.job.id)", "jobboard.reason": "\(reason)"])
    }

    /// Gives back a job without running its handler.
    func giveBack(_ job: Job) async {
        let claim = JobboardWorker.Context(job, worker: worker, board: board, logger: logger)
        _ = await carryOut(.abandon(), claim)
    }

    /// Sends the verdict until the cluster answers or the task is cancelled, because the claim is lost or the worker is shut
    /// down.
    /// - Returns: true if the verdict was carried out.
    private func carryOut(_ verdict: JobboardWorker.Verdict, _ claim: JobboardWorker.Context) async -> Bool {
        var verdict = verdict
        var pauses = Self.backoff(shortest: 200, longest: 2000)
        while true {
            do {
                try await send(verdict, claim)
                return true
            } catch {
                let details: Logger.Metadata = ["jobboard.job": "\(claim.job.id)", "jobboard.error": "\(error)"]
                if case .consume(_, let followUps) = verdict, Self.refusesContent(error, hasFollowUps: !followUps.isEmpty) {
                    // If the board refuses the result or the follow-ups, give the job back as a failure. Otherwise it would run
                    // again forever.
                    logger.warning("can't report the job's outcome", metadata: details)
                    verdict = .abandon(failure: "\(error)")
                    continue
                }
                guard error.isRetriable, !Task.isCancelled else {
                    logger.warning("can't report the job's outcome", metadata: details)
                    return false
                }
                logger.warning("reporting the job's outcome failed, retrying", metadata: details)
                do { try await clock.sleep(for: .nanoseconds(pauses.next())) } catch { return false }
            }
        }
    }

    /// `not_found` may be about a follow-up's dependency. If it is about the job, the abandon is refused too.
    private static func refusesContent(_ error: JobboardError, hasFollowUps: Bool) -> Bool {
        switch error.code {
        case .invalidArgument, .tooLarge, .duplicate, .quotaExceeded, .unsupported: true
        case .notFound: hasFollowUps
        default: false
        }
    }

    /// In a separate task, which a cancellation does not reach: a verdict that was sent should get its answer, and a shutdown
    /// that cancels handlers must still give their jobs back.
    private func send(_ verdict: JobboardWorker.Verdict, _ claim: JobboardWorker.Context) async throws(JobboardError) {
        let sending = Task { () async -> Result<Void, JobboardError> in
            do throws(JobboardError) { return .success(try await perform(verdict, claim)) } catch { return .failure(error) }
        }
        try await sending.value.get()
    }

    private func perform(_ verdict: JobboardWorker.Verdict, _ claim: JobboardWorker.Context) async throws(JobboardError) {
        switch verdict {
        case .consume(let result, let followUps):
            _ = try await board.consume(
                claim.job.id, worker: worker, fence: claim.fence, resultJSON: result, followUps: followUps,
                board: claim.job.board, timeout: nil)
        case .abandon(let delay, let failure):
            _ = try await board.abandon(
                claim.job.id, worker: worker, fence: claim.fence, delay: delay, failure: failure,
                board: claim.job.board, timeout: nil)
        }
    }
}
