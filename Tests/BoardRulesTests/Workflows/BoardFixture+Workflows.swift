import Testing

@testable import BoardRules
@testable import BoardState

/// Jobs are named by their numbers, on whichever board they are.
extension BoardFixture {
    subscript(number: UInt64) -> Job? { machine.job(jobID(number)) }

    func owner(_ number: UInt64, fence: UInt64? = nil) -> ClaimCredential {
        ClaimCredential(board: self[number]?.board ?? "default", job: jobID(number), who: "w1", fence: fence)
    }

    /// Claims a job as a worker that sees steps. Posts it first if there is none.
    @discardableResult
    mutating func start(_ number: UInt64, stepSupport: StepSupport = .steps, _ location: SourceLocation = #_sourceLocation)
        -> Job?
    {
        if self[number] == nil { post(newJob(number)) }
        let claim = Command.claim(
            board: owner(number).board, job: jobID(number), who: "w1", leaseMilliseconds: 600_000, stepSupport: stepSupport)
        let outcome = runAndCheck(claim)
        #expect(outcome.error == nil, sourceLocation: location)
        return outcome.job
    }

    /// The numbers of the jobs that a worker that sees steps gets.
    mutating func resume(_ count: UInt32 = 100, name: String? = nil) -> [UInt64] {
        var want = ClaimNext(board: "default", who: "w1", count: count, name: name)
        want.stepSupport = .steps
        return runAndCheck(.claimNext(want)).jobs.map(\.id.low)
    }

    mutating func record(_ number: UInt64, _ steps: [NewStep], on board: String? = nil, wait: StepWait? = nil) -> Outcome {
        runAndCheck(.workflow(.record(StepRequest(owner(number), steps: steps, childBoard: board, wait: wait))))
    }

    /// Records steps, which must succeed.
    mutating func add(_ number: UInt64, _ steps: NewStep..., location: SourceLocation = #_sourceLocation) {
        #expect(record(number, steps).error == nil, sourceLocation: location)
    }

    /// Claims the job if necessary, records steps, and waits for them.
    mutating func suspend(
        _ number: UInt64, for steps: NewStep..., on board: String? = nil, needsAll: Bool = true,
        location: SourceLocation = #_sourceLocation
    ) {
        if self[number]?.state != .claimed { start(number, location) }
        let wait = StepWait(steps.map(\.name), needsAll: needsAll)
        #expect(record(number, steps, on: board, wait: wait).error == nil, sourceLocation: location)
    }

    @discardableResult
    mutating func signal(_ number: UInt64, _ name: String, _ value: String = "") -> Outcome {
        runAndCheck(.workflow(.signal(board: owner(number).board, to: .job(jobID(number)), name: name, value: Array(value.utf8))))
    }

    @discardableResult
    mutating func restore(_ number: UInt64, _ reset: StepReset?) -> Outcome {
        let board = owner(number).board
        let id = jobID(number)
        guard let reset else { return runAndCheck(.restore(board: board, job: id)) }
        return runAndCheck(.workflow(.restore(board: board, job: id, reset, revives: false)))
    }

    mutating func complete(_ number: UInt64, _ result: String? = nil, _ location: SourceLocation = #_sourceLocation) {
        if self[number]?.state != .claimed { start(number, location) }
        let outcome = runAndCheck(.consume(owner(number), result: result.map { Array($0.utf8) }, followUps: []))
        #expect(outcome.error == nil, sourceLocation: location)
    }

    mutating func save(_ number: UInt64, checkpoint: String) {
        #expect(runAndCheck(.extend(owner(number), leaseMilliseconds: nil, checkpoint: Array(checkpoint.utf8))).error == nil)
    }

    /// Takes a bulk operation over all jobs to its end.
    mutating func bulk(_ action: BulkAction, _ terms: [JobFilter.Term] = []) -> BulkOperation? {
        _ = run(.startBulk(BulkRequest(board: "default", filter: JobFilter(terms), action: action)))
        while let id = machine.nextBulk(after: 0, at: machine.now) { _ = runAndCheck(.stepBulk(id, changes: 100)) }
        return machine.bulkOperations.first
    }

    /// Goes on with a machine that is made from this one's parts.
    mutating func restart() throws {
        var restorer = try BoardRestorer(limits: machine.limits, counters: machine.savedCounters, format: machine.format)
        var parts: [SavedPart] = []
        machine.save { parts.append($0) }
        for part in parts { try restorer.add(part) }
        let restored = try restorer.finish()
        #expect(Fingerprint.of(restored) == Fingerprint.of(machine))
        machine = restored
    }

    /// Each step as its name, its state and its value, if it has one.
    func steps(_ number: UInt64) -> [String] { (self[number]?.steps ?? []).map(\.summary) }

    /// The answer to the question for a job's steps, page by page.
    func readSteps(_ number: UInt64, limit: UInt32 = 100) -> [[JobStep]]? {
        let id = jobID(number)
        return machine.allPages(about: self[number]) { .steps(id, from: $0, limit: limit) }?.map(\.steps)
    }
}

extension NewStep {
    static func value(_ name: String, _ json: String = "1") -> NewStep { NewStep(name, .value(Array(json.utf8))) }
    static func sleep(_ name: String, _ milliseconds: UInt64) -> NewStep {
        NewStep(name, .sleep(.after(milliseconds: milliseconds)))
    }

    static func wait(_ name: String, for signal: String = "go", timeout: UInt64? = nil) -> NewStep {
        NewStep(name, .signal(signal, timeout: timeout.map { .after(milliseconds: $0) }))
    }

    /// The step's name is `c` and the child's number.
    static func call(_ number: UInt64, isDetached: Bool = false, _ change: (inout NewJob) -> Void = { _ in }) -> NewStep {
        NewStep("c\(number)", .child(newJob(number, "n", change), isDetached: isDetached))
    }
}

extension JobStep {
    var summary: String { "\(name) \(state.name)" + (value.isEmpty ? "" : " " + String(decoding: value, as: UTF8.self)) }
}

/// A JSON string of this many bytes.
func jsonText(bytes: Int) -> String { "\"" + String(repeating: "x", count: bytes - 2) + "\"" }
