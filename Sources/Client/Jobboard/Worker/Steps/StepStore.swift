import BoardRules
import Logging
import NIOConcurrencyHelpers

/// Carries out the decisions of a `Replay` during one run: it has the lock, the tasks, the timers and the requests. Steps are
/// recorded if the board can do that, and otherwise kept in the checkpoint.
final class StepStore: Sendable {
    struct State: Sendable {
        var replay: Replay
        /// The tasks that wait until the gate is idle or releases them, by ticket.
        var sleepers: [Int: AsyncStream<Void>.Continuation] = [:]
        var watcher: Watcher?
        /// Work that is done, and could not be recorded yet after the claim was lost.
        var late: [NewStep] = []
        /// In a strict run, why an outcome could not be recorded.
        var lossOfClaim: (any Error)?
        /// In a strict run with a timeout: when the last request ended, and whether the code after it has run for too long.
        var startOfStretch = Duration.zero
        var hasTimedOut = false
        /// Why the result of a child could not be read.
        var failedRead: JobboardError?
    }

    /// The store whose step the current task is running.
    static let enclosing = TaskLocal<ObjectIdentifier?>(wrappedValue: nil)
    /// The strict step whose attempt the current task is running.
    static let attempted = TaskLocal<String?>(wrappedValue: nil)
    /// The store whose handler the current task is running. Nil if its writes need no check.
    static let handling = TaskLocal<StepStore?>(wrappedValue: nil)

    let job: Job
    let loop: JobLoop
    let checkpoints: CheckpointStore
    let state: NIOLockedValueBox<State>
    let claimedAt = ContinuousClock.now
    let isStrict: Bool
    /// In a strict run, the reasons for holding the job without waiting for its handler.
    let overdue: (stream: AsyncStream<String>, continuation: AsyncStream<String>.Continuation)?
    /// The handler's timeout or the job's `maxRun`, whichever is shorter, on the worker's clock. In a strict run, only the
    /// latter.
    let timeLimit: (start: Duration, length: Duration)?

    init(_ job: Job, loop: JobLoop) {
        let isStrict = loop.isStrict(job)
        let replay = Replay(job.workflow?.values ?? JobWorkflow.Values(), hasRaces: job.ownerSeesRaces, isStrict: isStrict)
        self.isStrict = isStrict
        overdue = isStrict ? AsyncStream.makeStream(of: String.self) : nil
        self.job = job
        self.loop = loop
        let limit = (isStrict ? nil : loop.options.timeout).map { min($0, job.maxRun ?? $0) } ?? job.maxRun
        timeLimit = limit.map { (loop.clock.now, $0) }
        checkpoints = CheckpointStore(job, loop: loop) { replay.claim[$0]?.state == .done }
        state = NIOLockedValueBox(State(replay: replay, startOfStretch: isStrict ? loop.clock.now : .zero))
    }

    var guesses: any Guesses { loop.configuration.guesses }

    var origin: Replay.Origin {
        Replay.Origin(branch: currentBranch, isInsideStep: Self.enclosing.get() == ObjectIdentifier(self))
    }

    /// A strict run doesn't tell tasks apart, so any request may come from beside the root.
    private var currentBranch: Branches.ID { isStrict ? 1 : guesses.currentBranch }

    /// Whether earlier runs have recorded steps.
    var hasRecord: Bool { withReplay { !$0.claim.steps.isEmpty } || !checkpoints.envelope.stepNames.isEmpty }

    var failedRead: JobboardError? { state.withLockedValue { $0.failedRead } }

    func call(_ handler: JobboardWorker.Handler, with context: JobboardWorker.Context) async throws -> JobboardWorker.Verdict {
        if !isStrict { withReplay { [branch = currentBranch] in $0.branches.root = branch } }
        guard isStrict || job.workflow != nil else { return try await handler(context) }
        return try await Self.handling.withValue(self) { try await handler(context) }
    }

    /// A `SavedOutcome` that didn't fit into the checkpoint.
    var refusedOutcome: [UInt8]? { withReplay { $0.claim[SavedOutcome.step]?.value } }

    func warn(_ text: String) { loop.logger.warning("\(text)", metadata: ["jobboard.job": "\(job.id)"]) }

    /// Calls the replay under the lock, and logs its warnings.
    func withReplay<Answer>(_ body: (inout Replay) -> Answer) -> Answer {
        let (answer, warnings, hint) = state.withLockedValue {
            (body(&$0.replay), $0.replay.takeWarnings(), $0.replay.warnings.hint.take())
        }
        for warning in warnings { warn(warning.text) }
        if let hint, loop.isFirstWarning(hint) { warn("\(hint); strict prevents that") }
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
        switch refusal {
        case .usedTwice(let name): return JobboardWorker.Reject("the step name '\(name)' is used twice in one run")
        case .changed where isStrict: return Halted()
        case .changed(let reason), .invalid(let reason): return JobboardWorker.Reject(reason)
        case .unstored(let name): return JobboardWorker.Reject(unstored: name, of: job.id, on: job.board)
        case .unsupported(let request): return loop.lackOfRaces(request)
        case .full(let name):
            let full = StoredRefusal(.stepsFull, ["\(job.id)", "\(Replay.limits.steps)", "\(Replay.limits.stepBytes)"]).error
            return JobboardWorker.Reject("can't store step '\(name)': \(full)")
        }
    }

    /// The result of a step as JSON: the stored one, or else what `body` returns, once that is stored.
    func run<Value>(
        _ name: String, keepsError: Bool, options: JobboardWorker.StepOptions?, body: () async throws -> Value,
        encode: (Value) throws -> [UInt8]
    ) async throws -> (json: [UInt8], isEarlier: Bool) {
        guard isStrict, origin.isInsideStep, let outer = Self.attempted.get() else {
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
        let branch = origin.branch
        // A step inside another is retried with that one.
        let hasAttempts = isStrict && !origin.isInsideStep
        try options?.validate()
        guard options == nil || hasAttempts else {
            throw JobboardError(.invalidArgument, "the options of step '\(name)' need strict, and a step outside any other")
        }
        try enter()
        defer { leave() }
        let checkpoint = checkpoints.envelope
        var failure: (any Error)?
        // Before the step leaves, and so before the run can unwind.
        defer { withReplay { $0.ended(step: name, in: branch, error: failure, isKept: failure is JobboardWorker.StepFailed) } }
        do {
            if let json = try ask({ try $0.step(name, in: branch, checkpoint: checkpoint) }).storedResult(isStrict: isStrict) {
                return (json, true)
            }
            guard hasAttempts else {
                return (try await perform(name, in: branch, keepsError: keepsError, body: body, encode: encode), false)
            }
            let options = options ?? JobboardWorker.StepOptions(attempts: keepsError ? 1 : nil)
            return (try await attempt(name, options: options, in: branch, body: body, encode: encode), false)
        } catch {
            if !isStrict || error is JobboardWorker.StepFailed { failure = error }
            throw error
        }
    }

    private func perform<Value>(
        _ name: String, in branch: Branches.ID, keepsError: Bool, body: () async throws -> Value,
        encode: (Value) throws -> [UInt8]
    ) async throws -> [UInt8] {
        let isRecorded: Bool
        do {
            isRecorded = try await prepare(name, keepsError: keepsError)
        } catch {
            withReplay { $0.abandon(step: name) }
            throw error
        }
        withReplay { $0.beginWork(in: branch) }
        defer { withReplay { $0.endWork(in: branch) } }
        watch()
        let value: Value
        do {
            try Task.checkCancellation()
            value = try await Self.enclosing.withValue(ObjectIdentifier(self)) { try await body() }
        } catch {
            let isAboutRun = JobboardWorker.StepFailed.isAboutRun(error) || StrictFault.reason(ofMisfit: error) != nil
            let isKept = withReplay { $0.raised(in: name, keepsError: keepsError, isAboutRun: isAboutRun, hasMark: isRecorded) }
            guard isKept else { throw error }
            let failure = JobboardWorker.StepFailed(keeping: error, of: name, isStrict: isStrict)
            try await store(name, isRecorded: true) { NewStep(name, .error(try failure.json())) }
            throw failure
        }
        return try await store(name, isRecorded: isRecorded) { NewStep(name, .value(try encode(value))) }
    }

    func version(_ name: String) async throws -> Bool {
        let step = try ask { _ in try Replay.step(ofVersion: name) }
        try enter()
        defer { leave() }
        let branch = currentBranch
        let checkpoint = checkpoints.envelope
        // A true step would keep the job from the claims of any other board.
        let mayRecord = loop.board is any RacingJobBoard
        let stored = try ask { try $0.version(step, in: branch, checkpoint: checkpoint, mayRecord: mayRecord) }
            .storedResult(isStrict: isStrict)
        if let stored { return stored.elementsEqual("true".utf8) }
        let chosen = try await choosePath(step, in: branch)
        guard !loop.isChecking else { return chosen.value.elementsEqual("true".utf8) }
        if withReplay({ $0.strict?.ending != nil }) { throw Halted() }
        if !mayRecord { try await checkpoints.prepare(step) }
        let isRecorded = mayRecord ? try await prepare(step, keepsError: false) : false
        try await store(step, isRecorded: isRecorded) { chosen }
        withReplay { $0.stored(version: step) }
        return chosen.value.elementsEqual("true".utf8)
    }

    private func choosePath(_ step: String, in branch: Branches.ID) async throws -> NewStep {
        var replayed: Int?
        while true {
            let checkpoint = checkpoints.envelope
            let chosen = withReplay { $0.choosePath(step, in: branch, checkpoint: checkpoint, replayed: &replayed) }
            if let chosen { return chosen }
            try await waitForBranches(isFinal: true)
        }
    }

    /// Makes sure that at least a mark of the step can be stored. Returns whether the step will be recorded.
    private func prepare(_ name: String, keepsError: Bool) async throws -> Bool {
        if keepsError {
            try await requireRecords(for: name)
        } else {
            // The checkpoint takes any name, as it did in 0.3.0.
            guard Replay.isRecordable(name), try await loop.recordsSteps(of: job, mayRemember: true) else {
                try await checkpoints.prepare(name)
                return false
            }
        }
        try ask { try $0.space.reserve(count: 1, bytes: StepSpace.bytes(ofMark: name), for: name) }
        return true
    }

    /// Stores the outcome of work that is done, or else a mark that keeps it from being repeated. Returns the step's value.
    @discardableResult
    func store(_ name: String, isRecorded: Bool, _ make: () throws -> NewStep) async throws -> [UInt8] {
        do {
            let step = try make()
            if isRecorded { try await record(step) } else { try await checkpoints.add(step.value, of: name) }
            watch()
            return step.value
        } catch let reject as JobboardWorker.Reject {
            if isRecorded { try? await record(NewStep(name, .unstored)) } else { try? await checkpoints.markUnstored(name) }
            throw reject
        }
    }

    /// The step's mark must be reserved.
    private func record(_ step: NewStep) async throws {
        try ask { try $0.space.reserve(count: 0, bytes: step.value.count, for: step.name) }
        do {
            try await loop.store(step.name) { () async -> JobboardError? in
                // In a task of its own, which a cancellation does not reach: work that is done should be recorded.
                await Task { [loop, job] in await loop.record([step], of: job) }.value
            }
            withReplay { $0.recorded(step) }
        } catch {
            withReplay { $0.space.add(count: 0, bytes: -step.value.count) }
            if !(error is JobboardWorker.Reject) { await recordLate(step) }
            throw error
        }
    }

    /// For the steps that a checkpoint can't hold.
    func requireRecords(for name: String) async throws {
        try ask { _ in try Replay.check(name, "a step's name") }
        guard try await loop.recordsSteps(of: job, mayRemember: false) else {
            throw JobboardError(
                .unsupported, "step '\(name)' needs format 4; upgrade all nodes and run 'jobboard upgrade finalize'")
        }
    }
}

extension Replay.StepAnswer {
    /// Nil if the work must be done.
    /// - Throws: the step's kept error.
    fileprivate func storedResult(isStrict: Bool) throws -> [UInt8]? {
        switch self {
        case .replay(let json): json
        case .failed(let step): throw JobboardWorker.StepFailed(step, isStrict: isStrict)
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
        let word = "'" + step.split(separator: "'", omittingEmptySubsequences: false).joined(separator: #"'\''"#) + "'"
        return "jobboard restore \(job) --board \(board) --from-step \(word)"
    }
}
