import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct BulkTests {
    private static func fixture(_ jobs: Int, limits: BoardLimits = BoardLimits(), trashed: Int = 0) -> BoardFixture {
        var fixture = BoardFixture(limits: limits)
        for number in 1...UInt64(jobs) { fixture.post(newJob(number, number % 2 == 0 ? "even" : "odd")) }
        for number in 1...UInt64(max(1, trashed)) where trashed > 0 {
            _ = fixture.run(.trash(ClaimCredential(job: jobID(number), who: "w1"), reason: "broke \(number)"))
        }
        return fixture
    }

    private static func want(_ action: BulkAction, _ filter: String = "") throws -> BulkRequest {
        BulkRequest(board: "default", filter: try JobFilter(filter), action: action)
    }

    /// Begins an operation and carries it out. Returns its end, and the events of its steps.
    private static func carryOut(
        _ want: BulkRequest, _ fixture: inout BoardFixture, changes: UInt32 = 1000
    ) throws -> (operation: BulkOperation, events: [JobEvent]) {
        let operation = try #require(fixture.run(.startBulk(want)).bulk)
        var events: [JobEvent] = []
        for _ in 0..<100 where fixture.machine.bulk[operation.id]?.isRunning ?? false {
            _ = fixture.run(.stepBulk(operation.id, changes: changes))
            events += fixture.events
            fixture.wait(1000)
        }
        InvariantChecker(fixture.machine).checkOrStop()
        return (try #require(fixture.machine.bulk[operation.id]), events)
    }

    @Test func `all jobs in the trash that match are restored, the oldest first`() throws {
        var fixture = Self.fixture(10, trashed: 8)
        let (end, events) = try Self.carryOut(try Self.want(.restore, "name=even"), &fixture, changes: 3)
        #expect(end.state == .done && end.changed == 4 && end.skipped == 0 && end.examined == 8 && end.expected == 8)
        #expect(events.dropLast().map(\.kind) == Array(repeating: .restored, count: 4))
        #expect(events.dropLast().map(\.job) == [2, 4, 6, 8].map { jobID($0) } && events.allSatisfy { $0.bulk == end.id })
        #expect(events.last?.kind == .bulkDone && events.last?.job == nil && events.last?.failure == nil)
        #expect(fixture.machine.count(board: "default", state: .trashed) == 4)
    }

    @Test func `an operation is the position of its first event, and says what was asked`() throws {
        var fixture = Self.fixture(2, trashed: 1)
        var want = try Self.want(.restore)
        want.worker = "ops"
        want.reason = "the disk is back"
        let operation = try #require(fixture.run(.startBulk(want)).bulk)
        let event = try #require(fixture.events.first)
        #expect(fixture.kinds == [.bulkStarted] && event.position == operation.id && event.bulk == operation.id)
        #expect(event.owner == "ops" && event.failure == "the disk is back" && event.job == nil && event.board == "default")
        #expect(operation.request == want && operation.state == .running && operation.endedOn == nil)
        #expect(fixture.machine.bulkOperations == [operation])
    }

    @Test func `claimed jobs are never touched, and counted as skipped`() throws {
        var fixture = Self.fixture(5)
        _ = fixture.claim(jobID(2))
        let claimed = fixture.machine.job(jobID(2))
        let (trashed, _) = try Self.carryOut(try Self.want(.trash), &fixture)
        #expect(trashed.changed == 4 && trashed.skipped == 1 && fixture.machine.job(jobID(2)) == claimed)
        let (purged, _) = try Self.carryOut(try Self.want(.purge), &fixture)
        #expect(purged.changed == 4 && purged.skipped == 0 && fixture.machine.jobCount == 1)
        for action in [.restore, .retry, .trash, .purge] as [BulkAction] {
            let refusal = fixture.run(.startBulk(try Self.want(action, "state=claimed"))).error
            #expect(refusal?.code == .invalidArgument && refusal?.message.contains("never touches claimed") == true)
        }
    }

    @Test func `jobs that are posted after the beginning are left alone`() throws {
        var fixture = Self.fixture(3)
        let operation = try #require(fixture.run(.startBulk(try Self.want(.trash))).bulk)
        fixture.post(newJob(4))
        _ = fixture.run(.stepBulk(operation.id, changes: 1000))
        #expect(fixture.machine.bulk[operation.id]?.state == .done && fixture.machine.job(jobID(4))?.state == .unclaimed)
        #expect(fixture.machine.count(board: "default", state: .trashed) == 3)
    }

    @Test func `a job is changed once, whatever becomes of it while the operation runs`() throws {
        var fixture = Self.fixture(4)
        var changes = JobChanges()
        changes.priority = .veryLow
        let operation = try #require(fixture.run(.startBulk(try Self.want(.set(changes)))).bulk)
        _ = fixture.run(.stepBulk(operation.id, changes: 2))
        #expect(fixture.events.map(\.job) == [jobID(1), jobID(2)])
        // Behind the others again, by its priority but not by its posting position.
        for priority in [.veryHigh, .veryLow] as [JobPriority] {
            changes.priority = priority
            _ = fixture.run(.set(board: "default", job: jobID(1), changes))
        }
        _ = fixture.run(.stepBulk(operation.id, changes: 1000))
        #expect(fixture.events.map(\.job) == [jobID(3), jobID(4), nil])
        _ = fixture.run(.stepBulk(operation.id, changes: 1000))
        #expect(fixture.events.isEmpty, "a step that comes late does nothing")
    }

    @Test func `a retry restores what failed, and ends the pauses after failures`() throws {
        var fixture = BoardFixture()
        fixture.post(
            newJob(1) { $0.maxFailures = 1 }, newJob(2), newJob(3) { $0.delayMilliseconds = 60_000 }, newJob(4), newJob(5))
        _ = fixture.next(3)
        _ = fixture.abandon(jobID(1), failure: "x")
        _ = fixture.abandon(jobID(2), failure: "x")
        #expect(fixture.machine.claimableCount(board: "default") == 1)
        let (end, events) = try Self.carryOut(try Self.want(.retry), &fixture)
        #expect(end.changed == 2 && events.map(\.kind) == [.restored, .changed, .bulkDone])
        #expect(fixture.machine.job(jobID(2))?.failures == 1 && fixture.machine.job(jobID(2))?.notBefore == nil)
        #expect(fixture.next(9).map(\.id) == [jobID(1), jobID(2), jobID(5)], "not the one that was delayed on purpose")
    }

    @Test func `a job whose key is taken stays in the trash`() throws {
        var fixture = BoardFixture()
        for number in 1...3 as ClosedRange<UInt64> {
            fixture.post(newJob(number) { $0.key = number == 3 ? "b" : "a" })
            _ = fixture.run(.trash(ClaimCredential(job: jobID(number), who: "w1"), reason: nil))
        }
        fixture.post(newJob(4) { $0.key = "b" })
        let (end, _) = try Self.carryOut(try Self.want(.restore), &fixture)
        #expect(end.changed == 1 && end.skipped == 2 && end.matched == 3)
        #expect(fixture.machine.job(jobID(1))?.state == .unclaimed && fixture.machine.job(jobID(2))?.state == .trashed)
    }

    @Test func `complete jobs are purged only if the filter names them`() throws {
        var fixture = Self.fixture(3, trashed: 1)
        _ = fixture.claim(jobID(2))
        _ = fixture.consume(jobID(2))
        let (trashed, _) = try Self.carryOut(try Self.want(.purge), &fixture)
        #expect(trashed.changed == 1 && fixture.machine.job(jobID(2))?.state == .complete)
        let (complete, _) = try Self.carryOut(try Self.want(.purge, "state=complete"), &fixture)
        #expect(complete.changed == 1 && fixture.machine.job(jobID(2)) == nil)
    }

    @Test func `an operation ends with its board`() throws {
        var fixture = Self.fixture(3, trashed: 3)
        let other = try #require(fixture.run(.startBulk(try Self.want(.restore, "name=none"))).bulk)
        _ = try Self.carryOut(try Self.want(.purge), &fixture)
        #expect(fixture.machine.boardNames.isEmpty)
        _ = fixture.run(.stepBulk(other.id, changes: 1000))
        #expect(fixture.machine.bulk[other.id]?.state == .done && fixture.events.first?.board == "default")
        InvariantChecker(fixture.machine).checkOrStop()
    }

    @Test func `one that is cancelled changes nothing more`() throws {
        var fixture = Self.fixture(4, trashed: 4)
        let operation = try #require(fixture.run(.startBulk(try Self.want(.restore))).bulk)
        _ = fixture.run(.stepBulk(operation.id, changes: 1))
        let cancelled = try #require(fixture.run(.cancelBulk(operation.id)).bulk)
        #expect(cancelled.state == .cancelled && cancelled.changed == 1 && cancelled.endedOn == fixture.machine.now)
        #expect(fixture.kinds == [.bulkDone] && fixture.events[0].failure == "cancelled")
        _ = fixture.run(.stepBulk(operation.id, changes: 1000))
        #expect(fixture.events.isEmpty && fixture.run(.cancelBulk(operation.id)).bulk == cancelled)
        #expect(fixture.run(.cancelBulk(7)).code == .notFound)
    }

    @Test func `limit and rate are kept to`() throws {
        var fixture = Self.fixture(60, trashed: 60)
        var want = try Self.want(.restore)
        want.limit = 25
        want.rate = 100
        let operation = try #require(fixture.run(.startBulk(want)).bulk)
        var changed: [Int] = []
        for _ in 0..<5 {
            _ = fixture.run(.stepBulk(operation.id, changes: 1000))
            changed.append(fixture.events.count { $0.kind == .restored })
            // Ten jobs at a hundred a second take a tenth of a second.
            fixture.wait(50)
        }
        #expect(changed == [10, 0, 10, 0, 5] && fixture.machine.bulk[operation.id]?.state == .done)
        #expect(fixture.machine.nextBulk(after: 0, at: fixture.machine.now) == nil)
    }

    @Test func `a step changes a thousand jobs at most, whatever it says`() throws {
        var fixture = Self.fixture(1001)
        let operation = try #require(fixture.run(.startBulk(try Self.want(.trash))).bulk)
        _ = fixture.run(.stepBulk(operation.id, changes: UInt32.max))
        #expect(fixture.machine.count(board: "default", state: .trashed) == 1000)
    }

    @Test func `few run at once, and few that have ended are remembered`() throws {
        var limits = BoardLimits()
        limits.bulkOperations = 2
        limits.endedBulkOperations = 2
        var fixture = Self.fixture(1, limits: limits)
        let want = Command.startBulk(try Self.want(.restore))
        let first = try #require(fixture.run(want).bulk)
        let second = try #require(fixture.run(want).bulk)
        #expect(fixture.run(want).code == .overloaded)
        #expect(fixture.machine.nextBulk(after: first.id, at: fixture.machine.now) == second.id, "they take turns")
        #expect(fixture.machine.nextBulk(after: second.id, at: fixture.machine.now) == first.id)
        #expect(fixture.machine.nextBulk(after: second.id, at: fixture.machine.now) { _, _ in false } == nil)
        for operation in [first, second] { _ = fixture.run(.cancelBulk(operation.id)) }
        _ = try Self.carryOut(try Self.want(.restore), &fixture)
        #expect(fixture.machine.bulkOperations.count == 2 && fixture.run(.cancelBulk(first.id)).code == .notFound)
    }

    @Test func `a repeated request gets the operation that it began`() throws {
        var fixture = Self.fixture(1)
        let first = try #require(fixture.run(.startBulk(try Self.want(.restore))).bulk)
        let again = SessionCommand(
            session: fixture.session, sequence: fixture.sequence, acknowledgedBelow: fixture.sequence,
            command: .startBulk(try Self.want(.restore)))
        #expect(fixture.send(again).bulk?.id == first.id && fixture.machine.bulkOperations.count == 1)
    }

    @Test func `a preview counts what would change, in parts`() throws {
        var limits = BoardLimits()
        limits.pageScan = 20
        var fixture = Self.fixture(50, limits: limits)
        _ = fixture.claim(jobID(2))
        let want = try Self.want(.trash, "name=even")
        let before = Fingerprint.of(fixture.machine)
        var all = try fixture.machine.preview(want, from: nil, at: fixture.machine.now)
        #expect(all.examined == 20 && all.expected == 50 && all.cursor != nil && Fingerprint.of(fixture.machine) == before)
        fixture.post(newJob(52, "even"))
        while let cursor = all.cursor {
            #expect(BulkPreview.Cursor(text: cursor.text) == cursor)
            all.add(try fixture.machine.preview(want, from: cursor, at: fixture.machine.now))
        }
        #expect(all.examined == 50 && all.matched == 25 && all.skipped == 1 && all.sample.count == 10)
        #expect(all.sample.first?.id == jobID(4), "the second one is claimed")
    }

    @Test func `requests that make no sense are refused`() throws {
        var fixture = Self.fixture(1)
        var requests = try ["state=complete", "board=other"].map { try Self.want(.restore, $0) }
        requests.append(try Self.want(.set(JobChanges())))
        var want = try Self.want(.restore)
        want.limit = 0
        requests.append(want)
        want.limit = nil
        want.rate = 0
        requests.append(want)
        for request in requests { #expect(fixture.run(.startBulk(request)).code == .invalidArgument) }
        want.rate = nil
        want.reason = String(repeating: "r", count: 1025)
        #expect(fixture.run(.startBulk(want)).code == .tooLarge)
        want = BulkRequest(board: "none", filter: JobFilter(), action: .restore)
        #expect(fixture.run(.startBulk(want)).code == .notFound)
    }
}

extension Outcome {
    var bulk: BulkOperation? { if case .bulk(let operation) = self { operation } else { nil } }
}
