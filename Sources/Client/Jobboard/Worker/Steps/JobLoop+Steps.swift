import BoardRules
import Logging
import NIOConcurrencyHelpers

/// The calls to the board that steps need.
extension JobLoop {
    private static let timeBetweenWarnings = Duration.seconds(10)

    /// Returns the refusal, if there is one.
    func record(_ steps: [NewStep], of job: Job) async -> JobboardError? {
        let refusal = await record(request(steps, of: job), of: job)
        if let refusal { warnIfFull(refusal, job) }
        return refusal
    }

    func record(_ request: SuspensionPlan.Request, of job: Job, suspendingFor wait: StepWait?) async throws(JobboardError) {
        var want = self.request(request.steps, of: job, childBoard: request.childBoard, wait: wait)
        want.isRace = request.isRace
        want.handled = request.handled
        if let refusal = await record(want, of: job) { throw refusal }
    }

    /// First marks a job with `UnrecordedErrors`, if the cluster would forget them at this request.
    func record(_ want: StepRequest, of job: Job) async -> JobboardError? {
        let values = job.workflow?.values ?? JobWorkflow.Values()
        let forgets = want.hold != nil || want.steps.contains(where: \.isError) || values.steps.isEmpty
        if forgets, values.lacksUnrecordedErrorsMark(checkpoint: StepEnvelope(job.checkpoint ?? [])) {
            let mark = NewStep(JobStep.unrecordedErrorsMark, .value(Array("true".utf8)))
            // A job without space for it can begin nothing new, and must still be held.
            if let refusal = await attempt(.record(request([mark], of: job))), refusal.code != .tooLarge { return refusal }
        }
        return await attempt(.record(want))
    }

    func request(_ steps: [NewStep], of job: Job, childBoard: String? = nil, wait: StepWait? = nil) -> StepRequest {
        var request = StepRequest(credential(of: job), steps: steps, childBoard: childBoard, wait: wait)
        request.recordsErrors = true
        return request
    }

    func credential(of job: Job) -> ClaimCredential {
        ClaimCredential(board: job.board, job: job.id, who: worker, fence: job.fence ?? 0)
    }

    /// Returns the refusal, if there is one.
    func attempt(_ command: WorkflowCommand) async -> JobboardError? {
        await Self.refusal { () async throws(JobboardError) in try await board.perform(command, timeout: nil) }
    }

    /// The error of a call; nil if it succeeds.
    static func refusal(of call: () async throws(JobboardError) -> Void) async -> JobboardError? {
        do throws(JobboardError) {
            try await call()
            return nil
        } catch {
            return error
        }
    }

    /// In a task of its own, since the run's is usually cancelled.
    func windUp(_ job: Job, with steps: [NewStep], hasEnded: Bool, result: [UInt8]? = nil) async -> JobboardError? {
        await Task { await attempt(.windUp(credential(of: job), steps: steps, hasEnded: hasEnded, result: result)) }.value
    }

    /// Returns whether steps or children were refused for lack of room. Many jobs may meet that again and again.
    @discardableResult
    func warnIfFull(_ error: JobboardError, _ job: Job) -> Bool {
        guard error.code == .readOnly || error.code == .quotaExceeded else { return false }
        let isDue = lastWarningOfRoom.withLockedValue { [now = clock.now] (last: inout Duration?) -> Bool in
            if let last, now - last < Self.timeBetweenWarnings { return false }
            last = now
            return true
        }
        let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.error": "\(error)"]
        if isDue { logger.warning("steps or children are refused for lack of room, retrying", metadata: details) }
        return true
    }

    func warn(ofLostSignals count: Int, _ job: Job) {
        guard count > 0 else { return }
        let call = configuration.runsScripts ? "'jobboard step continue-with'" : "continueWith"
        logger.warning(
            "the job is complete, but signals were not received; a loop keeps them with \(call)",
            metadata: ["jobboard.job": "\(job.id)", "jobboard.signals": "\(count)"])
    }

    /// Writes a step.
    /// - Throws: `Reject` if it can never be stored.
    func store(_ step: String, by write: () async -> JobboardError?) async throws {
        guard let error = try await persist(write) else { return }
        switch error.code {
        case .unsupported, .tooLarge, .invalidArgument: throw JobboardWorker.Reject("can't store step '\(step)': \(error)")
        default: throw error
        }
    }

    /// Repeats a call until the board answers or the task is cancelled, as it is when the claim ends. Returns the refusal.
    func persist(_ call: () async -> JobboardError?) async throws -> JobboardError? {
        var pauses = Self.backoff(shortest: 200, longest: 2000)
        while let error = await call() {
            guard error.isRetriable else { return error }
            try await clock.sleep(for: .nanoseconds(pauses.next()))
        }
        return nil
    }
}

extension NewStep {
    fileprivate var isError: Bool { if case .error = action { true } else { attemptOf != nil } }
}
