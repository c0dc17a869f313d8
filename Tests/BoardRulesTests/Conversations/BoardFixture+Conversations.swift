import Testing

@testable import BoardRules
@testable import BoardState

extension BoardFixture {
    /// Posts a job with the key `chat` and the signal `go`.
    @discardableResult
    mutating func say(_ value: String, as number: UInt64, request: String? = nil, _ change: (inout NewJob) -> Void = { _ in })
        -> Outcome
    {
        var job = newJob(number) { $0.key = "chat" }
        change(&job)
        let want = SignalRequest(board: "default", to: .post(job), name: "go", value: Array(value.utf8), request: request)
        return runAndCheck(.workflow(.send(want)))
    }

    @discardableResult
    mutating func ask(_ number: UInt64, _ request: String, _ value: String = "0") -> Outcome {
        let want = SignalRequest(
            board: "default", to: .existing(.job(jobID(number))), name: "go", value: Array(value.utf8), request: request)
        return runAndCheck(.workflow(.send(want)))
    }

    func status(_ request: String) -> RequestStatus? {
        try? machine.status(of: RequestKey(board: "default", id: request), at: machine.now)
    }

    @discardableResult
    mutating func returnSignals(_ number: UInt64, _ unread: String...) -> Outcome {
        var want = StepRequest(owner(number), steps: [])
        want.unread = unread
        return runAndCheck(.workflow(.record(want)))
    }

    /// Records a failed attempt of a step.
    mutating func fail(_ number: UInt64, _ step: String, error: String = "{}", suspends: Bool = false) {
        let name = "$attempt:\(sequence)"
        let pause = NewStep(name, .attempt(of: step, error: Array(error.utf8), delayMilliseconds: 60_000))
        var want = StepRequest(owner(number), steps: [pause], wait: suspends ? StepWait([name]) : nil)
        want.recordsErrors = true
        #expect(runAndCheck(.workflow(.record(want))).error == nil)
    }

    @discardableResult
    mutating func emit(
        _ number: UInt64, _ values: String..., first: UInt64 = 0, topic: String = "t", in step: String? = nil,
        counts: String? = nil, isFinal: Bool = false
    ) -> Outcome {
        let values = values.map { EmitRequest.Value(topic, json: Array($0.utf8), step: step) }
        let want = EmitRequest(
            owner(number), first: first, values: values, counts: counts.map { Array($0.utf8) }, isFinal: isFinal)
        return runAndCheck(.workflow(.emit(want)))
    }

    func entries(_ number: UInt64, after: UInt64 = 0) throws -> [OutputEntry] {
        try machine.follow(OutputQuery(board: owner(number).board, job: jobID(number), after: after))
    }

    /// What a follower shows: the values that are not void, and the notices `dropped` and `end`.
    func shown(_ number: UInt64, after: UInt64 = 0) throws -> [String] {
        let all = try entries(number, after: after)
        let left = all.filter { entry in entry.kind != .void && !all.contains { $0.voids(entry) } }
        return left.map { $0.kind == .value ? String(decoding: $0.value, as: UTF8.self) : $0.kind.name }
    }
}

extension BoardMachine {
    /// The entries of all pages.
    func follow(_ first: OutputQuery) throws -> [OutputEntry] {
        var query = first
        var entries: [OutputEntry] = []
        while true {
            let page = try output(query, at: now)
            entries += page.entries
            if page.isLast || page.cursor == query.after { return entries }
            query.after = page.cursor
        }
    }
}

extension BoardLimits {
    /// Budgets that a few small values and answers exhaust.
    mutating func lowerForConversations() {
        jobOutputBytes = 500
        outputBytes = 2000
        outputDrafts = 3
        answersBytes = 1500
    }
}
