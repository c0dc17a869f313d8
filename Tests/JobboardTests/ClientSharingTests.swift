import BoardRules
import Jobboard
import JobboardTesting
import Testing
import WireFormat

/// Concurrent calls share exchanges, and still end one by one.
struct ClientSharingTests {
    private let client = ClientHarness()
    private let time = JobTimestamp(milliseconds: 9)

    /// The client has a session with a node, and nothing is in flight.
    init() throws {
        client.answer(try client.open(0, .small("first")).number, .outcome(.done))
    }

    /// Submits the calls in one batch. Their waiters and tickets count from `first`.
    private func submit(_ works: [Work], first: Int = 1, seconds: [Int64] = []) -> [Actions<Int>.Send] {
        client.play { machine, now, actions in
            for (offset, work) in works.enumerated() {
                let timeout = Int64.milliseconds(1000 * (offset < seconds.count ? seconds[offset] : 10))
                machine.submit(
                    work, timeout: timeout, ticket: UInt64(first + offset), waiter: first + offset, now: now, actions: &actions)
            }
        }.sends
    }

    private func cancel(_ ticket: UInt64) -> Actions<Int> {
        client.play { $0.cancel(tickets: [ticket], now: $1, actions: &$2) }
    }

    private func names(_ send: Actions<Int>.Send?) -> [String?] {
        send?.command?.command.operations.map { $0.facts.newJobs.first?.name } ?? []
    }

    @Test func aLoneCallGoesAtOnceAsASingleCommand() throws {
        let sends = submit([.small("a")])
        #expect(sends.map { $0.command?.command.isExchange } == [false])
    }

    @Test func eachCallGetsItsOwnOutcome() throws {
        let sends = submit([.small("a"), .small("b"), .next(wait: 0)])
        try #require(sends.count == 1)
        let refusal = JobboardError(.duplicate, "no")
        let outcomes: [Outcome] = [.created(position: 7, time: time), .refused(refusal), .claimed([claimedJob()])]
        let ended = client.answer(sends[0].number, .outcome(.exchanged(outcomes)))
        let job = Job(
            id: JobID(high: 1, low: 2), board: "b", name: "a", details: [], priority: .normal, createdOn: time, position: 7,
            lastModified: time)
        #expect(ended.response(for: 1) == .outcome(.posted([job], duplicates: [false])))
        #expect(ended.response(for: 2) == .outcome(.refused(refusal)))
        #expect(ended.response(for: 3) == .outcome(.claimed([claimedJob()])))
    }

    @Test func callsGatherOnlyUntilAnAnswerComes() throws {
        let many = try #require(submit(Array(repeating: .small("a"), count: 40)).first)
        #expect(submit([.small("late")], first: 50).isEmpty)
        let outcomes = Array(repeating: Outcome.created(position: 1, time: time), count: 40)
        #expect(names(client.answer(many.number, .outcome(.exchanged(outcomes))).sends.first) == ["late"])
    }

    @Test func laterCallsDoNotTakeAGatheredCallsPlace() throws {
        let sends = submit([.small("a")] + Array(repeating: .read(.status, fresh: false), count: 2000))
        #expect(sends.count == 1024 && sends.contains { names($0) == ["a"] })
    }

    @Test func largeWaitingAndUndecodableCallsGoAlone() throws {
        let large = NewJob(name: "large", details: Array(repeating: 49, count: 100_000))
        let sends = submit([
            .write(.post(board: "b", jobs: [large])), .small("a"), .small(String(repeating: "n", count: 1000)), .next(wait: 5000),
            .small("b"),
        ])
        #expect(sends.filter { $0.command?.command.isExchange == true }.map(names) == [["a", "b"]])
    }

    @Test func aLostAnswerIsAskedForUnderTheSameNumberWithoutCancelledCalls() throws {
        let first = try #require(submit([.small("a"), .small("b"), .small("c")]).first)
        #expect(cancel(2).error(for: 2)?.outcome == .unknown)
        client.disconnect()
        let again = try #require(client.greet(leader: client.node).sends.first)
        #expect(again.command?.sequence == first.command?.sequence && again.sending?.isRepeated == true)
        #expect(names(again) == ["a", nil, "c"])
        let ended = client.answer(
            again.number, .outcome(.exchanged(Array(repeating: .created(position: 1, time: time), count: 3))))
        #expect(ended.completions.map(\.waiter) == [1, 3])
    }

    @Test func aTimeoutEndsOnlyItsOwnCall() throws {
        let sent = try #require(submit([.small("a"), .small("b")], seconds: [1, 10]).first)
        let late = client.wait(milliseconds: 1000)
        #expect(late.completions.map(\.waiter) == [1] && late.error(for: 1)?.outcome == .unknown)
        let outcomes = Array(repeating: Outcome.created(position: 1, time: time), count: 2)
        #expect(client.answer(sent.number, .outcome(.exchanged(outcomes))).completions.map(\.waiter) == [2])
    }

    @Test func anExchangeEndsWithItsLastCall() throws {
        _ = submit([.small("a"), .small("b")], seconds: [1, 1])
        #expect(client.wait(milliseconds: 1000).completions.count == 2)
        #expect(client.disconnect().connect == nil, "nothing is left to send again")
    }

    @Test func theJobsOfACancelledClaimAreGivenBackUnstarted() throws {
        let sent = try #require(submit([.next(wait: 0), .small("a")]).first)
        _ = cancel(1)
        let ended = client.answer(
            sent.number, .outcome(.exchanged([.claimed([claimedJob()]), .created(position: 1, time: time)])))
        let claim = ClaimCredential(board: "b", job: claimedJob().id, who: "w", fence: 5)
        #expect(ended.sends.map { $0.command?.command } == [.abandonUnstarted(claim, delayMilliseconds: nil)])
    }

    @Test func aCallThatIsCancelledAfterARejectionHasNoEffect() throws {
        let sent = try #require(submit([.small("a"), .small("b"), .small("c")]).first)
        client.answer(sent.number, .failed(JobboardError(.overloaded, "later")))
        #expect(cancel(1).error(for: 1)?.outcome == .notApplied)
        #expect(client.waitUntilDue().sends.map(names) == [["b", "c"]])
    }

    @Test func anOverloadedOperationAsksAgainAlone() throws {
        let sent = try #require(submit([.small("a"), .small("b")]).first)
        let outcomes: [Outcome] = [.created(position: 1, time: time), .refused(JobboardError(.overloaded, "full"))]
        let ended = client.answer(sent.number, .outcome(.exchanged(outcomes)))
        #expect(ended.completions.map(\.waiter) == [1] && ended.sends.map(names) == [["b"]])
    }

    @Test func aLostSessionLeavesEveryOutcomeUnknown() throws {
        _ = submit([.small("a"), .small("b")])
        client.disconnect()
        let again = try #require(client.greet(leader: client.node).sends.first)
        let ended = client.answer(again.number, .outcome(.refused(JobboardError(.sessionExpired, "gone"))))
        #expect([1, 2].map { ended.error(for: $0)?.outcome } == [.unknown, .unknown])
    }

    private static let workflowCalls: [Work] = [
        .write(.workflow(.signal(board: "b", to: .key("k"), name: "go", value: []))),
        .write(
            .workflow(
                .record(
                    StepRequest(ClaimCredential(board: "b", job: claimedJob().id, who: "w"), steps: [NewStep("s", .unstored)])))),
    ]

    @Test func theCallsOfARefusedExchangeGetTheirOwnAnswers() throws {
        let refusal = Response.outcome(.refused(JobboardError(.unsupported, "needs a newer format")))
        let sent = try #require(submit(Self.workflowCalls + [.small("a")]).first)
        #expect(sent.command?.command.operationCount == 3)
        let singles = client.answer(sent.number, refusal).sends
        try #require(singles.count == 3)
        for waiter in 1...2 { #expect(client.answer(singles[waiter - 1].number, refusal).response(for: waiter) == refusal) }
        #expect(client.answer(singles[2].number, .outcome(.done)).response(for: 3) == .outcome(.done))
    }

    @Test func sharedPostsReturnTheJobsThatTheBoardHas() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        let jobs = try (0..<40).map {
            try NewJob(
                "job \($0)", details: [$0], priority: $0 % 2 == 0 ? .high : .normal, key: $0 % 7 == 0 ? "key \($0)" : nil,
                lease: $0 % 5 == 0 ? .seconds(9) : nil, maxFailures: $0 % 3 == 0 ? 20 : nil, tags: $0 % 4 == 0 ? ["t"] : [])
        }
        try await cluster.clock.passing {
            try await withThrowingTaskGroup(of: Job.self) { group in
                for job in jobs { group.addTask { try await client.post(job).job } }
                for try await posted in group { #expect(try await client.job(posted.id) == posted) }
            }
            await client.shutdown()
        }
    }
}

extension Work {
    fileprivate static func small(_ name: String) -> Work {
        .write(.post(board: "b", jobs: [NewJob(id: JobID(high: 1, low: 2), name: name)]))
    }
}
