import BoardRules
import Logging

extension JobLoop {
    /// The result of one of a job's tasks: the handler, a timer, the task that reports the outcome, or the one that waits for the
    /// end of the claim.
    private enum Part: Sendable {
        case answered(JobboardWorker.Verdict)
        case threw(any Error)
        /// The job is to wait, or to start again.
        case suspended(Report)
        /// The handler has not returned, although this timeout has cancelled it.
        case overdue(Duration)
        /// Whether the outcome has been reported.
        case decided(Delivery)
        /// The claim has ended, mostly with its session. The job as it is now may tell why.
        case lost(WorkerSession.End, Job?)
        /// The handler has consumed its job itself.
        case consumed(Job)
        /// A task that only waits was cancelled.
        case released
    }

    /// How long a handler has to return after its timeout has cancelled it.
    private static let grace = Duration.seconds(5)

    /// Runs the handler and carries out its verdict, as long as the session lives that owns the claim. If the cluster can't carry
    /// out the verdict at present, it is sent again for as long as the claim lasts.
    func handle(_ job: Job, _ session: WorkerSession) async -> Step {
        let claim = JobboardWorker.Context(job, loop: self)
        var hasEndedClaim = false
        var result: [UInt8]?
        let step = await withTaskGroup(of: Part.self, returning: Step.self) { group in
            group.addTask { await runHandler(claim) }
            group.addTask { await awaitEnd(ofClaimOn: job, session) }
            if let timeout = options.timeout {
                group.addTask { await awaitGrace(after: timeout, claim) }
            }
            group.addTask {
                for await _ in claim.steps.stuck.stream { return .suspended(.unstarted(delay: nil)) }
                return .released
            }
            var trouble: JobboardWorker.CannotRun?
            var lost: (end: WorkerSession.End, job: Job?)?
            var blocked: SavedOutcome?
            var isConsumed = false
            var isDeciding = false
            while let part = await group.next() {
                // Once the claim is lost or the job has failed without the handler, its verdict is ignored.
                let isOpen = lost == nil && !isDeciding
                if case .answered(.consume(let json, _)) = part { result = json ?? [] }
                switch part {
                // No other worker can get the job, so the handler may finish.
                case .consumed(let complete):
                    isConsumed = true
                    hasEndedClaim = true
                    if !isDeciding { warn(ofLostSignals: complete.lostSignals, job) }
                case .answered where isConsumed && !isDeciding, .suspended where isConsumed && !isDeciding: group.cancelAll()
                case .threw(let error) where isConsumed && !isDeciding:
                    claim.logger.warning("the handler failed after consuming its job", metadata: ["jobboard.error": "\(error)"])
                    group.cancelAll()
                case .overdue where isConsumed: break
                case .answered(let verdict) where isOpen:
                    isDeciding = true
                    group.addTask { .decided(await carryOut(.verdict(verdict), claim.steps.jobWithProgress, claim.steps)) }
                case .threw(let error) where isOpen:
                    isDeciding = true
                    trouble = error as? JobboardWorker.CannotRun
                    let report = Self.report(of: error)
                    group.addTask { .decided(await carryOut(report, claim.steps.jobWithProgress, claim.steps, cause: error)) }
                case .suspended(let report) where isOpen:
                    isDeciding = true
                    group.addTask { .decided(await carryOut(report, job, claim.steps)) }
                case .overdue(let timeout) where isOpen:
                    isDeciding = true
                    claim.logger.error("the handler still runs after its timeout; it keeps its slot until it returns")
                    let report = Report.verdict(Self.verdict(exceeding: timeout))
                    group.addTask { .decided(await carryOut(report, claim.steps.jobWithProgress, claim.steps)) }
                case .decided(let delivery):
                    group.cancelAll()
                    if case .blocked(let outcome) = delivery { blocked = outcome }
                    if case .done = delivery { hasEndedClaim = true }
                    // If the answer to an earlier copy of the verdict was lost, the claim has ended for that reason.
                    if case .failed = delivery, let lost { logLoss(of: job, lost.end, now: lost.job) }
                // The verdict carries the fence of the claim, so it is safe to send late: the cluster refuses it if the claim is
                // lost.
                case .lost(let end, _) where isDeciding && !end.isCertain: break
                case .lost(let end, let now):
                    lost = (end, now)
                    group.cancelAll()
                    if !isDeciding { logLoss(of: job, end, now: now) }
                case .answered, .threw, .suspended, .overdue, .released: break
                }
            }
            return blocked.map { .blocked($0, job, session) } ?? .handled(trouble)
        }
        claim.steps.closeOutput()
        if case .handled = step, !hasEndedClaim { await claim.steps.reportEnd(result: result) }
        return step
    }

    /// Sends the report of a blocked job until it is accepted, or the claim ends.
    func keepSending(_ report: Report, of job: Job, _ session: WorkerSession) async {
        await withTaskGroup(of: Bool.self) { group in
            group.addTask {
                _ = await carryOut(report, job)
                return true
            }
            group.addTask { await session.end(of: job.fence ?? 0)?.isCertain ?? true }
            for await isOver in group where isOver { group.cancelAll() }
        }
        // It is refused unless the job was trashed meanwhile. Such a run is rare, and may have had steps.
        _ = await windUp(job, with: [], hasEnded: true)
    }

    /// For a job whose claim has ended before its handler began.
    func drop(_ job: Job, _ end: WorkerSession.End) async {
        logLoss(of: job, end, now: end.isUnexplained ? await board.current(job) : nil)
        await StepStore(job, loop: self).reportEnd()
    }

    /// A heartbeat tells only that a claim has ended, so the job is read to find out why.
    private func awaitEnd(ofClaimOn job: Job, _ session: WorkerSession) async -> Part {
        guard let end = await session.end(of: job.fence ?? 0) else { return .released }
        guard end.isUnexplained, let now = await board.current(job) else { return .lost(end, nil) }
        return now.state == .complete && now.fence == job.fence ? .consumed(now) : .lost(end, now)
    }

    private func awaitGrace(after timeout: Duration, _ claim: JobboardWorker.Context) async -> Part {
        guard await claim.steps.outlast(timeout) else { return .released }
        let part = await wait(Self.grace, then: .overdue(timeout))
        guard case .overdue = part else { return part }
        // Reading the callers may be slow, and must not extend the wait.
        return await withTaskGroup(of: Part?.self, returning: Part.self) { group in
            group.addTask { await delaysHook(claim) ? nil : part }
            group.addTask { await wait(.milliseconds(Replay.limits.windUpMilliseconds) - Self.grace, then: part) }
            defer { group.cancelAll() }
            for await case let first? in group { return first }
            return .released
        }
    }

    /// Whether a failure could now start an `onTrash` job beside the work that it undoes, also through a retry or a cancel.
    private func delaysHook(_ claim: JobboardWorker.Context) async -> Bool {
        let job = claim.steps.jobWithProgress
        if job.onTrash != nil, job.isInLastAttempt || claim.steps.withReplay({ $0.gate.working > 0 }) { return true }
        // A child is a step of its callers.
        var next = job.calledBy
        // The links can form a cycle if the id of a purged job is reused.
        var seen: [JobLink] = []
        while let link = next, !seen.contains(link) {
            seen.append(link)
            // One that can't be read may have such a job.
            let caller: Job? = try? await board.job(link.id, board: link.board)
            guard let caller, caller.onTrash == nil else { return true }
            next = caller.calledBy
        }
        return false
    }

    /// Runs the handler, cancels it at its timeout, and waits until it has returned.
    private func runHandler(_ claim: JobboardWorker.Context) async -> Part {
        if let saved = claim.steps.savedOutcome { return Self.replay(saved) }
        guard let timeout = options.timeout else { return await callHandler(claim) }
        return await withTaskGroup(of: Part.self, returning: Part.self) { group in
            group.addTask { await callHandler(claim) }
            group.addTask { await claim.steps.outlast(timeout) ? .answered(Self.verdict(exceeding: timeout)) : .released }
            while let part = await group.next() {
                if case .released = part { continue }
                group.cancelAll()
                return part
            }
            return Part.released
        }
    }

    private static func replay(_ saved: [UInt8]) -> Part {
        do {
            let outcome = try SavedOutcome(json: saved)
            return .answered(.consume(resultJSON: outcome.result, followUps: outcome.followUps))
        } catch {
            // A failure, since a newer worker may be able to read it.
            return .answered(.abandon(failure: "can't read the outcome in the job's checkpoint: \(error)"))
        }
    }

    private func callHandler(_ claim: JobboardWorker.Context) async -> Part {
        let part: Part
        if options.atMostOnce, !configuration.runsScripts {
            do { try await makeLastClaim(of: claim.job) } catch {
                return .suspended((error as? JobboardWorker.Suspend)?.report ?? .unstarted(delay: nil))
            }
        }
        do { part = .answered(try await handler(claim)) } catch { part = .threw(error) }
        await claim.steps.stopWatching()
        if case .answered(.consume) = part, !configuration.runsScripts {
            if !Task.isCancelled { await claim.steps.checkCompletion() }
            claim.steps.noteUnreadWaits()
        }
        // Whatever middleware has made of the error.
        if case .failure(let error) = claim.steps.withReplay({ $0.ending }) { return .threw(error) }
        if let report = claim.steps.interruption { return .suspended(report) }
        if claim.steps.isCutShort { return .answered(.abandon()) }
        guard case .threw(let error) = part else { return part }
        if let report = (error as? JobboardWorker.Suspend)?.report { return .suspended(report) }
        await claim.steps.fail(with: error)
        return part
    }

    private func wait(_ length: Duration, then part: Part) async -> Part {
        do { try await clock.sleep(for: .nanoseconds(length.clampedNanoseconds)) } catch { return .released }
        return part
    }

    private static func verdict(exceeding timeout: Duration) -> JobboardWorker.Verdict {
        .abandon(failure: "ran longer than the handler's timeout of \(timeout)")
    }

    static func report(of error: any Error) -> Report {
        if let retry = error as? JobboardWorker.Retry { return .verdict(.abandon(delay: retry.after)) }
        if let error = error as? JobboardError, let fault = error.underlying as? HandlerFault {
            return fault == .misfit ? .held(error.message) : .trash(error.message)
        }
        if let reject = error as? JobboardWorker.Reject { return .trash(reject.reason) }
        // Each retry would find the same outcome of the step.
        if error is any StepError { return .trash("\(error)") }
        // A handler that could not begin has not failed, nor has one that was cancelled, whatever it throws: libraries report a
        // cancellation with errors of their own.
        if error is JobboardWorker.CannotRun || Task.isCancelled { return .verdict(.abandon()) }
        return .verdict(.abandon(failure: "\(error)"))
    }

    private func logLoss(of job: Job, _ end: WorkerSession.End, now: Job?) {
        var message: Logger.Message = "claim lost"
        var reason = end.reason
        if let now {
            let failure: String = now.lastFailure ?? "no reason was given"
            if now.state == .trashed, failure == "cancelled" || failure == "superseded" {
                message = "job cancelled"
                reason = "a client \(failure) the job while it ran"
            } else if job.maxRun != nil, now.failures > job.failures {
                message = "job timed out"
                reason = failure
            } else if now.state == .trashed {
                reason = "the job was trashed: \(failure)"
            } else if now.state == .complete {
                reason = "another claim consumed the job"
            }
        }
        let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.reason": "\(reason)"]
        logger.warning(message, metadata: details)
    }
}
