import Testing

@testable import BoardRules
@testable import BoardState

/// A restore sets log time back after a clock was a year ahead.
@Suite struct RewindTests {
    private static let hour: Int64 = 3_600_000
    private static let year: Int64 = 365 * 86_400_000

    private var board = BoardFixture()

    private mutating func jump() {
        board.wait(Self.year)
        board.session = board.openSession()
    }

    /// Returns the right time, which is an hour after the start.
    private mutating func rewind() throws -> Int64 {
        board.time = 1_000_000 + Self.hour
        board.machine = try board.machine.rewound(to: JobTimestamp(milliseconds: board.time))
        board.session = board.openSession()
        return board.time
    }

    @Test mutating func `times stay, and a job that became ready too early waits again`() throws {
        let soon = JobTimestamp(milliseconds: 5 * Self.hour)
        let late = JobTimestamp(milliseconds: 2 * Self.year)
        board.post(
            newJob(1) {
                $0.notBefore = soon
                $0.group = "g"
            }, newJob(2) { $0.notBefore = late })
        jump()
        board.post(
            newJob(3) { $0.notBefore = soon },
            newJob(4) {
                $0.notBefore = late
                $0.expiresAfter = .seconds(60)
            })
        _ = try rewind()
        #expect([1, 2, 3, 4].map { board.job($0)?.notBefore } == [soon, late, soon, late])
        #expect(board.take().isEmpty)
        board.wait(4 * Self.hour)
        #expect(board.take().sorted() == [1, 3])
    }

    @Test mutating func `a compensation that waits for a cancelled run keeps the time that it had left`() throws {
        jump()
        board.post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        board.start(1, stepSupport: .races)
        _ = board.runAndCheck(.cancel(board: "default", job: jobID(1)))
        let now = try rewind()
        #expect(board[1]?.onTrashJob.flatMap { board.machine.job($0) }?.notBefore?.milliseconds == now + 60_000)
    }

    @Test mutating func `a claim keeps its start, or begins at the right time`() throws {
        board.post(newJob(1), newJob(2))
        let start = board.time
        _ = board.claim(jobID(1))
        board.wait(1000)
        _ = board.runAndCheck(.extend(ClaimCredential(job: jobID(1), who: "w1"), leaseMilliseconds: nil))
        try board.restart()
        #expect(board.job(1)?.claimedOn?.milliseconds == start)
        jump()
        _ = board.claim(jobID(2))
        board.wait(1000)
        _ = board.runAndCheck(.extend(ClaimCredential(job: jobID(2), who: "w1"), leaseMilliseconds: nil))
        let now = try rewind()
        #expect(board.job(2)?.claimedOn?.milliseconds == now)
    }

    @Test mutating func `delays, expiries, leases, keys and pauses keep the time that they had left`() throws {
        jump()
        board.post(
            newJob(1) {
                $0.delay = .seconds(10)
                $0.expiresAfter = .seconds(20)
            })
        board.post(
            newJob(2) {
                $0.key = "k"
                $0.keyLasts = .seconds(30)
            })
        _ = board.claim(jobID(2), lease: 40_000)
        _ = board.run(.pause(PauseRequest(board: "default", flow: .claims, name: "other", milliseconds: 50_000)))
        board.wait(1000)
        let now = try rewind()
        let ends = [board.job(1)?.notBefore, board.job(1)?.expiresOn, board.job(2)?.leaseUntil]
        #expect(ends.map { $0?.milliseconds } == [now + 9000, now + 19_000, now + 39_000])
        #expect(board.job(2)?.keyUntil == .time(JobTimestamp(milliseconds: now + 29_000)))
        board.wait(49_000)
        #expect(board.kinds.contains(.resumed) && board.machine.timedKeys.isEmpty)
    }

    @Test mutating func `a time limit keeps the time that it had left, and what was deleted hides no later job`() throws {
        jump()
        board.flow(.setSchedule(Schedule("s", .every(.seconds(60)), job: newJob(0))))
        let run = try #require(board.flow(.runSchedule("s")).job)
        #expect(board.claim(run.id).error == nil && board.consume(run.id).error == nil)
        board.post(1...1, group: "g")
        board.finish(1)
        let purged = try #require(board.job(1))
        board.purge(1)
        let purgeAll = BulkRequest(board: "default", filter: JobFilter([.state([.complete])]), action: .purge)
        #expect(board.run(.startBulk(purgeAll)).error == nil)
        board.post(newJob(2) { $0.maxRun = .seconds(10) }, newJob(3))
        _ = board.claim(jobID(2))
        board.wait(1000)
        let now = try rewind()
        #expect(board.job(2)?.runUntil?.milliseconds == now + 9000)
        #expect(try board.machine.schedule("s", on: "default").lastSuccess?.milliseconds == now)
        board.wait(9000)
        board.finish(3)
        let later = try #require(board.job(3))
        #expect(board.job(2)?.lastFailure == "max_run exceeded")
        #expect(board.machine.deletion(of: purged, at: board.machine.now) != nil)
        #expect(board.machine.deletion(of: later, at: board.machine.now) == nil)
    }

    @Test mutating func `schedules and rates continue from the right time`() throws {
        jump()
        _ = board.flow(.setSchedule(Schedule("s", .every(.seconds(60)), job: newJob(0))))
        board.setPolicy("g", GroupPolicy(rates: [.init(1, per: .seconds(10))]))
        board.post(1...2, group: "g")
        #expect(board.take() == [1])
        let now = try rewind()
        #expect(board.machine.nextScheduleTime?.milliseconds == now + 1)
        #expect(board.take().isEmpty)
        board.wait(10_000)
        #expect(board.take() == [2])
    }
}

extension BoardMachine {
    /// Any state can be set back. It keeps its jobs, and is still valid once all its deadlines have passed.
    func checkRewinding(by milliseconds: Int64) throws {
        var machine = try rewound(to: now.adding(milliseconds: -milliseconds))
        #expect(JobState.allCases.allSatisfy { machine.totals(state: $0) == totals(state: $0) })
        var events: [JobEvent] = []
        for step in 0..<8 { machine.beginBlock(at: machine.now.adding(milliseconds: 10 << (2 * step)), events: &events) }
        try InvariantChecker(machine).check()
    }
}
