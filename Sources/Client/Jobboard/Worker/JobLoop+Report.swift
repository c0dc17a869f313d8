import BoardRules
import Logging

extension JobLoop {
    /// What the board is told about a job.
    enum Report: Sendable {
        case verdict(JobboardWorker.Verdict)
        /// The claim is not to count: the handler has not begun, or the job must ask again for its children.
        case unstarted(delay: Duration?)
        case suspend(SuspensionPlan)
        /// `unread`: the waits whose signals go back to the inbox.
        case continueWith(details: [UInt8], unread: [String])
        /// The run can't go on, for this reason. The job is offered again, without a failure.
        case held(String)
        /// The job must not run again, for this reason.
        case trash(String)
        /// The job has failed, since its outcome is refused for now. The outcome is saved for the next attempt.
        case postpone(SavedOutcome, in: CheckpointStore, refusal: JobboardError)
        /// The outcome is too large to save, so it waits for a quota for as long as the claim lasts, unless the job
        /// `blocksOwnGroup`.
        case awaitQuota(SavedOutcome)

        var savesOutcome: Bool { if case .postpone = self { true } else { false } }
    }

    enum Delivery: Sendable {
        case done, failed
        /// It has waited long for a quota and can't be saved. The caller is to send it as `awaitQuota`, outside the job's slot.
        case blocked(SavedOutcome)
    }

    /// How long follow-ups wait for a quota. There is a limit, since this worker may be the only one that can make space.
    private static let quotaWait = Duration.seconds(300)

    /// Another attempt would repeat the work.
    private static let unsaved = "the handler finished, but its outcome was refused, and can't be saved for another attempt"

    /// Abandons a job without running its handler.
    func abandon(unstarted job: Job) async {
        if case .failed = await carryOut(.unstarted(delay: nil), job) { await StepStore(job, loop: self).reportEnd() }
    }

    /// Sends the report until the cluster answers or the task is cancelled, because the claim is lost or the worker is shut down.
    /// - Parameter run: nil if no handler has run.
    /// - Parameter cause: what the handler has thrown.
    func carryOut(_ report: Report, _ job: Job, _ run: StepStore? = nil, cause: (any Error)? = nil) async -> Delivery {
        var report = options.atMostOnce ? lastReport(report, cause: cause) : report
        var pauses = Self.backoff(shortest: 200, longest: 2000)
        var fullSince: Duration?
        var isCompensating = false
        while true {
            do throws(JobboardError) {
                try await send(report, job, run, cause: cause)
                if case .held(let reason) = report, !isCompensating {
                    logger.warning("job held", metadata: ["jobboard.job": "\(job.id)", "jobboard.reason": "\(reason)"])
                }
                return .done
            } catch {
                let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.error": "\(error)"]
                if error.reason == .compensating, !isCompensating {
                    isCompensating = true
                    logger.info("the job waits for the on_trash job of a child", metadata: details)
                    report = .held(error.message)
                    continue
                }
                if error.code == .quotaExceeded, case .suspend(let plan) = report, let half = plan.halved {
                    report = .suspend(half)
                    continue
                }
                if case .postpone(let outcome, _, let refusal) = report, refusal.code == .quotaExceeded, error.code == .tooLarge {
                    return .blocked(outcome)
                }
                var mayPass = error.isRetriable || error.code == .paused
                if error.code == .quotaExceeded {
                    let since: Duration = fullSince ?? clock.now
                    fullSince = since
                    mayPass = clock.now - since < Self.quotaWait
                    if !mayPass, case .awaitQuota(let outcome) = report { mayPass = await !blocksOwnGroup(job, outcome) }
                }
                // No later claim could deliver a saved outcome.
                if options.atMostOnce, !mayPass, case .verdict(.consume(let result, let followUps)) = report,
                    Self.mayAcceptLater(followUps, of: job, refusedWith: error)
                {
                    if error.code == .quotaExceeded { return .blocked(SavedOutcome(result: result, followUps: followUps)) }
                    mayPass = true
                }
                var isLogged = false
                if case .suspend(let plan) = report {
                    if Self.mustWaitForSpace(plan, error) { mayPass = false }
                    isLogged = warnIfFull(error, job)
                }
                guard mayPass, !Task.isCancelled else {
                    if !isLogged { logger.warning("can't report the job's outcome", metadata: details) }
                    guard !mayPass, let other = Self.replacement(of: report, refusedWith: error, job, run?.checkpoints) else {
                        return .failed
                    }
                    report = other
                    continue
                }
                if !isLogged { logger.warning("reporting the job's outcome failed, retrying", metadata: details) }
                do { try await clock.sleep(for: .nanoseconds(pauses.next())) } catch { return .failed }
            }
        }
    }

    /// Whether follow-ups wait for space in the job's own group, in which no other job can start, and so make space, while this
    /// one is claimed.
    private func blocksOwnGroup(_ job: Job, _ outcome: SavedOutcome) async -> Bool {
        guard job.group != nil, outcome.followUps.contains(where: { $0.group == job.group }),
            let group = await board.group(of: job)
        else { return false }
        return group.rule?.policy.running == 1
    }

    /// What to send instead of a report that is refused; nil if nothing else would be accepted.
    private static func replacement(
        of report: Report, refusedWith error: JobboardError, _ job: Job, _ checkpoints: CheckpointStore?
    ) -> Report? {
        switch report {
        case .verdict(.consume(let result, let followUps)):
            if let checkpoints, mayAcceptLater(followUps, of: job, refusedWith: error) {
                return Report.postpone(SavedOutcome(result: result, followUps: followUps), in: checkpoints, refusal: error)
            }
            guard refusesContent(error, hasFollowUps: !followUps.isEmpty) else { return nil }
            // The work is done, and doing it again would end in the same refusal.
            return Report.trash("the handler finished, but its result or follow-ups were refused: \(error)")
        case .suspend(let plan):
            if mustWaitForSpace(plan, error) { return Report.unstarted(delay: .milliseconds(Int.random(in: 2000...4000))) }
            let reason = "the job's waits or children were refused: \(error)"
            if error.code == .forbidden || error.code == .unsupported
                || mayAcceptLater(plan.children, of: job, refusedWith: error)
            {
                return Report.verdict(.abandon(failure: reason))
            }
            return refusesContent(error, hasFollowUps: !plan.children.isEmpty) ? Report.trash(reason) : nil
        case .continueWith:
            let reason = "the details to continue with were refused: \(error)"
            if error.code == .tooLarge || error.code == .invalidArgument { return Report.trash(reason) }
            return [.forbidden, .unsupported, .quotaExceeded].contains(error.code)
                ? Report.verdict(.abandon(failure: reason)) : nil
        case .awaitQuota: return Report.trash("\(unsaved): \(error)")
        case .postpone(_, _, let refusal): return Report.trash("\(unsaved): \(refusal)")
        case .verdict(.abandon), .held, .trash, .unstarted: return nil
        }
    }

    /// Whether the children must wait for space. The job then frees its slot, since this worker may be the one to make space.
    private static func mustWaitForSpace(_ plan: SuspensionPlan, _ error: JobboardError) -> Bool {
        let codes: [JobboardError.Code] = [.quotaExceeded, .paused, .overloaded, .readOnly]
        return codes.contains(error.code) && !plan.children.isEmpty
    }

    /// A quota may get space, a dependency may be posted, and a key's holder may end. If `not_found` is about the job itself, the
    /// next report is refused too.
    private static func mayAcceptLater(_ followUps: [NewJob], of job: Job, refusedWith error: JobboardError) -> Bool {
        switch error.code {
        case .quotaExceeded: return true
        case .notFound: return !followUps.isEmpty
        case .duplicate:
            return followUps.contains { $0.key != nil && $0.chosenConflict != .same } && !collide(followUps, with: job)
        default: return false
        }
    }

    /// Whether the follow-ups are duplicates of each other or of their job, whatever else the board holds.
    private static func collide(_ followUps: [NewJob], with job: Job) -> Bool {
        var seen: [JobID: NewJob] = [:]
        var keys: Set<String> = []
        for new in followUps {
            if new.id == job.id { return true }
            if let earlier = seen.updateValue(new, forKey: new.id) {
                if earlier != new { return true }
            } else if let key = new.key, !keys.insert(key).inserted, new.onConflict == .refuse {
                return true
            }
        }
        return false
    }

    private static func refusesContent(_ error: JobboardError, hasFollowUps: Bool) -> Bool {
        switch error.code {
        case .invalidArgument, .tooLarge, .duplicate, .unsupported: true
        case .unclaimable: hasFollowUps
        default: false
        }
    }

    /// In a separate task, which a cancellation does not reach: a report that was sent should get its answer, and a shutdown that
    /// cancels handlers must still give their jobs back.
    private func send(_ report: Report, _ job: Job, _ run: StepStore?, cause: (any Error)?) async throws(JobboardError) {
        let sending = Task { () async -> JobboardError? in
            if let error = await run?.prepare(for: report) { return error }
            return await Self.refusal { () async throws(JobboardError) in try await perform(report, job, cause: cause) }
        }
        if let error = await sending.value { throw error }
    }

    private func perform(_ report: Report, _ job: Job, cause: (any Error)? = nil) async throws(JobboardError) {
        let fence: UInt64 = job.fence ?? 0
        switch report {
        case .verdict(.consume(let result, let followUps)):
            let complete = try await board.consume(
                job.id, worker: worker, fence: fence, resultJSON: result, followUps: followUps, board: job.board, timeout: nil)
            warn(ofLostSignals: complete.lostSignals, job)
        case .verdict(.abandon(let given, let failure)):
            var delay: Duration? = given
            if delay == nil, failure != nil {
                delay = self.delay(by: options.backoff, afterFailures: job.countedFailures, cause: cause)
            }
            let text: String? = failure.map { Self.shortened($0) }
            _ = try await board.abandon(
                job.id, worker: worker, fence: fence, delay: delay, failure: text, board: job.board, timeout: nil)
        case .unstarted(let delay):
            try await board.abandonUnstarted(job.id, worker: worker, fence: fence, delay: delay, board: job.board, timeout: nil)
        case .suspend(let plan):
            for (number, request) in plan.requests.enumerated() {
                try await record(request, of: job, suspendingFor: number == plan.requests.count - 1 ? plan.wait : nil)
            }
        case .continueWith(let details, let unread):
            let command = WorkflowCommand.continueWith(credential(of: job), details: details, unread: unread, recordsErrors: true)
            if let refusal = await attempt(command) { throw refusal }
        case .held(let reason):
            var request = request([], of: job)
            request.hold = Self.shortened(reason)
            if let refusal = await record(request, of: job) { throw refusal }
        case .postpone(let outcome, let checkpoints, let refusal):
            try await save(outcome.json, of: job, in: checkpoints)
            try await perform(.verdict(.abandon(failure: "\(refusal); the outcome is saved for the next attempt")), job)
        case .awaitQuota(let outcome):
            try await perform(.verdict(.consume(resultJSON: outcome.result, followUps: outcome.followUps)), job)
        case .trash(let reason):
            _ = try await board.trash(
                job.id, worker: worker, fence: fence, reason: Self.shortened(reason), board: job.board, timeout: nil)
            logger.warning("job trashed", metadata: ["jobboard.job": "\(job.id)", "jobboard.reason": "\(reason)"])
        }
    }

    /// In the checkpoint, or else in a step, which has more room. Throws `too_large` if neither takes it.
    private func save(_ outcome: [UInt8], of job: Job, in checkpoints: CheckpointStore) async throws(JobboardError) {
        do throws(JobboardError) {
            try await checkpoints.save(outcome: outcome)
        } catch {
            guard error.code == .tooLarge else { throw error }
            guard let refusal = await record([NewStep(SavedOutcome.step, .value(outcome))], of: job) else { return }
            throw refusal.isRetriable ? refusal : error
        }
    }

    /// The board refuses a longer text, and the failure would not be counted.
    static func shortened(_ text: String, to most: Int = BoardLimits().failureBytes) -> String {
        guard text.utf8.count > most else { return text }
        // The ellipsis takes three bytes, and so does the replacement of a character that is cut in two.
        return String(decoding: text.utf8.prefix(most - 6), as: UTF8.self) + "…"
    }
}
