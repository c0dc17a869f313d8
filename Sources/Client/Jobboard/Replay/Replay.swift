import BoardRules

/// The decisions of one run of a workflow's handler.
///
/// A handler runs from the top after each suspension and failure. So each of its requests, such as `step("charge")` or
/// `sleep("nap")`, must be matched with the steps that earlier runs have recorded, and is then replayed, run, recorded, made to
/// wait, or refused. This value has no task, lock, clock or I/O: `StepStore` carries out its answers for
/// handlers, and `ScriptReplay` asks it for scripts. The cases in `Tests/Conformance/transcripts/replay` specify them.
struct Replay: Sendable {
    /// Where in the handler a request comes from.
    struct Origin: Sendable {
        /// Only equality matters. A later task may get the number of one that has ended.
        let task: Int
        var isInsideStep = false
    }

    /// Why a request is a mistake.
    enum Refusal: Error, Sendable {
        case usedTwice(step: String)
        /// The request ends the run, for the reason in `ending`.
        case ended
        case invalidName(String)
        /// No job could make the request.
        case invalid(String)
        /// An earlier run has done the step's work, but could not store the result.
        case unstored(step: String)
        /// The job has no space for the step.
        case full(step: String)
    }

    struct Warning: Sendable {
        enum Subject: Sendable { case otherChild, cancelledWait, unreadSignal }

        let subject: Subject
        let text: String
    }

    /// The recorded errors that the handler has got.
    struct ThrownErrors: Sendable {
        /// For each step whose error was thrown, the steps that have failed with it.
        var groups: [String: [String]] = [:]
        /// The steps whose errors the handler has got, and that the cluster doesn't know to be handled.
        var raised: [String] = []

        /// The steps that have failed with the errors that the handler got from these steps.
        func failures(behind steps: [String]) -> [String] { Set(steps.flatMap { groups[$0] ?? [] }).sorted() }
    }

    /// What this run has done so far.
    struct Progress: Sendable {
        /// It has asked for a step or a wait.
        var hasAsked = false
        /// It has recorded a step that is not a library's own.
        var hasRecorded = false
        var hasFailedAttempt = false
        var hasBegunNewStep = false
        /// It has posted or signalled outside a step.
        var hasWritten = false
        /// For each topic that it has emitted to outside steps, the task that did so first.
        var emitters: [String: Int] = [:]
        /// It has saved a checkpoint outside steps.
        var hasSavedCheckpoint = false
        /// Why its output allows no step.
        var barToSteps: String?
        /// The handler has got a cancellation in place of an outcome.
        var hasCancelledRequest = false
        /// For each task, the offsets of the earlier runs' steps that it has asked for.
        var offsets: [Int: [Int]] = [:]
        /// The highest offset of an earlier run's step with a function that it has asked for.
        var lastResult = -1
        /// It has passed the steps from this offset on; nil once it has begun new work.
        var endOfUnreplayed: Int? = .max
        /// The space that is reserved for the mark of its latest output.
        var markOfOutputBytes = 0
        /// The requests that it has answered, by the name of the step that is the answer.
        var answers: [[UInt8]: BoardRules.StepAnswer] = [:]
    }

    static let limits = BoardLimits()

    let claim: Claim
    var gate = SuspensionGate()
    var news: StepNews
    var space: StepSpace
    /// The steps that this run has begun, except for those that threw. Names compare by bytes.
    var names: Set<[UInt8]> = []
    var progress = Progress()
    var attempts: StepAttempts
    var waitCounts = WaitCounts()
    /// The waits for signals that this run has asked for, and whose values it has not got.
    var unread: Set<[UInt8]> = []
    /// What this run has come to, and left without an outcome.
    var abandoned: (waits: [String], steps: Set<[UInt8]>) = ([], [])
    var thrown = ThrownErrors()
    var decisions = Decisions()
    var ending: Ending?
    /// Nil if the job's earlier runs have recorded their errors.
    var unrecorded: UnrecordedErrors?
    var warnings: (untaken: [Warning], texts: Set<String>) = ([], [])

    init(_ values: JobWorkflow.Values, checkpoint: StepEnvelope) {
        claim = Claim(values.steps, checkpoint: checkpoint)
        attempts = StepAttempts(values.steps)
        news = StepNews(values)
        space = StepSpace(count: values.entryCount, bytes: values.entryBytes)
        let lacksMark = values.lacksUnrecordedErrorsMark(checkpoint: checkpoint)
        if lacksMark { space.add(count: 1, bytes: StepSpace.bytes(ofMark: JobStep.unrecordedErrorsMark) + 4) }
        if lacksMark || claim[JobStep.unrecordedErrorsMark] != nil { unrecorded = UnrecordedErrors(claim) }
        waitCounts.matcher = unrecorded == nil ? WaitMatcher(concurrentIn: values.steps) : WaitMatcher(values.steps)
    }

    /// Whether the job has a step of the handler, from this run or an earlier one.
    var hasSteps: Bool { claim.hasSteps || progress.hasRecorded || progress.hasFailedAttempt }

    /// The step as this run last saw it, except for results that the run has recorded itself.
    func step(named name: String) -> JobStep? { news.steps[Array(name.utf8)] ?? claim[name] }

    /// The warnings since the last call. A run gives each text once.
    mutating func takeWarnings() -> [Warning] {
        defer { warnings.untaken = [] }
        return warnings.untaken
    }

    mutating func warn(_ subject: Warning.Subject, _ text: String) {
        if warnings.texts.insert(text).inserted { warnings.untaken.append(Warning(subject: subject, text: text)) }
    }

    /// Takes the name for this run, and returns the step that an earlier run has recorded under it.
    mutating func take(_ name: String, for kind: JobStep.Kind) throws(Refusal) -> JobStep? {
        guard !progress.hasWritten else {
            end(with: .reject("the handler has posted or signalled before its step '\(name)'; \(Self.adviceOnWrites)"))
            throw .ended
        }
        if let reason = progress.barToSteps {
            end(with: .reject("the step '\(name)' is refused, since \(reason)"))
            throw .ended
        }
        progress.hasAsked = true
        guard names.insert(Array(name.utf8)).inserted else { throw .usedTwice(step: name) }
        if kind == .signal { unread.insert(Array(name.utf8)) }
        let step: JobStep? = step(named: name)
        let found: JobStep.Kind = step?.kind ?? (claim.checkpoint.result(of: name) == nil ? kind : .value)
        guard found == kind else {
            throw mismatch("step '\(name)' was recorded as a \(found.word), but the code now has a \(kind.word); rename it")
        }
        return step
    }

    static func isRecordable(_ name: String) -> Bool {
        (1...limits.nameBytes).contains(name.utf8.count) && !name.hasControlCharacter
    }

    static func problem(withName name: String, _ what: String) -> String? {
        guard !isRecordable(name) else { return nil }
        return "\(what) must be 1 to \(limits.nameBytes) bytes without control characters, not \(String(reflecting: name))"
    }

    mutating func check(stepName name: String, _ what: String = "a step's name") throws(Refusal) {
        guard let problem = Self.problem(withName: name, what) else { return }
        guard unrecorded == nil else { throw mismatch(problem) }
        throw .invalidName(problem)
    }
}
