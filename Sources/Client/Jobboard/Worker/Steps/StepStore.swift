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
    }

    /// The store whose step the current task is running.
    static let enclosing = TaskLocal<ObjectIdentifier?>(wrappedValue: nil)

    let job: Job
    let loop: JobLoop
    let checkpoints: CheckpointStore
    let state: NIOLockedValueBox<State>
    let claimedAt = ContinuousClock.now
    /// The handler's timeout or the job's `maxRun`, whichever is shorter, on the worker's clock.
    let timeLimit: (start: Duration, length: Duration)?

    init(_ job: Job, loop: JobLoop) {
        let replay = Replay(job.workflow?.values ?? JobWorkflow.Values(), hasRaces: job.ownerSeesRaces)
        self.job = job
        self.loop = loop
        let limit = loop.options.timeout.map { min($0, job.maxRun ?? $0) } ?? job.maxRun
        timeLimit = limit.map { (loop.clock.now, $0) }
        checkpoints = CheckpointStore(job, loop: loop) { replay.claim[$0]?.state == .done }
        state = NIOLockedValueBox(State(replay: replay))
    }

    var guesses: any Guesses { loop.configuration.guesses }

    var origin: Replay.Origin {
        Replay.Origin(branch: guesses.currentBranch, isInsideStep: Self.enclosing.get() == ObjectIdentifier(self))
    }

    /// A `SavedOutcome` that didn't fit into the checkpoint.
    var refusedOutcome: [UInt8]? { withReplay { $0.claim[SavedOutcome.step]?.value } }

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
        switch refusal {
        case .usedTwice(let name): return JobboardWorker.Reject("the step name '\(name)' is used twice in one run")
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
        _ name: String, keepsError: Bool, body: () async throws -> Value, encode: (Value) throws -> [UInt8]
    ) async throws -> (json: [UInt8], isEarlier: Bool) {
        try enter()
        defer { leave() }
        let branch = guesses.currentBranch
        let checkpoint = checkpoints.envelope
        var failure: (any Error)?
        // Before the step leaves, and so before the run can unwind.
        defer { withReplay { $0.ended(step: name, in: branch, error: failure, isKept: failure is JobboardWorker.StepFailed) } }
        do {
            if let json = try ask({ try $0.step(name, in: branch, checkpoint: checkpoint) }).storedResult() {
                return (json, true)
            }
            return (try await perform(name, in: branch, keepsError: keepsError, body: body, encode: encode), false)
        } catch {
            failure = error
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
            let isAboutRun = JobboardWorker.StepFailed.isAboutRun(error)
            let isKept = withReplay { $0.raised(in: name, keepsError: keepsError, isAboutRun: isAboutRun, hasMark: isRecorded) }
            guard isKept else { throw error }
            let failure = JobboardWorker.StepFailed(keeping: error, of: name)
            try await store(name, isRecorded: true) { NewStep(name, .error(try failure.json())) }
            throw failure
        }
        return try await store(name, isRecorded: isRecorded) { NewStep(name, .value(try encode(value))) }
    }

    func version(_ name: String) async throws -> Bool {
        let step = try ask { _ in try Replay.step(ofVersion: name) }
        try enter()
        defer { leave() }
        let branch = guesses.currentBranch
        let checkpoint = checkpoints.envelope
        // A true step would keep the job from the claims of any other board.
        let mayRecord = loop.board is any RacingJobBoard
        let stored = try ask { try $0.version(step, in: branch, checkpoint: checkpoint, mayRecord: mayRecord) }.storedResult()
        if let stored { return stored.elementsEqual("true".utf8) }
        let chosen = try await choosePath(step, in: branch)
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
            try await guesses.waitForBranches(isFinal: true)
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
    private func store(_ name: String, isRecorded: Bool, _ make: () throws -> NewStep) async throws -> [UInt8] {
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
        let word = "'" + step.split(separator: "'", omittingEmptySubsequences: false).joined(separator: #"'\''"#) + "'"
        return "jobboard restore \(job) --board \(board) --from-step \(word)"
    }
}
