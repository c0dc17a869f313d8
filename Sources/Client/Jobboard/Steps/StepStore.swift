import BoardRules
import Logging
import NIOConcurrencyHelpers

/// The steps of a job during one run. They are recorded if the board can do that, and otherwise kept in the checkpoint.
final class StepStore: Sendable {
    struct State: Sendable {
        /// The steps that this run has begun, except for those that threw. Names compare by bytes.
        var names: Set<[UInt8]> = []
        var hasBegunSteps = false
        /// Whether this run has recorded a step that is not a library's own.
        var hasProgressed = false
        /// Nil until the first wait.
        var waitNames: WaitNames?
        var branches = Branches()
        var news: StepNews
        /// How many steps are doing their work.
        var working = 0
        var watcher: Watcher?
        /// The waits for signals that this run has asked for, and whose values it has not got.
        var unread: Set<[UInt8]> = []
        var cancelledWaits: [String] = []
        var thrown = ThrownErrors()
        /// Work that is done, and could not be recorded yet after the claim was lost.
        var late: [NewStep] = []
        var versions: [[UInt8]: (answer: Bool, isStored: Bool)] = [:]
        /// What counts towards the job's limits, with space for the steps that are running.
        var count = 0
        var bytes = 0
    }

    /// The recorded errors that the handler has got.
    struct ThrownErrors: Sendable {
        /// For each step whose error was thrown, the steps that have failed with it.
        var groups: [String: [String]] = [:]
        /// The failed children since which the handler has neither waited nor called.
        var children: [JobStep] = []
    }

    /// The store whose step the current task is running.
    static let enclosing = TaskLocal<ObjectIdentifier?>(wrappedValue: nil)
    static let limits = BoardLimits()

    let job: Job
    let loop: JobLoop
    let checkpoints: CheckpointStore
    let gate = SuspensionGate()
    let state: NIOLockedValueBox<State>
    /// The steps as the claim has shown them.
    let claimed: StepList
    let claimedAt = ContinuousClock.now
    /// The names of those that are true versions.
    let versions: [[UInt8]]
    private let offsets: [[UInt8]: Int]
    private let warnings = NIOLockedValueBox<Set<String>>([])

    init(_ job: Job, loop: JobLoop) {
        let values = job.workflow?.values ?? JobWorkflow.Values()
        var offsets: [[UInt8]: Int] = [:]
        for (offset, step) in values.steps.enumerated() { offsets[Array(step.name.utf8)] = offset }
        self.job = job
        self.loop = loop
        self.offsets = offsets
        claimed = values.steps
        versions = values.steps.filter(\.isTrueVersion).map { Array($0.name.utf8) }
        checkpoints = CheckpointStore(job, loop: loop) { (name: String) -> Bool in
            guard let offset = offsets[Array(name.utf8)] else { return false }
            return values.steps[offset].state == .done
        }
        state = NIOLockedValueBox(State(news: StepNews(values), count: values.entryCount, bytes: values.entryBytes))
    }

    func offset(of name: String) -> Int? { offsets[Array(name.utf8)] }

    /// The step as this run last saw it, except for results that it has recorded itself.
    func step(named name: String) -> JobStep? {
        state.withLockedValue { $0.news.steps[Array(name.utf8)] } ?? offset(of: name).map { claimed[$0] }
    }

    var isInsideStep: Bool { Self.enclosing.get() == ObjectIdentifier(self) }

    /// Logs each text once in a run.
    func warn(_ text: String) {
        guard warnings.withLockedValue({ $0.insert(text).inserted }) else { return }
        loop.logger.warning("\(text)", metadata: ["jobboard.job": "\(job.id)"])
    }

    /// A `SavedOutcome` that didn't fit into the checkpoint.
    var refusedOutcome: [UInt8]? { offset(of: SavedOutcome.step).map { claimed[$0].value } }

    /// Takes the name for this run, and returns the step that an earlier run has recorded under it.
    func begin(_ name: String, _ kind: JobStep.Kind) throws -> JobStep? {
        let isNew = state.withLockedValue { (state: inout State) -> Bool in
            state.hasBegunSteps = true
            guard state.names.insert(Array(name.utf8)).inserted else { return false }
            if kind == .signal { state.unread.insert(Array(name.utf8)) }
            return true
        }
        guard isNew else { throw JobboardWorker.Reject("the step name '\(name)' is used twice in one run") }
        let step: JobStep? = step(named: name)
        let found: JobStep.Kind = step?.kind ?? (checkpoints.result(of: name) == nil ? kind : .value)
        guard found == kind else {
            throw JobboardWorker.Reject(
                "step '\(name)' was recorded as a \(found.name), but the handler now asks for a \(kind.name); rename it")
        }
        return step
    }

    /// The result of a step as JSON: the stored one, or else what `body` returns, once that is stored.
    func run<Value>(
        _ name: String, keepsError: Bool, body: () async throws -> Value, encode: (Value) throws -> [UInt8]
    ) async throws -> (json: [UInt8], isEarlier: Bool) {
        try gate.enter()
        defer { gate.leave() }
        state.withLockedValue { $0.branches.note(Branches.current, running: name, recordedAt: offset(of: name)) }
        do {
            let result = try await perform(name, keepsError: keepsError, body: body, encode: encode)
            gate.note(nil, of: name)
            return result
        } catch {
            gate.note(error, of: name)
            state.withLockedValue { $0.branches.note(Branches.current, failing: name) }
            if error is JobboardWorker.StepFailed { note(failed: [name]) }
            throw error
        }
    }

    private func perform<Value>(
        _ name: String, keepsError: Bool, body: () async throws -> Value, encode: (Value) throws -> [UInt8]
    ) async throws -> (json: [UInt8], isEarlier: Bool) {
        let earlier = try begin(name, .value)
        let isRecorded: Bool
        do {
            // The Python worker keeps a result in the checkpoint if an error or a mark has taken the name.
            if earlier?.state != .done, let stored = checkpoints.result(of: name) { return (stored, true) }
            if let earlier { return (try result(of: earlier), true) }
            isRecorded = try await prepare(name, keepsError: keepsError)
        } catch {
            if !(error is JobboardWorker.StepFailed) { state.withLockedValue { _ = $0.names.remove(Array(name.utf8)) } }
            throw error
        }
        warnBeforeNewWork()
        state.withLockedValue { $0.working += 1 }
        defer { state.withLockedValue { $0.working -= 1 } }
        watch()
        let value: Value
        do {
            try Task.checkCancellation()
            value = try await Self.enclosing.withValue(ObjectIdentifier(self)) { try await body() }
        } catch {
            if keepsError, let failure = JobboardWorker.StepFailed(keeping: error, of: name) {
                try await store(name, isRecorded: true) { NewStep(name, .error(try failure.json())) }
                throw failure
            }
            state.withLockedValue { _ = $0.names.remove(Array(name.utf8)) }
            if isRecorded { release(count: 1, bytes: Self.bytes(ofMark: name)) }
            throw error
        }
        return (try await store(name, isRecorded: isRecorded) { NewStep(name, .value(try encode(value))) }, false)
    }

    func result(of step: JobStep) throws -> [UInt8] {
        switch step.state {
        case .failed: throw JobboardWorker.StepFailed(step)
        case .unstored: throw JobboardWorker.Reject(unstored: step.name, of: job.id, on: job.board)
        default: return step.value
        }
    }

    /// Makes sure that at least a mark of the step can be stored. Returns whether it will be recorded.
    func prepare(_ name: String, keepsError: Bool) async throws -> Bool {
        guard !checkpoints.isUnstored(name) else { throw JobboardWorker.Reject(unstored: name, of: job.id, on: job.board) }
        if keepsError {
            try await requireRecords(for: name)
        } else {
            // The checkpoint takes any name, as it did in 0.3.0.
            guard Self.isRecordable(name), try await loop.recordsSteps(of: job, mayRemember: true) else {
                try await checkpoints.prepare(name)
                return false
            }
        }
        try reserve(count: 1, bytes: Self.bytes(ofMark: name), for: name)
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
        try reserve(count: 0, bytes: step.value.count, for: step.name)
        do {
            try await loop.store(step.name) { () async -> JobboardError? in
                // In a task of its own, which a cancellation does not reach: work that is done should be recorded.
                await Task { [loop, job] in await loop.record([step], of: job) }.value
            }
            if !JobStep.isInternal(name: step.name) { state.withLockedValue { $0.hasProgressed = true } }
        } catch {
            release(count: 0, bytes: step.value.count)
            if !(error is JobboardWorker.Reject) { await recordLate(step) }
            throw error
        }
    }

    /// For the steps that a checkpoint can't hold.
    func requireRecords(for name: String) async throws {
        try Self.check(name, "a step's name")
        guard try await loop.recordsSteps(of: job, mayRemember: false) else {
            throw JobboardError(
                .unsupported, "step '\(name)' needs format 4; upgrade all nodes and run 'jobboard upgrade finalize'")
        }
    }

    static func check(_ name: String, _ what: String) throws {
        guard !isRecordable(name) else { return }
        throw JobboardWorker.Reject(
            "\(what) must be 1 to \(limits.nameBytes) bytes without control characters, not \(String(reflecting: name))")
    }

    private static func isRecordable(_ name: String) -> Bool {
        (1...limits.nameBytes).contains(name.utf8.count) && !name.hasControlCharacter
    }

    // MARK: Space

    static func bytes(ofMark name: String) -> Int { StateCost.step + name.utf8.count }

    func reserve(count: Int, bytes: Int, for name: String) throws {
        let fits = state.withLockedValue { (state: inout State) -> Bool in
            guard state.count + count <= Self.limits.steps, state.bytes + bytes <= Self.limits.stepBytes else { return false }
            state.count += count
            state.bytes += bytes
            return true
        }
        guard !fits else { return }
        let full = StoredRefusal(.stepsFull, ["\(job.id)", "\(Self.limits.steps)", "\(Self.limits.stepBytes)"]).error
        throw JobboardWorker.Reject("can't store step '\(name)': \(full)")
    }

    func release(count: Int, bytes: Int) {
        state.withLockedValue { (state: inout State) in
            state.count -= count
            state.bytes -= bytes
        }
    }
}

extension JobboardWorker.Reject {
    /// Work whose result can't be stored would otherwise be repeated each time that the job is restored.
    package init(unstored step: String, of job: JobID, on board: String) {
        let word = "'" + step.split(separator: "'", omittingEmptySubsequences: false).joined(separator: #"'\''"#) + "'"
        self.init(
            "step '\(step)' has run before, but its result couldn't be stored; to repeat it, run: "
                + "jobboard restore \(job) --board \(board) --from-step \(word)")
    }
}
