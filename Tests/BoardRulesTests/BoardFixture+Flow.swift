import Testing

@testable import BoardRules
@testable import BoardState

extension BoardFixture {
    @discardableResult
    mutating func flow(_ command: FlowCommand) -> Outcome { runAndCheck(.flow(board: "default", command)) }

    @discardableResult
    mutating func revive(_ job: JobID) -> Outcome { runAndCheck(.revive(board: "default", job: job)) }

    @discardableResult
    mutating func cancel(_ job: JobID) -> Outcome { runAndCheck(.cancel(board: "default", job: job)) }

    mutating func purgeFinished(_ job: FinishedJob) -> Outcome { runAndCheck(.purgeFinished(board: "default", job)) }

    mutating func runAndCheck(_ command: Command) -> Outcome {
        defer { InvariantChecker(machine).checkOrStop() }
        return run(command)
    }

    mutating func setPolicy(_ pattern: String, _ policy: GroupPolicy, _ location: SourceLocation = #_sourceLocation) {
        #expect(flow(.setGroup(pattern: pattern, policy, resets: true)) == .done, sourceLocation: location)
    }

    mutating func post(_ numbers: ClosedRange<UInt64>, group: String?, name: String = "n") {
        #expect(run(.post(board: "default", jobs: numbers.map { newJob($0, name) { $0.group = group } })).error == nil)
    }

    /// The numbers of the jobs that a claim gets.
    mutating func take(_ count: UInt32 = 100, name: String? = nil) -> [UInt64] {
        defer { InvariantChecker(machine).checkOrStop() }
        return next(count, name: name).map(\.id.low)
    }

    mutating func trash(_ number: UInt64) {
        #expect(run(.trash(ClaimCredential(job: jobID(number), who: "w1"), reason: nil)).error == nil)
    }

    mutating func finish(_ number: UInt64) {
        if job(number)?.state == .unclaimed { #expect(claim(jobID(number)).error == nil) }
        #expect(consume(jobID(number)).error == nil)
        InvariantChecker(machine).checkOrStop()
    }

    func job(_ number: UInt64) -> Job? { machine.job(jobID(number), on: "default") }
    func reasons(_ number: UInt64) -> [WaitReason] { Explainer(machine).explain(jobID(number), on: "default")?.reasons ?? [] }
}
