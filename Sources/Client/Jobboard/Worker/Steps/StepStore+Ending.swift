import BoardRules
import NIOConcurrencyHelpers

/// What the cluster and the log must learn about the steps when a run ends.
extension StepStore {
    /// Unwinds the handler, so that the job starts again. It always throws, since nothing releases such a pause.
    func continueJob(with details: [UInt8]) async throws {
        try ask { [origin] in try $0.requestContinuation(from: origin) }
        try enter()
        defer { leave() }
        try await pause(for: .continuing(details: details))
    }

    /// What becomes of a run that has unwound; nil for any other.
    var interruption: JobLoop.Report? {
        switch withReplay({ $0.interruption }) {
        case .suspend(let plan): .suspend(plan)
        case .continueWith(let details, let unread): .continueWith(details: details, unread: unread)
        case .ending(.hold(let reason)): .held(reason)
        case .ending(.stop): .unstarted(delay: nil)
        case .ending(.failure(let error)): JobLoop.report(of: error)
        case nil: nil
        }
    }

    func noteCancellation() { withReplay { $0.strict?.hasCancelledRequest = true } }

    /// Whether the handler may have taken the cancellation of its strict run for the outcome of a step.
    var isCutShort: Bool { Task.isCancelled && withReplay { $0.strict?.hasCancelledRequest == true } }

    /// The job as the backoff must see it: a new step has overcome the failures so far.
    var jobWithProgress: Job {
        guard job.isMaxFailuresDefault, withReplay({ $0.progress.hasRecorded }) else { return job }
        var changed = job
        changed.changeWorkflow { $0.overcome.failures = job.failureCount }
        return changed
    }

    /// For a run that is about to consume its job. In format 5, the answer to that tells what was left in the inbox.
    func warnOfLostSignals() async {
        let countsInbox = !job.ownerSeesRaces && !job.signals.isEmpty
        let abandoned = loop.configuration.runsScripts || job.workflow == nil && !hasSteps ? [] : withReplay { $0.unreadWaits }
        guard countsInbox || !abandoned.isEmpty else { return }
        await readNews()
        withReplay { $0.warnOfSignals(takenBy: abandoned) }
        if countsInbox { loop.warn(ofLostSignals: withReplay { $0.news.inbox.count }, job) }
    }

    /// For a run that ends with this error; nil for a failure in its verdict.
    func fail(with error: (any Error)?) async {
        await report(unhandled: unhandled(by: error))
        guard !Task.isCancelled, !(error is JobboardWorker.CannotRun) else { return }
        let isTrashed = error is JobboardWorker.Reject || error is any StepError || jobWithProgress.isInLastAttempt
        if isTrashed, let child = withReplay({ $0.childThatStaysFailed }) {
            warn(
                "a plain restore won't call the failed child '\(child)' again, since the job has waited or called since; "
                    + "to repeat it, run: \(JobboardWorker.Reject.command(restoring: job.id, on: job.board, from: child))")
        } else if !isTrashed, job.failures + 1 >= job.maxFailures ?? .max {
            // A handler may have taken this for its last attempt, and undone the job's work.
            warn(
                "this was not the last attempt after all, since a default maxFailures counts from the last new step; "
                    + "to count all failures, post the job with its own maxFailures")
        }
    }

    /// The steps that a run has not got over if it ends with this error; nil for a failure in its verdict.
    private func unhandled(by error: (any Error)?) -> [String] {
        let (thrown, stepErrors) = withReplay { ($0.thrown, Array($0.gate.failures.values)) }
        if isStrict { return thrown.failures(behind: (error as? any StepError).map { [$0.step] } ?? []) }
        if let error, !thrown.groups.isEmpty {
            let causes = (error as? any StepError).map { [$0] } ?? guesses.causes((any StepError).self, of: error)
            let failed = thrown.failures(behind: causes.map(\.step))
            if !failed.isEmpty { return failed }
        }
        guard !thrown.children.isEmpty, !Task.isCancelled, !(error is JobboardWorker.CannotRun) else { return [] }
        if let error, guesses.isThrownByStep(error, stepErrors: stepErrors) { return [] }
        // The handler has given up, and its last steps may only have reported a child's failure.
        return thrown.children.map(\.name)
    }

    /// Tells the cluster that the run fails for these steps, so that a restore gives them another chance.
    func report(unhandled steps: [String]) async {
        guard job.ownerSeesRaces, !steps.isEmpty else { return }
        withReplay { $0.thrown.hasUnhandled = true }
        var request = loop.request([], of: job)
        request.unhandled = Array(steps.prefix(Replay.limits.stepsAtOnce))
        _ = try? await loop.persist { [request] in await loop.attempt(.record(request)) }
    }

    /// For work that is done, and whose record has failed. It counts only if the job was trashed while this run had it.
    func recordLate(_ step: NewStep) async {
        guard job.ownerSeesRaces, let refusal = await loop.windUp(job, with: [step], hasEnded: false) else { return }
        if refusal.isRetriable {
            state.withLockedValue { $0.late.append(step) }
        } else if refusal.code == .tooLarge, step.action != .unstored {
            await recordLate(NewStep(step.name, .unstored))
        }
    }

    /// For a run that has ended without ending its claim. If its job was trashed, a restore waits for this, and so does the
    /// `onTrash` of the job or of its callers.
    /// - Parameter result: what the handler has returned all the same.
    func reportEnd(result: [UInt8]? = nil) async {
        guard job.ownerSeesRaces, job.ownerKnowsAttempts || job.onTrash != nil || job.calledBy != nil || hasSteps else { return }
        let end = loop.clock.now + .milliseconds(Replay.limits.windUpMilliseconds)
        await withTaskGroup(of: Void.self) { group in
            // Tasks that the handler has left behind may be in the middle of a step.
            group.addTask { await self.close() }
            group.addTask { try? await self.loop.clock.sleep(for: end - self.loop.clock.now) }
            await group.next()
            group.cancelAll()
        }
        guard withReplay({ $0.gate.running == 0 }) else { return }
        for step in state.withLockedValue({ $0.late }) { await send(before: end, [step], hasEnded: false) }
        let isWanted = isStrict && job.calledBy != nil && result?.count ?? 0 <= Replay.limits.jsonBytes
        await send(before: end, [], hasEnded: true, result: isWanted ? result : nil)
    }

    private func send(before end: Duration, _ steps: [NewStep], hasEnded: Bool, result: [UInt8]? = nil) async {
        _ = try? await loop.persist {
            loop.clock.now < end ? await loop.windUp(job, with: steps, hasEnded: hasEnded, result: result) : nil
        }
    }

    private var hasSteps: Bool { withReplay { $0.hasSteps } }
}

extension JobboardWorker.Context {
    /// Whether this run follows the rules of strict apps.
    public var isStrict: Bool { steps.isStrict }

    /// For a handler that records its steps in another way.
    package func noteSteps() { steps.withReplay { $0.progress.hasBegun = true } }

    /// For such a handler, before it fails with the errors of these steps.
    package func report(unhandled names: [String]) async { await steps.report(unhandled: names) }
}
