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
        case .ending(.reject(let reason)): .trash(reason)
        case .ending(.stop): .unstarted(delay: nil)
        case .ending(.failure(let error)): JobLoop.report(of: error)
        case nil: nil
        }
    }

    func noteCancellation() { withReplay { $0.progress.hasCancelledRequest = true } }

    /// Whether the handler may have taken the cancellation of its run for the outcome of a step.
    var isCutShort: Bool { Task.isCancelled && withReplay { $0.progress.hasCancelledRequest } }

    /// The job as the backoff must see it: a new step has overcome the failures so far.
    var jobWithProgress: Job {
        guard job.isMaxFailuresDefault, withReplay({ $0.progress.hasRecorded }) else { return job }
        var changed = job
        changed.changeWorkflow { $0.countsAtLastStep.failures = job.failureCount }
        return changed
    }

    /// For a run that is about to consume its job. The answer to that tells what was left in the inbox.
    func checkCompletion() async {
        if withReplay({ !$0.unreadWaits.isEmpty }), !loop.isChecking { await readNews() }
        withReplay { $0.checkCompletion() }
    }

    /// The handler has returned, so it gets no further signal.
    func noteUnreadWaits() { state.withLockedValue { $0.unread = $0.replay.waitsToGiveBack } }

    /// Sends what must reach the cluster before the report. Returns a retriable error if that fails.
    func prepare(for report: JobLoop.Report) async -> JobboardError? {
        if let error = await flushOutput(isFinal: report.savesOutcome) { return error }
        guard case .verdict(.consume) = report, case let unread = state.withLockedValue({ $0.unread }), !unread.isEmpty else {
            return nil
        }
        var request = loop.request([], of: job)
        request.unread = unread
        if let refusal = await loop.attempt(.record(request)) {
            if refusal.isRetriable { return refusal }
            withReplay { $0.warnOfSignals(takenBy: unread) }
        }
        state.withLockedValue { $0.unread = [] }
        return nil
    }

    /// The handler has ended with this error. Holds the job if it has steps that other code could go on from.
    func holdIfMendable(_ error: any Error) {
        if let reason = mistake(error) { return withReplay { $0.end(with: .hold(reason)) } }
        let isChosen = error is JobboardWorker.Retry || (error as? JobboardWorker.Reject)?.source == .handler
        guard !isChosen, !(error is JobboardWorker.CannotRun), !Task.isCancelled else { return }
        withReplay { if $0.unrecorded != nil { $0.holdIfStepHasFailed(error: "\(error)") } }
    }

    /// Why an error holds the job, if it is the refusal of a post or of a step's name.
    func mistake(_ error: any Error) -> String? {
        guard withReplay({ $0.hasSteps }) else { return nil }
        if let reject = error as? JobboardWorker.Reject, reject.source == .invalidName { return reject.reason }
        return HandlerFault.writeOutsideStep.reason(of: error)
    }

    /// For a run that ends with this error.
    func fail(with error: any Error) async {
        guard let error = error as? any StepError else { return }
        await report(unhandled: withReplay { $0.thrown.failures(behind: [error.step]) })
    }

    /// Tells the cluster that the run fails for these steps, so that a restore gives them another chance.
    func report(unhandled steps: [String]) async {
        guard !steps.isEmpty else { return }
        var request = loop.request([], of: job)
        request.unhandled = Array(steps.prefix(Replay.limits.stepsAtOnce))
        _ = try? await loop.persist { [request] in await loop.attempt(.record(request)) }
    }

    /// For work that is done, and whose record has failed. It counts only if the job was trashed while this run had it.
    func recordLate(_ step: NewStep) async {
        guard let refusal = await loop.windUp(job, with: [step], hasEnded: false) else { return }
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
        let isWanted = job.calledBy != nil && result?.count ?? 0 <= Replay.limits.jsonBytes
        await send(before: end, [], hasEnded: true, result: isWanted ? result : nil)
    }

    private func send(before end: Duration, _ steps: [NewStep], hasEnded: Bool, result: [UInt8]? = nil) async {
        _ = try? await loop.persist {
            loop.clock.now < end ? await loop.windUp(job, with: steps, hasEnded: hasEnded, result: result) : nil
        }
    }
}

extension JobboardWorker.Context {
    /// For a handler that records its steps in another way, before it fails with the errors of these steps.
    package func report(unhandled names: [String]) async { await steps.report(unhandled: names) }
}
