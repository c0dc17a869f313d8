import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// Requests under one key, made in several sessions.
@Suite struct IdempotencyKeyTests {
    private static func key(_ name: UInt64, content: UInt64 = 1) -> IdempotencyKey {
        IdempotencyKey(name: .init(text: ContentDigest(high: 0, low: name)), content: ContentDigest(high: 0, low: content))
    }

    private static func limits(_ change: (inout BoardLimits) -> Void) -> BoardLimits {
        var limits = BoardLimits()
        change(&limits)
        return limits
    }

    private static let minutes: Int64 = 60_000

    @Test func `a request under the same key has no second effect in another session, and gets the same answer`() throws {
        var fixture = BoardFixture()
        // The client gives the job a new random id each time.
        let first = fixture.run(.post(board: "b", jobs: [newJob(1)]), key: Self.key(1))
        fixture.session = fixture.openSession()
        let again = fixture.run(.post(board: "b", jobs: [newJob(2)]), key: Self.key(1))
        #expect(again == first && again.duplicates == [false] && fixture.events.isEmpty)
        #expect(fixture.machine.count(board: "b", state: nil) == 1)

        let claim = Command.claimNext(ClaimNext(board: "b", who: "w", leaseMilliseconds: 1000))
        let claimed = fixture.run(claim, key: Self.key(2))
        fixture.wait(1000)
        fixture.wait(1000)
        _ = fixture.run(claim)
        fixture.session = fixture.openSession()
        let repeated = fixture.run(claim, key: Self.key(2))
        #expect(repeated.isSameAnswer(as: claimed) && fixture.events.isEmpty)
        #expect(repeated.job?.fence == 1 && fixture.machine.job(jobID(1))?.fence == 2)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    /// A retry within a session goes by its number, and still does when the key is forgotten.
    @Test func `the answer under a key is kept in the session that asked again`() {
        var fixture = BoardFixture(limits: Self.limits { $0.idempotencyMilliseconds = 10...20 })
        let post = Command.post(board: "b", jobs: [newJob(1)])
        let first = fixture.run(post, key: Self.key(1))
        fixture.session = fixture.openSession()
        let call = SessionCommand(session: fixture.session, sequence: 7, acknowledgedBelow: 1, key: Self.key(1), command: post)
        var events: [JobEvent] = []
        #expect(fixture.machine.apply(call, events: &events) == first)
        fixture.wait(20)
        #expect(fixture.machine.idempotencyKeyCount == 0)
        #expect(fixture.send(call) == first && events.isEmpty)
    }

    @Test func `a repeated answer shows nothing of a later job with the same uuid`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "first"))
        let claim = Command.claim(job: jobID(1), who: "w", leaseMilliseconds: nil)
        let consume = Command.consume(ClaimCredential(job: jobID(1), who: "w"), result: nil, followUps: [])
        let answers = [fixture.run(claim, key: Self.key(1)), fixture.run(consume, key: Self.key(2))]
        _ = fixture.run(.purge(board: "default", job: jobID(1)))
        fixture.post(newJob(1, "second"))
        let repeated = [fixture.run(claim, key: Self.key(1)), fixture.run(consume, key: Self.key(2))]
        for (first, again) in zip(answers, repeated) {
            #expect(again.isSameAnswer(as: first))
            #expect(again.job?.isGone == true && again.job?.name == "")
        }
    }

    @Test func `a key that was used for something else is refused`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1), newJob(2), newJob(3))
        _ = fixture.run(.claimNext(ClaimNext(board: "default", who: "w", count: 2)), key: Self.key(1))
        let other = Command.claimNext(ClaimNext(board: "default", who: "w", count: 3))
        #expect(fixture.run(other, key: Self.key(1, content: 2)).code == .idempotencyKeyReused)
        // Whatever a client says about the content, a small request does not get a large answer, nor one of another kind.
        let small = Command.claimNext(ClaimNext(board: "default", who: "w"))
        #expect(fixture.run(small, key: Self.key(1)).code == .idempotencyKeyReused)
        #expect(fixture.run(.post(board: "b", jobs: [newJob(4)]), key: Self.key(1)).code == .idempotencyKeyReused)
        #expect(fixture.run(other, key: Self.key(2)).job?.id == jobID(3))
    }

    @Test func `a refusal and an empty claim don't use the key up`() {
        var fixture = BoardFixture()
        let next = Command.claimNext(ClaimNext(board: "default", who: "w"))
        #expect(fixture.run(next, key: Self.key(1)) == .claimed([]))
        let claim = Command.claim(job: jobID(1), who: "w", leaseMilliseconds: nil)
        #expect(fixture.run(claim, key: Self.key(2)).code == .notFound)
        #expect(fixture.machine.idempotencyKeyCount == 0)
        fixture.post(newJob(1), newJob(2))
        #expect(fixture.run(claim, key: Self.key(2)).job?.id == jobID(1))
        #expect(fixture.run(next, key: Self.key(1)).job?.id == jobID(2))
        #expect(fixture.machine.idempotencyKeyCount == 2)
    }

    @Test func `release, set, trash, restore and purge have one effect and one answer under their keys`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1))
        _ = fixture.claim(jobID(1))
        var urgent = JobChanges()
        urgent.priority = .high
        let commands: [Command] = [
            .release(board: "default", job: jobID(1), reason: "r", toTrash: false), .set(board: "default", job: jobID(1), urgent),
            .trash(ClaimCredential(job: jobID(1), who: "w"), reason: nil), .restore(board: "default", job: jobID(1)),
        ]
        let purge = Command.purge(board: "default", job: jobID(1))
        var answers: [Outcome] = []
        func repeatAll() {
            fixture.session = fixture.openSession()
            for (offset, answer) in answers.enumerated() {
                let command = offset < commands.count ? commands[offset] : purge
                let again = fixture.run(command, key: Self.key(UInt64(offset)))
                #expect(again.isSameAnswer(as: answer) && fixture.events.isEmpty, "\(command)")
            }
        }
        for (offset, command) in commands.enumerated() {
            answers.append(fixture.run(command, key: Self.key(UInt64(offset))))
            #expect(answers.last?.error == nil && fixture.events.count == 1)
            repeatAll()
        }
        _ = fixture.run(.trash(ClaimCredential(job: jobID(1), who: "w"), reason: nil))
        answers.append(fixture.run(purge, key: Self.key(4)))
        #expect(answers.last?.job?.isGone == false)
        repeatAll()
        #expect(fixture.run(purge, key: Self.key(4)).job?.isGone == true)
        #expect(fixture.run(purge).code == .notFound)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `a post of a job that exists uses the key up`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1) { $0.key = "report" })
        let post = Command.post(board: "default", jobs: [newJob(2) { $0.key = "report" }])
        let first = fixture.run(post, key: Self.key(1))
        #expect(first.job?.id == jobID(1) && first.duplicates == [true])
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1))
        fixture.session = fixture.openSession()
        #expect(fixture.run(post, key: Self.key(1)).isSameAnswer(as: first))
        #expect(fixture.machine.count(board: "default", state: nil) == 0)
    }

    @Test func `a key is kept for a day`() {
        var fixture = BoardFixture()
        let post = Command.post(board: "b", jobs: [newJob(1)])
        _ = fixture.run(post, key: Self.key(1))
        fixture.wait(24 * 60 * Self.minutes - 1)
        fixture.session = fixture.openSession()
        #expect(fixture.run(post, key: Self.key(1)).duplicates == [false])
        fixture.wait(1)
        #expect(fixture.machine.idempotencyKeyCount == 0)
        fixture.session = fixture.openSession()
        #expect(fixture.run(post, key: Self.key(1)).duplicates == [true], "the job's own id still tells")
    }

    @Test(arguments: [DataFormat.four, .five])
    func `from format 5 on, automatic keys neither push out nor block those of users`(format: DataFormat) throws {
        var fixture = BoardFixture(format: format, limits: Self.limits { $0.idempotencyKeys = 2 })
        func post(_ number: UInt64) -> Command { .post(board: "b", jobs: [newJob(number)]) }
        func automatic(_ number: UInt64) -> IdempotencyKey {
            IdempotencyKey(name: Self.key(number).name, content: Self.key(number).content, isAutomatic: true)
        }
        _ = fixture.run(post(1), key: Self.key(1))
        for number: UInt64 in 2...6 {
            fixture.wait(15 * Self.minutes)
            fixture.session = fixture.openSession()
            #expect(fixture.run(post(number), key: automatic(number)).duplicates == [false])
        }
        #expect(
            fixture.run(post(6), key: IdempotencyKey(name: automatic(6).name, content: automatic(6).content)).duplicates == [
                false
            ], "a retry may have lost the mark")
        #expect(fixture.run(post(1), key: Self.key(1)).duplicates == [format == .four])
        guard format == .five else { return }
        #expect(fixture.run(post(7), key: automatic(7)).duplicates == [false])
        #expect(fixture.run(post(8), key: automatic(8)).code == .overloaded)
        #expect(fixture.run(post(8), key: Self.key(8)).duplicates == [false])
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `of too many keys the oldest goes, but none within 15 minutes`() {
        var fixture = BoardFixture(limits: Self.limits { $0.idempotencyKeys = 2 })
        func post(_ number: UInt64) -> Command { .post(board: "b", jobs: [newJob(number)]) }
        _ = fixture.run(post(1), key: Self.key(1))
        fixture.wait(5 * Self.minutes)
        _ = fixture.run(post(2), key: Self.key(2))
        #expect(fixture.run(post(3), key: Self.key(3)).code == .overloaded)
        #expect(fixture.run(post(1), key: Self.key(1)).duplicates == [false], "known keys still work")
        #expect(fixture.run(post(3)).duplicates == [false], "and so do requests without one")
        fixture.wait(10 * Self.minutes)
        #expect(fixture.run(post(4), key: Self.key(4)).duplicates == [false])
        #expect(fixture.run(post(5), key: Self.key(5)).code == .overloaded)
        #expect(fixture.machine.idempotencyKeyCount == 2)
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `the outcomes under keys are bounded in bytes, and count for the state`() {
        let room = 2 * StateCost.idempotencyKey + 9 * StateCost.retainedJob
        var fixture = BoardFixture(limits: Self.limits { $0.idempotencyBytes = room })
        func post(_ numbers: ClosedRange<UInt64>) -> Command { .post(board: "b", jobs: numbers.map { newJob($0) }) }
        #expect(fixture.run(post(1...11), key: Self.key(1)).code == nil)
        #expect(fixture.machine.idempotencyBytes == StateCost.idempotencyKey + 10 * StateCost.retainedJob)
        #expect(fixture.run(post(21...21), key: Self.key(2)).code == .overloaded)
        let before = fixture.machine.accountedBytes
        fixture.wait(24 * 60 * Self.minutes)
        #expect(fixture.machine.accountedBytes < before && fixture.machine.idempotencyBytes == 0)
        fixture.session = fixture.openSession()
        #expect(fixture.run(post(31...60), key: Self.key(3)).code == .overloaded, "it alone would be too large")
        // This many jobs can't be claimed at all; to find that out must not cost more than for others.
        #expect(fixture.run(.claimNext(ClaimNext(board: "b", who: "w", count: .max)), key: Self.key(4)).error != nil)
    }

    @Test func `keys that no machine can have are not restored`() throws {
        var fixture = BoardFixture()
        for number in 1...2 as ClosedRange<UInt64> {
            _ = fixture.run(.post(board: "b", jobs: [newJob(number)]), key: Self.key(number))
            fixture.wait(1)
        }
        func rebuild(_ change: (inout [SavedKey]) -> Void) throws -> UInt64 {
            try fixture.rebuilt(picking: { if case .key(let key) = $0 { key } else { nil } }, as: SavedPart.key, change)
        }
        #expect(try rebuild { _ in } == Fingerprint.of(fixture.machine))
        #expect(try rebuild { $0[0].content.low = 9 } != Fingerprint.of(fixture.machine))
        let changes: [(inout [SavedKey]) -> Void] = [
            { $0.swapAt(0, 1) }, { $0[1].name = $0[0].name }, { $0.append($0[0]) }, { $0.removeLast() },
            { $0[1].applied = JobTimestamp(milliseconds: .max) },
            { $0[0].outcome = .refused(JobboardError(.notFound, "there is none")) },
        ]
        for (number, change) in changes.enumerated() {
            #expect(throws: BrokenInvariant.self, "change \(number)") { _ = try rebuild(change) }
        }
    }

    @Test func `elements of a paged queue keep their numbers`() {
        var queue = PagedQueue<Int>()
        for number in 0..<1000 {
            queue.append(number)
            if number % 3 > 0 { queue.removeFirst() }
            let copy = queue
            #expect(copy.count == queue.end - queue.start && (copy.count == 0 || copy[copy.start] == copy.start))
        }
        #expect(queue.count == 334 && (queue.start..<queue.end).allSatisfy { queue[$0] == $0 })
        while queue.count > 0 { queue.removeFirst() }
        queue.append(7)
        #expect(queue.start == 1000 && queue[1000] == 7)
    }
}
