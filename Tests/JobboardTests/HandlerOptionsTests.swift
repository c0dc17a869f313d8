import BoardRules
import Jobboard
import JobboardTesting
import Testing

/// Time limits, backoff, steps and refused outcomes, on an in-memory board. The clock moves only when a test says so.
@Suite(.timeLimit(.minutes(2))) struct HandlerOptionsTests {
    private let board: InMemoryJobBoard
    private let clock: SteppedClock
    private let worker: JobboardWorker
    private let notes = Notes()

    init() {
        let board = InMemoryJobBoard()
        let clock = SteppedClock(board.clock)
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        self.board = board
        self.clock = clock
        worker = JobboardWorker(board: board, name: "w", configuration: configuration, clock: clock)
    }

    private func post() async throws -> JobID {
        try await board.post(NewJob("a", details: 1)).job.id
    }

    @discardableResult
    private func job(_ id: JobID, when isRight: (Job) -> Bool) async throws -> Job {
        while true {
            let found = try await board.job(id)
            if isRight(found) { return found }
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    private func start() -> Task<Void, any Error> {
        let worker = self.worker
        return Task { try await worker.run() }
    }

    /// Runs the worker until the job is complete or trashed.
    private func finish(_ id: JobID) async throws -> Job {
        let working = start()
        let ended = try await job(id) { $0.state == .complete || $0.state == .trashed }
        working.cancel()
        try await working.value
        return ended
    }

    @Test(arguments: [false, true])
    func `a handler past its timeout fails, and the job waits for its backoff`(ignoresCancellation: Bool) async throws {
        let id = try await post()
        let (gate, open) = AsyncStream.makeStream(of: Void.self)
        let backoff = JobboardWorker.Backoff(first: .seconds(1000))
        let options = JobboardWorker.HandlerOptions(timeout: .seconds(60), backoff: backoff)
        worker.register("a", options: options) { (_: JobboardWorker.Context) in
            if ignoresCancellation {
                let stuck = Task { for await _ in gate {} }
                await stuck.value
            } else {
                for await _ in gate {}
            }
            return .consume()
        }
        let working = start()
        try await clock.endSleep(of: Duration.seconds(59)...Duration.seconds(60))
        if ignoresCancellation { try await clock.endSleep(of: Duration.seconds(4)...Duration.seconds(5)) }
        let failed = try await job(id) { $0.failures == 1 }
        open.finish()
        working.cancel()
        try await working.value
        #expect(failed.lastFailure?.hasPrefix("ran longer than the handler's timeout of 60") == true)
        let due = try #require(failed.notBefore)
        let delay: Int64 = due.milliseconds - failed.lastModified.milliseconds
        #expect(delay >= 750_000 && delay <= 1_000_000)
    }

    @Test func `a timeout that leads to the compensation waits for the handler`() async throws {
        var new = try NewJob("a", details: 1, maxFailures: 1)
        new.onTrash = NewJob("refund")
        let id = try await board.post(new).job.id
        let (gate, open) = AsyncStream.makeStream(of: Void.self)
        worker.register("a", options: .init(timeout: .seconds(60))) { (_: JobboardWorker.Context) in
            await Task { for await _ in gate {} }.value
            return .consume()
        }
        let working = start()
        try await outlastGrace()
        #expect(try await board.job(id).failures == 0)
        open.finish()
        let failed = try await job(id) { $0.failures == 1 }
        working.cancel()
        try await working.value
        #expect(failed.state == .trashed && failed.lastFailure?.hasPrefix("ran longer") == true)
    }

    @Test(arguments: [false, true])
    func `a child's timeout waits for its handler only below a compensation`(hasHook: Bool) async throws {
        var new = try NewJob("order", details: 1)
        if hasHook { new.onTrash = NewJob("refund") }
        let id = try await board.post(new).job.id
        let (gate, open) = AsyncStream.makeStream(of: Void.self)
        worker.register("order") { (context: JobboardWorker.Context) in
            try await context.call("pay", NewJob("charge", details: 1))
            return .consume()
        }
        worker.register("charge", options: .init(timeout: .seconds(60))) { [notes] (_: JobboardWorker.Context) in
            notes.add("begun")
            let stuck = Task { for await _ in gate {} }
            await stuck.value
            return .consume()
        }
        let working = start()
        let child = try #require(try await job(id) { !$0.steps.isEmpty && !notes.all.isEmpty }.steps[0].child).id
        if hasHook {
            try await outlastGrace()
            #expect(try await board.job(child).failures == 0)
            open.finish()
        } else {
            try await passGrace()
        }
        try await job(child) { $0.failures > 0 }
        open.finish()
        working.cancel()
        try await working.value
    }

    /// Reading a job never ends, or finds one that is its own caller, as can be after an id was reused.
    private struct EndlessCallers: BoardWrapper, WorkerBoard {
        let inner: InMemoryJobBoard
        let child: JobID
        let hangs: Bool

        func job(_ id: JobID, board: String?) async throws(JobboardError) -> Job {
            if hangs { try? await inner.clock.sleep(for: .seconds(3600)) }
            if Task.isCancelled { throw .cancelled(outcome: .unknown) }
            return try await inner.job(child)
        }
    }

    @Test(arguments: [false, true])
    func `a child's timeout is reported even if reading its callers would never end`(hangs: Bool) async throws {
        let id = try await board.claim(try await post(), worker: "other").id
        let call = NewStep("pay", calling: NewJob(name: "charge"), isDetached: false)
        _ = try await board.record([call], of: id, worker: "other", suspendingFor: StepWait(["pay"]))
        let child = try #require(try await board.job(id).steps.first?.child).id
        var configuration = JobboardWorker.Configuration()
        configuration.lease = .seconds(4 * 3600)
        let wrapper = EndlessCallers(inner: board, child: child, hangs: hangs)
        let worker = JobboardWorker(board: wrapper, name: "w", configuration: configuration, clock: clock)
        let (gate, open) = AsyncStream.makeStream(of: Void.self)
        worker.register("charge", options: .init(timeout: .seconds(60))) { (_: JobboardWorker.Context) in
            await Task { for await _ in gate {} }.value
            return .consume()
        }
        let working = Task { try await worker.run() }
        defer {
            open.finish()
            working.cancel()
        }
        try await passGrace()
        if hangs { try await clock.endSleep(of: Duration.seconds(54)...Duration.seconds(55)) }
        #expect(try await job(child) { $0.failures > 0 }.lastFailure?.hasPrefix("ran longer") == true)
    }

    /// Passes a timeout of 60 s and its grace.
    private func passGrace() async throws {
        try await clock.endSleep(of: Duration.seconds(59)...Duration.seconds(60))
        try await clock.endSleep(of: Duration.seconds(4)...Duration.seconds(5))
    }

    /// Also passes half of the time for which a compensation is then held up.
    private func outlastGrace() async throws {
        try await passGrace()
        try await clock.waitForSleep(of: Duration.seconds(54)...Duration.seconds(55))
        clock.advance(by: .seconds(30))
    }

    @Test func `outcomes that are too large to save don't keep other jobs from running`() async throws {
        let large = Array("\"\(String(repeating: "x", count: 550_000))\"".utf8)
        var next = NewJob("b", detailsJSON: large)
        var other = NewJob(name: "b")
        next.group = "full"
        other.group = "full"
        try await board.flowControl().setPolicy(GroupPolicy(maxJobs: 1), for: "full")
        try await board.post(other)
        let ids = [try await post(), try await post(), try await post()]
        worker.register("a") { [next] (context: JobboardWorker.Context) in
            context.job.id == ids[2] ? .consume() : .consume(resultJSON: large, followUps: [next])
        }
        let working = start()
        while try await board.job(ids[2]).state != .complete {
            try await clock.waitForSleep(of: Duration.zero...Duration.seconds(2))
            clock.advance(by: .seconds(301))
        }
        for id in ids.prefix(2) { #expect(try await board.job(id).failures == 0) }
        working.cancel()
        try await working.value
    }

    @Test func `a later run gets the results of steps, and its own checkpoint`() async throws {
        let id = try await post()
        let notes = self.notes
        worker.register("a") { (context: JobboardWorker.Context) in
            let saved = try context.job.checkpoint(as: Int.self)
            let paid: Int = try await context.step("charge") { () -> Int in
                notes.add("charge")
                return 42
            }
            if saved == nil { try await context.saveCheckpoint(7) }
            try await context.step("mail") { () -> Void in notes.add("mail") }
            notes.add("\(paid) \(saved ?? 0)")
            if context.job.claims == 1 { return .abandon() }
            return .consume()
        }
        _ = try await finish(id)
        #expect(notes.all == ["charge", "mail", "42 0", "42 7"])
    }

    @Test(arguments: [
        (
            #"{"$steps":{"old":12345678901234567890123},"$checkpoint":1.10,"$more":[1e400]}"#,
            #"{"$steps":{"old":12345678901234567890123},"$checkpoint":{"$steps":1},"$more":[1e400]}"#
        ),
        ("5", #"{"$steps":{},"$checkpoint":{"$steps":1}}"#),
    ])
    func `a rewrite keeps what other workers have stored`(before: String, after: String) async throws {
        let id = try await post()
        _ = try await board.claim(id, worker: "v")
        try await board.extend(id, worker: "v", checkpoint: Array(before.utf8))
        try await board.abandon(id, worker: "v")
        worker.register("a") { (context: JobboardWorker.Context) in
            try await context.saveCheckpoint(json: Array(#"{"$steps":1}"#.utf8))
            throw JobboardWorker.Reject("enough")
        }
        let trashed = try await finish(id)
        let stored: [UInt8] = trashed.checkpoint ?? []
        #expect(String(decoding: stored, as: UTF8.self) == after)
    }

    @Test(arguments: ["used twice", "can't store step", "can't encode the result", "were refused"])
    func `work whose outcome can't be stored is trashed after one run`(cause: String) async throws {
        let id = try await post()
        worker.register("a", Int.self) { (_: Int, context: JobboardWorker.Context) async throws -> [Double] in
            let large = [Double](repeating: 0.123456789, count: 100_000)
            if cause == "used twice" {
                for _ in 0..<2 { try await context.step("s") { () -> Void in } }
            } else if cause == "can't store step" {
                _ = try await context.step("s") { () -> [Double] in large }
            }
            return cause == "were refused" ? large : [Double.nan]
        }
        let trashed = try await finish(id)
        #expect(trashed.state == .trashed && trashed.claims == 1)
        #expect(trashed.lastFailure?.contains(cause) == true)
    }

    @Test func `a failure with a very long text is counted`() async throws {
        let id = try await board.post(NewJob("a", details: 1, maxFailures: 1)).job.id
        worker.register("a") { (_: JobboardWorker.Context) in .abandon(failure: String(repeating: "€", count: 10_000)) }
        let trashed = try await finish(id)
        #expect(trashed.lastFailure?.hasSuffix("…") == true)
    }

    private static func keyed(_ conflict: KeyConflict) -> NewJob {
        var job = NewJob(name: "b")
        job.key = "k"
        job.onConflict = conflict
        return job
    }

    @Test(arguments: ["holder", "dependency", "full checkpoint", "large result"])
    func `an outcome that is refused for now is reported again, without the handler`(cause: String)
        async throws
    {
        let other = Self.keyed(.same)
        var next = cause == "dependency" ? NewJob(name: "c") : Self.keyed(.extendDelay)
        if cause == "dependency" {
            next.after = [other.id]
        } else {
            _ = try await board.post(other)
            _ = try await board.claim(other.id, worker: "v")
        }
        let id = try await post()
        let result = Array("\"\(String(repeating: "x", count: cause == "large result" ? 65_500 : 10_000))\"".utf8)
        let options = JobboardWorker.HandlerOptions(backoff: .init(first: .seconds(100)))
        worker.register("a", options: options) { [notes, next] (context: JobboardWorker.Context) in
            notes.add("run")
            if cause == "full checkpoint" { try await context.saveCheckpoint(String(repeating: "x", count: 60_000)) }
            return .consume(resultJSON: result, followUps: [next])
        }
        let working = start()
        let failed = try await job(id) { $0.failures > 0 || $0.state == .trashed }
        try #require(failed.state == .unclaimed)
        if cause == "dependency" {
            _ = try await board.post(other)
        } else {
            _ = try await board.abandon(other.id, worker: "v")
        }
        clock.advance(by: .seconds(100))
        let done = try await job(id) { $0.state == .complete }
        working.cancel()
        try await working.value
        #expect(done.result == result && done.followUps == [cause == "dependency" ? next.id : other.id])
        #expect(notes.all.count == 1)
    }

    @Test func `follow-ups that are duplicates of each other trash the job`() async throws {
        let id = try await post()
        worker.register("a") { (_: JobboardWorker.Context) in .consume(followUps: [Self.keyed(.refuse), Self.keyed(.refuse)]) }
        let trashed = try await finish(id)
        #expect(trashed.state == .trashed && trashed.claims == 1)
    }

    @Test func `a step's result that another version has stored holds the job`() async throws {
        let id = try await post()
        _ = try await board.claim(id, worker: "v")
        try await board.extend(id, worker: "v", checkpoint: Array(#"{"$steps":{"s":"new"}}"#.utf8))
        try await board.abandon(id, worker: "v")
        worker.register("a") { (context: JobboardWorker.Context) in
            _ = try await context.step("s") { () -> Int in 1 }
            return .consume()
        }
        let working = start()
        #expect(try await job(id) { $0.failures > 0 || $0.state == .trashed || $0.hold != nil }.hold != nil)
        working.cancel()
        try await working.value
    }
}
