import BoardRules

/// The decisions of one run of a workflow's handler.
///
/// A handler runs from the top after each suspension and failure. So each of its requests, such as `step("charge")` or
/// `sleep("nap")`, must be matched with the steps that earlier runs have recorded, and is then replayed, run, recorded, made to
/// wait, or refused. This value has no task, lock, clock or I/O: `StepStore` carries out its answers, and the cases in
/// `Tests/Conformance/transcripts/replay` specify them.
struct Replay: Sendable {
    /// What the claim has shown.
    struct Claim: Sendable {
        let steps: StepList
        /// Whether the cluster and the worker's board have the races and `continueWith` of format 5.
        let hasRaces: Bool
        /// The names of the versions whose new path the job has taken.
        let trueVersions: [[UInt8]]
        private var offsets: [[UInt8]: Int] = [:]

        init(_ values: JobWorkflow.Values, hasRaces: Bool) {
            steps = values.steps
            self.hasRaces = hasRaces
            trueVersions = steps.filter(\.isTrueVersion).map { Array($0.name.utf8) }
            for (offset, step) in steps.enumerated() { offsets[Array(step.name.utf8)] = offset }
        }

        func offset(of name: String) -> Int? { offsets[Array(name.utf8)] }

        subscript(name: String) -> JobStep? { offset(of: name).map { steps[$0] } }
    }

    /// Why a request is a mistake.
    enum Refusal: Error, Sendable {
        case usedTwice(step: String)
        /// The request doesn't fit what an earlier run has recorded.
        case changed(String)
        /// No job could make the request.
        case invalid(String)
        /// An earlier run has done the step's work, but could not store the result.
        case unstored(step: String)
        /// The job has no space for the step.
        case full(step: String)
        /// The request needs format 5.
        case unsupported(request: String)
    }

    struct Warning: Sendable {
        enum Subject: Sendable { case renamed, ambiguous, otherChild, olderCode, cancelledWait, unreadSignal }

        let subject: Subject
        let text: String
    }

    /// The recorded errors that the handler has got.
    struct ThrownErrors: Sendable {
        /// For each step whose error was thrown, the steps that have failed with it.
        var groups: [String: [String]] = [:]
        /// The failed children since which the handler has neither waited nor called.
        var children: [JobStep] = []
        /// Whether the run has told the cluster of errors that it has not handled.
        var hasUnhandled = false

        /// The steps that have failed with the errors that the handler got from these steps.
        func failures(behind steps: [String]) -> [String] { Set(steps.flatMap { groups[$0] ?? [] }).sorted() }
    }

    static let limits = BoardLimits()

    let claim: Claim
    var gate = SuspensionGate()
    var branches = Branches()
    var news: StepNews
    var space: StepSpace
    /// The steps that this run has begun, except for those that threw. Names compare by bytes.
    var names: Set<[UInt8]> = []
    /// Whether this run has begun any step, and whether it has recorded one that is not a library's own.
    var progress = (hasBegun: false, hasRecorded: false)
    /// Nil until the first wait.
    var waitNames: WaitNames?
    /// The branch of each step whose function is running, or whose outcome is being stored.
    var working: [Branches.ID] = []
    /// The waits for signals that this run has asked for, and whose values it has not got.
    var unread: Set<[UInt8]> = []
    /// What this run has come to, and left without an outcome.
    var abandoned: (waits: [String], steps: Set<[UInt8]>) = ([], [])
    var thrown = ThrownErrors()
    var versions: [[UInt8]: (answer: Bool, isStored: Bool)] = [:]
    /// Nil unless the run follows the rules of strict apps.
    var strict: Strict?
    /// `hint`: a fault of this run that strict would have prevented, until it is logged.
    var warnings: (untaken: [Warning], texts: Set<String>, hint: String?) = ([], [], nil)

    init(_ values: JobWorkflow.Values, hasRaces: Bool, isStrict: Bool = false) {
        claim = Claim(values, hasRaces: hasRaces)
        strict = isStrict ? Strict(values.steps) : nil
        news = StepNews(values)
        space = StepSpace(count: values.entryCount, bytes: values.entryBytes)
    }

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
    mutating func take(_ name: String, for kind: JobStep.Kind, checkpoint: StepEnvelope) throws(Refusal) -> JobStep? {
        progress.hasBegun = true
        guard names.insert(Array(name.utf8)).inserted else { throw .usedTwice(step: name) }
        if kind == .signal { unread.insert(Array(name.utf8)) }
        let step: JobStep? = step(named: name)
        let found: JobStep.Kind = step?.kind ?? (checkpoint.result(of: name) == nil ? kind : .value)
        guard found == kind else {
            throw mismatch(
                "step '\(name)' was recorded as a \(found.name), but the handler now asks for a \(kind.name); rename it")
        }
        return step
    }

    static func isRecordable(_ name: String) -> Bool {
        (1...limits.nameBytes).contains(name.utf8.count) && !name.hasControlCharacter
    }

    static func check(_ name: String, _ what: String) throws(Refusal) {
        guard !isRecordable(name) else { return }
        throw .invalid(
            "\(what) must be 1 to \(limits.nameBytes) bytes without control characters, not \(String(reflecting: name))")
    }
}
