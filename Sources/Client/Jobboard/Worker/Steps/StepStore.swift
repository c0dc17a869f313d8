import BoardRules
import Logging
import NIOConcurrencyHelpers
import Primitives

/// Carries out the decisions of a `Replay` during one run: it has the lock, the tasks, the timers and the requests.
final class StepStore: Sendable {
    struct State: Sendable {
        var replay: Replay
        /// The tasks that wait until the gate is idle or releases them, by ticket.
        var sleepers: [Int: AsyncStream<Void>.Continuation] = [:]
        var watcher: Watcher?
        /// Work that is done, and could not be recorded yet after the claim was lost.
        var late: [NewStep] = []
        /// Why an outcome could not be recorded.
        var lossOfClaim: (any Error)?
        /// In a run with a timeout: when the last request ended, and whether the code after it has run for too long.
        var startOfStretch = Duration.zero
        var hasTimedOut = false
        /// Why the result of a child could not be read.
        var failedRead: JobboardError?
        var output: OutputSender?
        var hasEnded = false
        /// The steps whose functions may emit, by the number of the call.
        var openWork: [Int: String] = [:]
        var lastWork = 0
        /// Once the handler has returned: the waits whose signals it has not got.
        var unread: [String] = []
    }

    /// The store whose step the current task is running.
    static let enclosing = TaskLocal<ObjectIdentifier?>(wrappedValue: nil)
    /// The step whose attempt the current task is running.
    static let attempted = TaskLocal<String?>(wrappedValue: nil)
    /// The store whose handler the current task is running.
    static let handling = TaskLocal<StepStore?>(wrappedValue: nil)

    let job: Job
    let loop: JobLoop
    let checkpoints: CheckpointStore
    let state: NIOLockedValueBox<State>
    let claimedAt = ContinuousClock.now
    /// Says that a step has not stopped, so that the job is given back without waiting for its handler.
    let stuck = AsyncStream.makeStream(of: Void.self)
    /// The job's `maxRun`, on the worker's clock.
    let timeLimit: (start: Duration, length: Duration)?

    init(_ job: Job, loop: JobLoop) {
        let replay = Replay(job.workflow?.values ?? JobWorkflow.Values(), checkpoint: StepEnvelope(job.checkpoint ?? []))
        let start = loop.clock.now
        self.job = job
        self.loop = loop
        timeLimit = job.maxRun.map { (start, $0) }
        checkpoints = CheckpointStore(job, loop: loop, envelope: replay.claim.checkpoint)
        state = NIOLockedValueBox(State(replay: replay, startOfStretch: start))
    }

    var origin: Replay.Origin {
        Replay.Origin(
            task: withUnsafeCurrentTask { $0?.hashValue ?? 0 }, isInsideStep: Self.enclosing.get() == ObjectIdentifier(self))
    }

    /// Whether earlier runs have recorded steps.
    var hasRecord: Bool { withReplay { !$0.claim.steps.isEmpty || !$0.claim.checkpoint.stepNames.isEmpty } }

    var failedRead: JobboardError? { state.withLockedValue { $0.failedRead } }

    /// The `SavedOutcome` of an earlier run. It is in a step if it didn't fit into the checkpoint.
    var savedOutcome: [UInt8]? { checkpoints.outcome ?? withReplay { $0.claim[SavedOutcome.step]?.value } }

    func warn(_ text: String) { loop.logger.warning("\(text)", metadata: ["jobboard.job": "\(job.id)"]) }

    /// Calls the replay under the lock, and logs its warnings.
    func withReplay<Answer>(_ body: (inout Replay) -> Answer) -> Answer {
        let (answer, warnings) = state.withLockedValue { (body(&$0.replay), $0.replay.takeWarnings()) }
        for warning in warnings { warn(warning.text) }
        return answer
    }

    /// The same for a request that the replay may refuse. Throws the error that the handler then gets.
    func ask<Answer>(_ body: (inout Replay) throws -> Answer) throws -> Answer {
        do {
            return try withReplay { replay in Result { try body(&replay) } }.get()
        } catch let refusal as Replay.Refusal {
            throw error(for: refusal)
        }
    }

    private func error(for refusal: Replay.Refusal) -> any Error {
        guard let reason = refusal.reason(for: job) else { return Halted() }
        var reject = JobboardWorker.Reject(reason)
        if case .invalidName = refusal { reject.source = .invalidName }
        return reject
    }

    /// The result of a step as JSON: the stored one, or else what `body` returns, once that is stored.
    func run<Value>(
        _ name: String, keepsError: Bool, options: JobboardWorker.StepOptions?, body: () async throws -> Value,
        encode: (Value) throws -> [UInt8]
    ) async throws -> (json: [UInt8], isEarlier: Bool) {
        guard origin.isInsideStep, let outer = Self.attempted.get() else {
            return try await replayOrRun(name, keepsError: keepsError, options: options, body: body, encode: encode)
        }
        if let kept = withReplay({ $0.takeKept(name, inside: outer) }) { return (try kept.get(), false) }
        do {
            let outcome = try await replayOrRun(name, keepsError: keepsError, options: options, body: body, encode: encode)
            withReplay { $0.keep(.success(outcome.json), of: name, inside: outer) }
            return outcome
        } catch let failed as JobboardWorker.StepFailed where withReplay({ $0.names.contains(Array(name.utf8)) }) {
            // An error that is not recorded has freed the name.
            withReplay { $0.keep(.failure(failed), of: name, inside: outer) }
            throw failed
        }
    }

    private func replayOrRun<Value>(
        _ name: String, keepsError: Bool, options: JobboardWorker.StepOptions?, body: () async throws -> Value,
        encode: (Value) throws -> [UInt8]
    ) async throws -> (json: [UInt8], isEarlier: Bool) {
        let origin = origin
        try options?.validate()
        guard options == nil || !origin.isInsideStep else {
            throw JobboardError(
                .invalidArgument, "step '\(name)' can't have options, since it is retried with the step around it")
        }
        try enter()
        defer { leave() }
        do {
            if let json = try ask({ try $0.step(name, from: origin) }).storedResult() { return (json, true) }
            if origin.isInsideStep { return (try await perform(inner: name, keepsError: keepsError, body, encode), false) }
            let options = options ?? JobboardWorker.StepOptions(attempts: keepsError ? 1 : nil)
            return (try await attempt(name, options: options, body: body, encode: encode), false)
        } catch let failed as JobboardWorker.StepFailed {
            // Before the step leaves, and so before the run can unwind.
            withReplay { $0.failed(step: name) }
            throw failed
        }
    }

    /// A step inside another has no attempts of its own.
    private func perform<Value>(
        inner name: String, keepsError: Bool, _ body: () async throws -> Value, _ encode: (Value) throws -> [UInt8]
    ) async throws -> [UInt8] {
        do { try reserveSpace(for: name) } catch {
            withReplay { $0.abandon(step: name) }
            throw error
        }
        withReplay { $0.beginWork() }
        defer { withReplay { $0.endWork() } }
        watch()
        let value: Value
        do {
            try Task.checkCancellation()
            try await record(marks: withReplay { $0.marks(ofInner: name) })
            value = try await attributingOutput(to: name, body)
        } catch {
            guard keepsError, !(error is Halted), !JobboardWorker.StepFailed.isAboutRun(error),
                HandlerFault.misfit.reason(of: error) == nil
            else {
                voidOutput(of: name)
                withReplay { $0.giveUp(step: name) }
                throw error
            }
            let failure = JobboardWorker.StepFailed(keeping: error, of: name)
            try? await record(marks: withReplay { $0.marks(ofInner: name, hasFailed: true) })
            try await store(name) { NewStep(name, .error(try failure.json())) }
            throw failure
        }
        return try await store(name) { NewStep(name, .value(try encode(value))) }
    }

    func version(_ name: String) async throws -> Bool {
        let step = try ask { try $0.step(ofVersion: name) }
        try enter()
        defer { leave() }
        if let stored = try ask({ try $0.version(step) }).storedResult() { return stored.elementsEqual("true".utf8) }
        let chosen = try await choosePath(step)
        guard !loop.isChecking else { return chosen.value.elementsEqual("true".utf8) }
        if withReplay({ $0.ending != nil }) { throw Halted() }
        try reserveSpace(for: step)
        if origin.isInsideStep { try await record(marks: withReplay { $0.marks(ofInner: step) }) }
        try await store(step) { chosen }
        withReplay { $0.stored(version: step) }
        return chosen.value.elementsEqual("true".utf8)
    }

    private func choosePath(_ step: String) async throws -> NewStep {
        let origin = origin
        var replayed: Int?
        while true {
            if let chosen = withReplay({ $0.choosePath(step, from: origin, replayed: &replayed) }) { return chosen }
            try await waitForBranches(isFinal: true)
        }
    }

    /// Makes sure that at least a mark of the step can be stored.
    func reserveSpace(for name: String) throws {
        try ask { try $0.space.reserve(count: 1, bytes: StepSpace.bytes(ofMark: name), for: name) }
    }

    /// Stores the outcome of work that is done, or else a mark that keeps it from being repeated. Returns the step's value.
    @discardableResult
    func store(_ name: String, _ make: () throws -> NewStep) async throws -> [UInt8] {
        do {
            var step = try make()
            if name.hasPrefix(JobStep.answerPrefix) { step.answer = withReplay { $0.progress.answers[Array(name.utf8)] } }
            try await record(step)
            watch()
            return step.value
        } catch let reject as JobboardWorker.Reject {
            try? await record(NewStep(name, .unstored))
            throw reject
        }
    }

    /// The step's mark must be reserved.
    private func record(_ step: NewStep) async throws {
        try ask { try $0.space.reserve(count: 0, bytes: step.value.count, for: step.name) }
        do {
            try await loop.store(step.name) { () async -> JobboardError? in
                // In a task of its own, which a cancellation does not reach: work that is done should be recorded.
                await Task { await self.recordAfterOutput([step]) }.value
            }
            withReplay { $0.recorded(step) }
        } catch {
            withReplay { $0.space.add(count: 0, bytes: -step.value.count) }
            if !(error is JobboardWorker.Reject) { await recordLate(step) }
            throw error
        }
    }
}

extension Replay.StepAnswer {
    /// Nil if the work must be done.
    /// - Throws: the step's recorded error.
    fileprivate func storedResult() throws -> [UInt8]? {
        switch self {
        case .replay(let json): json
        case .failed(let step): throw JobboardWorker.StepFailed(step)
        case .run: nil
        }
    }
}

extension JobboardWorker.Reject {
    /// Work whose result can't be stored would otherwise be repeated each time that the job is restored.
    package init(unstored step: String, of job: JobID, on board: String) {
        let command = Self.command(restoring: job, on: board, from: step)
        self.init("step '\(step)' has run before, but its result couldn't be stored; to repeat it, run: \(command)")
    }

    static func command(restoring job: JobID, on board: String, from step: String) -> String {
        "jobboard restore \(job) \(ShellWord.option("--board", board)) \(ShellWord.option("--from-step", step))"
    }
}
