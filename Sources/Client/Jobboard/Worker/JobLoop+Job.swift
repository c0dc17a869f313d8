import BoardRules
import Logging

extension JobLoop {
    /// The result of one of a job's tasks: the handler, a timer, the task that reports the outcome, or the one that waits for the
    /// end of the claim.
    private enum Part: Sendable {
        case answered(JobboardWorker.Verdict)
        case threw(any Error)
        /// The handler has not returned, although this timeout has cancelled it.
        case overdue(Duration)
        /// Whether the outcome has been reported.
        case decided(Bool)
        /// The claim has ended, mostly with its session.
        case lost(HeldSession.End)
        /// A task that only waits was cancelled.
        case released
    }

    /// How long a handler has to return after its timeout has cancelled it.
    private static let grace = Duration.seconds(5)

    /// Runs the handler and carries out its verdict, as long as the session lives that owns the claim. If the cluster can't carry
    /// out the verdict at present, it is sent again for as long as the claim lasts.
    /// - Returns: why the handler could not begin, or nil if it did.
    func handle(_ job: Job, _ session: HeldSession) async -> JobboardWorker.CannotRun? {
        let claim = JobboardWorker.Context(job, loop: self)
        return await withTaskGroup(of: Part.self) { group in
            group.addTask { await runHandler(claim) }
            group.addTask { await session.end(of: claim.fence).map { .lost($0) } ?? .released }
            if let timeout = options.timeout {
                group.addTask { await wait(timeout + Self.grace, then: .overdue(timeout)) }
            }
            var trouble: JobboardWorker.CannotRun?
            var lost: HeldSession.End?
            var isDeciding = false
            while let part = await group.next() {
                // Once the claim is lost or the job has failed without the handler, its verdict is ignored.
                let isOpen = lost == nil && !isDeciding
                switch part {
                case .answered(let verdict) where isOpen:
                    isDeciding = true
                    group.addTask { .decided(await carryOut(.verdict(verdict), job)) }
                case .threw(let error) where isOpen:
                    isDeciding = true
                    trouble = error as? JobboardWorker.CannotRun
                    let report = Self.report(of: error)
                    group.addTask { .decided(await carryOut(report, job)) }
                case .overdue(let timeout) where isOpen:
                    isDeciding = true
                    claim.logger.error("the handler still runs after its timeout; it keeps its slot until it returns")
                    group.addTask { .decided(await carryOut(.verdict(Self.verdict(exceeding: timeout)), job)) }
                case .decided(let isDone):
                    group.cancelAll()
                    // If the answer to an earlier copy of the verdict was lost, the claim has ended for that reason.
                    if !isDone, let end = lost { await logLoss(of: job, end) }
                // The verdict carries the fence of the claim, so it is safe to send late: the cluster refuses it if the claim is
                // lost.
                case .lost(let end) where isDeciding && !end.isCertain: break
                case .lost(let end):
                    lost = end
                    group.cancelAll()
                    if !isDeciding { await logLoss(of: job, end) }
                case .answered, .threw, .overdue, .released: break
                }
            }
            return trouble
        }
    }

    /// Runs the handler, cancels it at its timeout, and waits until it has returned.
    private func runHandler(_ claim: JobboardWorker.Context) async -> Part {
        guard let timeout = options.timeout else { return await callHandler(claim) }
        return await withTaskGroup(of: Part.self, returning: Part.self) { group in
            group.addTask { await callHandler(claim) }
            group.addTask { await wait(timeout, then: .answered(Self.verdict(exceeding: timeout))) }
            while let part = await group.next() {
                if case .released = part { continue }
                group.cancelAll()
                return part
            }
            return Part.released
        }
    }

    private func callHandler(_ claim: JobboardWorker.Context) async -> Part {
        do { return .answered(try await handler(claim)) } catch { return .threw(error) }
    }

    private func wait(_ length: Duration, then part: Part) async -> Part {
        do { try await clock.sleep(for: .nanoseconds(length.clampedNanoseconds)) } catch { return .released }
        return part
    }

    private static func verdict(exceeding timeout: Duration) -> JobboardWorker.Verdict {
        .abandon(failure: "ran longer than the handler's timeout of \(timeout)")
    }

    private static func report(of error: any Error) -> Report {
        if let reject = error as? JobboardWorker.Reject { return .trash(reject.reason) }
        // A handler that could not begin has not failed, nor has one that was cancelled, whatever it throws: libraries report a
        // cancellation with errors of their own.
        if error is JobboardWorker.CannotRun || Task.isCancelled { return .verdict(.abandon()) }
        return .verdict(.abandon(failure: "\(error)"))
    }

    /// A heartbeat tells only that a claim has ended. The job may tell why, so it is read if the line will be logged.
    private func logLoss(of job: Job, _ end: HeldSession.End) async {
        guard logger.logLevel <= .warning else { return }
        var message: Logger.Message = "claim lost"
        var reason = end.reason
        if end.isUnexplained, let client = board as? JobboardClient,
            let now = try? await client.job(job.id, board: job.board, timeout: .seconds(1))
        {
            let failure: String = now.lastFailure ?? "no reason was given"
            if now.state == .trashed, failure == "cancelled" {
                message = "job cancelled"
                reason = "a client cancelled the job while it ran"
            } else if job.maxRun != nil, now.failures > job.failures {
                message = "job timed out"
                reason = failure
            } else if now.state == .trashed {
                reason = "the job was trashed: \(failure)"
            } else if now.state == .complete {
                reason = "the job was consumed"
            }
        }
        let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.reason": "\(reason)"]
        logger.warning(message, metadata: details)
    }
}
