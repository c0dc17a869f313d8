import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// A board's limit in bytes.
@Suite struct MaxBytesTests {
    private var board = BoardFixture()

    private var bytes: Int? { board.machine.status(of: "default")?.bytes }

    /// A job that counts this many bytes.
    private static func job(_ number: UInt64, bytes: Int, _ change: (inout NewJob) -> Void = { _ in }) -> NewJob {
        var job = newJob(number, "n", change)
        job.details = Array(jsonText(bytes: bytes - StateCost.job - 1).utf8)
        return job
    }

    private static func call(_ number: UInt64, bytes: Int) -> NewStep { NewStep("c\(number)", .child(job(number, bytes: bytes))) }

    @discardableResult
    private mutating func limit(_ most: Int, on name: String = "default") -> Outcome {
        var settings = BoardSettings()
        settings.maxBytes = most
        return board.runAndCheck(.configure(board: name, settings, resets: false))
    }

    @discardableResult
    private mutating func post(_ jobs: NewJob...) -> Outcome { board.runAndCheck(.post(board: "default", jobs: jobs)) }

    /// The largest call then counts 2,768 bytes.
    private mutating func useSmallRequests() {
        board = BoardFixture {
            $0.postBytes = 2000
            $0.stepsAtOnce = 2
        }
    }

    @Test mutating func `posts fill max_bytes exactly, and are refused beyond it`() {
        post(Self.job(1, bytes: 1000))
        #expect(bytes == nil)
        limit(3000)
        #expect(bytes == 1000)
        #expect(post(Self.job(2, bytes: 1000), Self.job(3, bytes: 1001)).code == .quotaExceeded)
        #expect(post(Self.job(2, bytes: 2001)).error?.message == "board default would exceed its max_bytes of 3000")
        #expect(post(Self.job(2, bytes: 2000)).error == nil)
        #expect(bytes == 3000)
        #expect(post(Self.job(2, bytes: 2000)).duplicates == [true])
        #expect(board.run(.post(board: "other", jobs: [newJob(9)])).error == nil)
        board.complete(1, jsonText(bytes: 5000))
        #expect(bytes == 2000)
        #expect(post(Self.job(3, bytes: 1000)).error == nil)
    }

    @Test mutating func `a post is judged by all that its options cost`() throws {
        limit(1 << 20)
        board.post(1...1, group: "g")
        let job = newJob(2) { job in
            job.group = "h"
            job.after = [jobID(1)]
            job.afterGroup = "g"
            job.key = "key"
            job.tags = ["tag"]
            job.onTrash = newJob(0, "undo")
        }
        let empty = board
        post(job)
        let needed = try #require(bytes)
        board = empty
        limit(needed - 1)
        #expect(post(job).code == .quotaExceeded)
        limit(needed)
        #expect(post(job).error == nil)
    }

    @Test mutating func `max_bytes never refuses steps, signals, failures, hooks, restores or results`() throws {
        post(newJob(1) { $0.onTrash = newJob(0, "undo") })
        limit(0)
        let posted = try #require(bytes)
        board.start(1)
        #expect(bytes == posted)
        board.add(1, .value("v", jsonText(bytes: 10_000)))
        #expect(board.signal(1, "go", jsonText(bytes: 10_000)).error == nil)
        #expect(board.abandon(jobID(1), delay: 0, failure: String(repeating: "x", count: 10_000)).error == nil)
        let grown = try #require(bytes)
        #expect(grown > posted + 30_000)
        try board.restart()
        #expect(bytes == grown)
        board.cancel(jobID(1))
        #expect(board.kinds == [.trashed, .posted])
        let hook = try #require(bytes)
        #expect(hook < 2000)
        #expect(board.restore(1, .keepSteps).error == nil)
        board.complete(1, jsonText(bytes: 10_000))
        // The hook's job has got a copy of the step.
        #expect(try (10_000..<10_500).contains(#require(bytes) - hook))
    }

    @Test mutating func `a post that replaces details is refused only if they grow beyond max_bytes`() throws {
        func keyed(_ number: UInt64, bytes: Int) -> NewJob {
            Self.job(number, bytes: bytes) {
                $0.key = "k"
                $0.onConflict = .replace
            }
        }
        post(keyed(1, bytes: 1000))
        limit(0)
        let before = try #require(bytes)
        #expect(post(keyed(2, bytes: 900)).error == nil)
        #expect(bytes == before - 100)
        limit(before)
        #expect(post(keyed(3, bytes: 1001)).code == .quotaExceeded)
        #expect(post(keyed(3, bytes: 1000)).error == nil)
    }

    @Test mutating func `max_bytes refuses the run of a schedule`() {
        board.flow(.setSchedule(Schedule("s", .every(.seconds(60)), job: newJob(1))))
        limit(100)
        #expect(board.flow(.runSchedule("s")).code == .quotaExceeded)
        limit(10_000)
        #expect(board.flow(.runSchedule("s")).error == nil)
    }

    @Test mutating func `follow-ups may exceed max_bytes within a bound, and always if they take less than their job`() {
        useSmallRequests()
        post(Self.job(1, bytes: 500), Self.job(2, bytes: 500), Self.job(3, bytes: 1500))
        limit(1000)
        #expect(board.resume() == [1, 2, 3])
        #expect(board.consume(jobID(1), followUps: [Self.job(4, bytes: 1500)]).error == nil)
        #expect(board.consume(jobID(2), followUps: [Self.job(5, bytes: 1500)]).code == .quotaExceeded)
        limit(0)
        #expect(board.consume(jobID(3), followUps: [newJob(6)]).error == nil)
        #expect(board.consume(jobID(2)).error == nil)
        InvariantChecker(board.machine).checkOrStop()
    }

    @Test mutating func `a caller's steps don't keep its child from ending with follow-ups`() {
        useSmallRequests()
        board.start(1)
        limit(1000)
        board.add(1, .value("v", jsonText(bytes: 50_000)))
        #expect(board.record(1, [Self.call(2, bytes: 600)]).error == nil)
        #expect(board.resume() == [2])
        #expect(board.consume(jobID(2), followUps: [Self.job(3, bytes: 1500)]).error == nil)
    }

    @Test(arguments: ["default", "other"])
    mutating func `children have an allowance that steps can't use up`(name: String) {
        useSmallRequests()
        board.start(1)
        limit(1000, on: name)
        board.add(1, .value("v", jsonText(bytes: 50_000)))
        #expect(board.record(1, [Self.call(2, bytes: 2000)], on: name).error == nil)
        board.start(2)
        board.add(2, .value("v", jsonText(bytes: 50_000)))
        #expect(board.record(1, [Self.call(3, bytes: 1769)], on: name).code == .quotaExceeded)
        #expect(board.record(1, [Self.call(3, bytes: 1768)], on: name).error == nil)
        board.complete(2)
        #expect(board.record(1, [Self.call(4, bytes: 2000)], on: name).error == nil)
    }

    @Test mutating func `children that have used up their allowance can still call their own`() throws {
        useSmallRequests()
        board.start(1)
        limit(0)
        board.add(1, Self.call(2, bytes: 2000))
        try board.restart()
        #expect(board.record(1, [Self.call(3, bytes: 2000)]).code == .quotaExceeded)
        for caller in 2...4 as ClosedRange<UInt64> { board.suspend(caller, for: Self.call(caller + 1, bytes: 2000)) }
        for number in [5, 4, 3, 2] as [UInt64] { board.complete(number) }
        board.add(1, Self.call(6, bytes: 2000))
    }

    @Test mutating func `max_bytes has a range, and stays until it is reset`() {
        #expect(limit(-1).code == .invalidArgument)
        #expect(limit(.max).code == .invalidArgument)
        limit(0)
        var settings = BoardSettings()
        settings.maxJobs = 5
        _ = board.run(.configure(board: "default", settings, resets: false))
        #expect(post(newJob(1)).code == .quotaExceeded)
        _ = board.run(.configure(board: "default", settings, resets: true))
        #expect(post(newJob(1)).error == nil)
    }
}
