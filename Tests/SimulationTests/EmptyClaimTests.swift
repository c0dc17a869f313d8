import BoardRules
import Testing
import WireFormat

/// A `claimNext` that finds nothing is not logged. A late copy of it must get nothing either.
@Suite struct EmptyClaimTests {
    private static func claim(_ session: UInt64, _ sequence: UInt64, below: UInt64? = nil) -> SessionCommand {
        SessionCommand(
            session: session, sequence: sequence, acknowledgedBelow: below ?? sequence,
            command: .claimNext(ClaimNext(board: "default", who: "ada", count: 1, leaseMilliseconds: 5000)))
    }

    private static func post(_ session: UInt64, _ sequence: UInt64, priority: JobPriority = .normal) -> SessionCommand {
        var job = NewJob(id: JobID(high: 0x4000, low: sequence), name: "work", details: Array("{}".utf8))
        job.priority = priority
        return SessionCommand(
            session: session, sequence: sequence, acknowledgedBelow: sequence, command: .post(board: "default", jobs: [job]))
    }

    @Test func `a copy that comes late gets nothing as the first did`() throws {
        var node = try LoneNode()
        let worker = try node.session()
        let poster = try node.session()
        #expect(jobs(node.answered(Self.claim(worker, 1))) == 0)
        node.ask(Self.post(poster, 1))
        #expect(jobs(node.answered(Self.claim(worker, 1), on: 2)) == 0, "the copy claimed a job that no worker knows of")
        // The client's next request acknowledges the first one. A copy of that is then refused, although it was never logged.
        #expect(jobs(node.answered(Self.claim(worker, 2))) == 1)
        guard case .refused(let error)? = node.answered(Self.claim(worker, 1, below: 1), on: 2) else {
            Issue.record("a copy of an acknowledged claim was not refused")
            return
        }
        #expect(error.outcome == .unknown)
    }

    @Test func `a copy that waited longer gets nothing as the first did`() throws {
        var node = try LoneNode()
        let worker = try node.session()
        let poster = try node.session()
        let first = node.ask(Self.claim(worker, 1), wait: 100)
        let copy = node.ask(Self.claim(worker, 1), wait: 5000, on: 2)
        node.pass(milliseconds: 200)
        #expect(jobs(node.answer(first)) == 0 && node.answer(copy) == nil)
        node.ask(Self.post(poster, 1))
        node.pass(milliseconds: 200)
        #expect(jobs(node.answer(copy)) == 0)
        #expect(jobs(node.answered(Self.claim(worker, 2))) == 1, "the job is still there")
    }

    @Test func `a copy of a claim in flight gets what the first gets`() throws {
        var node = try LoneNode()
        let worker = try node.session()
        let poster = try node.session()
        node.ask(Self.post(poster, 1))
        node.isSlow = true
        let first = node.ask(Self.claim(worker, 1))
        // The first claim takes the only job. A copy that was handled separately would find nothing.
        let copies = [node.ask(Self.claim(worker, 1), on: 2), node.ask(Self.claim(worker, 1), wait: 50, on: 2)]
        node.pass(milliseconds: 100)
        #expect(node.answer(first) == nil && copies.allSatisfy { node.answer($0) == nil })
        node.finishWrites()
        #expect(jobs(node.answer(first)) == 1)
        for copy in copies { #expect(node.answer(copy) == node.answer(first)) }
    }

    @Test func `a claim whose wait ends gets the job that claims in flight leave`() throws {
        var node = try LoneNode()
        let greedy = try node.session()
        let worker = try node.session()
        let poster = try node.session()
        node.ask(Self.post(poster, 1))
        node.ask(Self.post(poster, 2, priority: .high))
        node.isSlow = true
        // It might take both jobs, so the next claim is parked; but only one has its priority.
        let want = ClaimNext(board: "default", who: "bob", count: 2, leaseMilliseconds: 5000, priorities: [.high])
        let first = node.ask(SessionCommand(session: greedy, sequence: 1, acknowledgedBelow: 1, command: .claimNext(want)))
        let parked = node.ask(Self.claim(worker, 1), wait: 50)
        node.pass(milliseconds: 100)
        node.finishWrites()
        #expect(jobs(node.answer(first)) == 1 && jobs(node.answer(parked)) == 1)
    }

    @Test func `a copy that waited while the first was served gets the same`() throws {
        var node = try LoneNode()
        let worker = try node.session()
        let poster = try node.session()
        let first = node.ask(Self.claim(worker, 1), wait: 5000)
        let copy = node.ask(Self.claim(worker, 1), wait: 300, on: 2)
        node.ask(Self.post(poster, 1))
        node.pass(milliseconds: 500)
        #expect(jobs(node.answer(first)) == 1 && node.answer(copy) == node.answer(first))
        // A copy that arrives after the claim is answered at once and not parked.
        #expect(node.answered(Self.claim(worker, 1), wait: 5000) == node.answer(first))
    }
}

private func jobs(_ outcome: Outcome?) -> Int? {
    if case .claimed(let jobs) = outcome { jobs.count } else { nil }
}
