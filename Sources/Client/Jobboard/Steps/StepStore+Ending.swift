import BoardRules
import NIOConcurrencyHelpers

/// What the cluster and the log must learn about the steps when a run ends.
extension StepStore {
    /// Unwinds the handler, so that the job starts again. It always throws, since nothing releases such a pause.
    func continueJob(with details: [UInt8]) async throws {
        guard !isInsideStep else { throw JobboardWorker.Reject("continueWith can't be called inside a step") }
        guard job.ownerSeesRaces else { throw loop.lackOfRaces("continueWith") }
        try gate.enter()
        defer { gate.leave() }
        state.withLockedValue { $0.branches.note(Branches.current) }
        try await gate.pause(gate.add(.continuing(details: details))) { mayHaveBranches }
    }

    /// What becomes of a run that has unwound; nil for any other.
    var interruption: JobLoop.Report? {
        guard let halts = gate.finalHalts else { return nil }
        for case .continuing(let details) in halts { return .continueWith(details: details, unread: unread) }
        return .suspend(SuspensionPlan(halts.compactMap(\.wait).map(unrecorded)))
    }

    /// The job as the backoff must see it: a new step has overcome the failures so far.
    var jobWithProgress: Job {
        guard job.isMaxFailuresDefault, state.withLockedValue({ $0.hasProgressed }) else { return job }
        var changed = job
        changed.changeWorkflow { $0.overcome.failures = job.failureCount }
        return changed
    }

    /// The waits for signals whose values the handler has not got.
    private var unread: [String] {
        let (unread, names) = state.withLockedValue { ($0.unread, $0.names) }
        let unasked = claimed.filter { $0.mayHaveSignal && !names.contains(Array($0.name.utf8)) }.map { Array($0.name.utf8) }
        return unread.union(unasked).map { String(decoding: $0, as: UTF8.self) }.sorted()
    }

    /// For a run that is about to consume its job. In format 5, the answer to that tells what was left in the inbox.
    func warnOfLostSignals() async {
        let countsInbox = !job.ownerSeesRaces && !job.signals.isEmpty
        let abandoned = loop.configuration.runsScripts || job.workflow == nil && !hasSteps ? [] : unread
        guard countsInbox || !abandoned.isEmpty else { return }
        await readNews()
        if let name = abandoned.first(where: { step(named: $0)?.state == .done }) {
            warn("a signal was not received, since the handler didn't stay for its wait '\(name)'; race waits with first")
        }
        if countsInbox { loop.warn(ofLostSignals: state.withLockedValue { $0.news.inbox.count }, job) }
    }

    /// Notes that the error of the first step stands for all these.
    func note(failed steps: [String]) {
        state.withLockedValue { $0.thrown.groups[steps[0]] = steps }
    }

    /// The steps that a run has not got over if it ends with this error; nil for a failure in its verdict.
    func unhandled(by error: (any Error)?) -> [String] {
        let causes: [String] = error.map(steps(causing:)) ?? []
        guard causes.isEmpty, !Task.isCancelled, !(error is JobboardWorker.CannotRun) else { return causes }
        if let error, gate.failures.values.contains(where: { type(of: $0) == type(of: error) }) { return [] }
        // The handler has given up, and its last steps may only have reported a child's failure.
        return state.withLockedValue { $0.thrown.children.map(\.name) }
    }

    /// The steps whose errors this error is or contains.
    private func steps(causing error: any Error) -> [String] {
        let failed = state.withLockedValue { $0.thrown.groups }
        var (found, values, index) = (Set<String>(), [error as Any], 0)
        // Errors have no common way to name their causes. The limit ends cycles.
        while index < values.count, !failed.isEmpty {
            if let step = (values[index] as? any StepError)?.step {
                found.formUnion(failed[step] ?? [])
            } else {
                values += Mirror(reflecting: values[index]).children.prefix(1000 - values.count).map(\.value)
            }
            index += 1
        }
        return found.sorted()
    }

    /// Tells the cluster that the run fails for these steps, so that a restore gives them another chance.
    func report(unhandled steps: [String]) async {
        guard job.ownerSeesRaces, !steps.isEmpty else { return }
        var request = StepRequest(loop.credential(of: job), steps: [])
        request.unhandled = Array(steps.prefix(Self.limits.stepsAtOnce))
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
    func reportEnd() async {
        guard job.ownerSeesRaces, job.onTrash != nil || job.calledBy != nil || hasSteps else { return }
        let end = loop.clock.now + .milliseconds(Self.limits.windUpMilliseconds)
        await withTaskGroup(of: Void.self) { group in
            // Tasks that the handler has left behind may be in the middle of a step.
            group.addTask { await self.gate.close() }
            group.addTask { try? await self.loop.clock.sleep(for: end - self.loop.clock.now) }
            await group.next()
            group.cancelAll()
        }
        guard gate.isIdle else { return }
        for step in state.withLockedValue({ $0.late }) { await send(before: end, [step], hasEnded: false) }
        await send(before: end, [], hasEnded: true)
    }

    private func send(before end: Duration, _ steps: [NewStep], hasEnded: Bool) async {
        _ = try? await loop.persist { loop.clock.now < end ? await loop.windUp(job, with: steps, hasEnded: hasEnded) : nil }
    }

    private var hasSteps: Bool { !claimed.isEmpty || state.withLockedValue { $0.hasBegunSteps } }
}

extension JobboardWorker.Context {
    /// For a handler that records its steps in another way.
    package func noteSteps() { steps.state.withLockedValue { $0.hasBegunSteps = true } }

    /// For such a handler, before it fails with the errors of these steps.
    package func report(unhandled names: [String]) async { await steps.report(unhandled: names) }
}
