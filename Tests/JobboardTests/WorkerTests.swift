import BoardState
import Jobboard
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle
import TestSupport
import Testing
import WireFormat

/// The worker's clock moves only when a test says so.
@Suite(.alone, .timeLimit(.minutes(10))) struct WorkerTests {
    /// So long that the real timeout of a heartbeat, a quarter of it, never ends.
    private static let lease = Duration.seconds(4 * 3600)
    /// The pauses before a verdict or a heartbeat is sent again.
    private static let retries = Duration.zero...Duration.seconds(2)

    private let credential = ClaimCredential(board: "b", job: JobID(high: 1, low: 2), who: "w", fence: 5)
    private let clock = SteppedClock()

    /// Starts a worker that is connected to a fake node, gives it its first job, and waits until the handler has begun.
    private func start(
        _ options: JobboardWorker.Configuration = JobboardWorker.Configuration(), handler: @escaping JobboardWorker.Handler
    ) async throws -> Running {
        var options = options
        options.lease = Self.lease
        options.checksClaims = false
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        let worker = JobboardWorker(board: client, name: "w", configuration: options, clock: clock)
        let (begun, begin) = AsyncStream.makeStream(of: Void.self)
        worker.register { (context: JobboardWorker.Context) in
            begin.finish()
            return try await handler(context)
        }
        let services = ServiceGroup(services: [worker], logger: Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() }))
        let run = Task { try await services.run() }
        var requests = node.requests.makeAsyncIterator()
        let claim = try #require(await requests.next())
        guard case .claimNext(let wanted) = claim.command?.command else { throw Unexpected() }
        #expect(wanted.who == "w" && wanted.session != nil && wanted.leaseMilliseconds == nil)
        claim.answer(.outcome(.claimed([claimedJob(2, fence: 5)])))
        for await _ in begun {}
        return Running(client: client, services: services, run: run, clock: clock, requests: requests)
    }

    @Test func `a claim that only heartbeats name is given back`() async throws {
        var running = try await start { _ in
            await Self.untilCancelled()
            return .consume()
        }
        let jobs = [2, 3].map { ClaimedJob(board: "b", id: JobID(high: 1, low: $0)) }
        for _ in 0..<2 { try await running.heartbeat().answer(Self.alive(fences: [5, 6], jobs: jobs)) }
        let stray = ClaimCredential(board: "b", job: jobs[1].id, who: "w", fence: 6)
        #expect(try await running.next().command?.command == .abandon(stray, delayMilliseconds: nil, failure: nil))
        running.run.cancel()
        await running.client.shutdown()
    }

    private static func alive(fences: [UInt64] = [5], jobs: [ClaimedJob] = []) -> Response {
        .alive(session: 1, milliseconds: 4 * 3_600_000, fences: fences, jobs: jobs)
    }

    private struct Unexpected: Error {}

    private struct Running {
        let client: JobboardClient
        let services: ServiceGroup
        let run: Task<Void, any Error>
        let clock: SteppedClock
        var requests: AsyncStream<FakeNode.Received>.AsyncIterator

        /// The next request that is not a claim. Claims are not answered.
        mutating func next() async throws -> FakeNode.Received {
            while let received = await requests.next(isolation: #isolation) {
                switch received.request {
                case .cancel: continue
                default: break
                }
                guard case .claimNext = received.command?.command else { return received }
            }
            throw Unexpected()
        }

        /// Lets the time until the next heartbeat pass, and returns it.
        mutating func heartbeat() async throws -> FakeNode.Received {
            try await clock.endSleep(of: (WorkerTests.lease / 5)...(WorkerTests.lease / 4))
            let received = try await next()
            guard case .heartbeat = received.request else { throw Unexpected() }
            return received
        }

        /// Requires that the next request is a claim, and so no verdict.
        mutating func claim() async throws {
            while let received = await requests.next(isolation: #isolation) {
                if case .cancel = received.request { continue }
                if case .claimNext = received.command?.command { return }
                break
            }
            throw Unexpected()
        }

        func end() async throws {
            await services.triggerGracefulShutdown()
            try await run.value
            await client.shutdown()
        }
    }

    /// Waits until its task is cancelled.
    private static func untilCancelled() async {
        let stream = AsyncStream<Void> { _ in }
        for await _ in stream {}
    }

    @Test func `a handler's result consumes the job under its fence, and the next job is claimed`() async throws {
        var running = try await start { context in
            #expect(context.job.fence == context.fence)
            return .consume(resultJSON: [49])
        }
        let received = try await running.next()
        #expect(received.command?.command == .consume(credential, result: [49], followUps: []))
        received.answer(.outcome(.changed(claimedJob())))
        try await running.claim()
        try await running.end()
    }

    @Test func `a handler that throws gives the job back as a failure`() async throws {
        var running = try await start { _ in throw JobboardError(.internal, "boom") }
        let received = try await running.next()
        #expect(
            received.command?.command == .abandon(credential, delayMilliseconds: nil, failure: "internal: boom"))
        received.answer(.outcome(.changed(claimedJob())))
        try await running.end()
    }

    @Test func `handlers are cancelled when the worker's session is lost, and their verdicts are dropped`() async throws {
        let cancelled = NIOLockedValueBox(false)
        var running = try await start { _ in
            await Self.untilCancelled()
            cancelled.withLockedValue { $0 = true }
            return .consume()
        }
        try await running.heartbeat().answer(.failed(BoardMachine.owningSessionExpired))
        try await running.claim()
        #expect(cancelled.withLockedValue { $0 })
        try await running.end()
    }

    @Test func `a handler whose claim was taken away is cancelled`() async throws {
        var running = try await start { _ in
            await Self.untilCancelled()
            return .consume()
        }
        // The first heartbeat may be sent before the worker watches the claim, and then says nothing about it.
        let beating = Task { [clock] in
            while true { try await clock.endSleep(of: (Self.lease / 5)...(Self.lease / 4)) }
        }
        var next = try #require(await running.requests.next())
        while case .heartbeat = next.request {
            next.answer(Self.alive(fences: []))
            next = try #require(await running.requests.next())
        }
        beating.cancel()
        guard case .read = next.request else { throw Unexpected() }
        next.answer(.job(claimedJob(2, fence: 6, owner: "v")))
        next = try #require(await running.requests.next())
        while case .heartbeat = next.request { next = try #require(await running.requests.next()) }
        guard case .claimNext = next.command?.command else { throw Unexpected() }
        try await running.end()
    }

    @Test func `handlers are cancelled when no heartbeat is answered for the session's time to live`() async throws {
        var running = try await start { _ in
            await Self.untilCancelled()
            return .consume()
        }
        let heartbeat = try await running.heartbeat()
        clock.advance(by: Self.lease * 3 / 4)
        heartbeat.answer(.failed(JobboardError(.internal, "no answer")))
        try await clock.endSleep(of: Self.retries)
        try await running.claim()
        try await running.end()
    }

    @Test func `as long as heartbeats are answered, a handler may take its time`() async throws {
        let (stream, finish) = AsyncStream.makeStream(of: Void.self)
        var running = try await start { _ in
            for await _ in stream {}
            return .consume()
        }
        for _ in 0..<5 { try await running.heartbeat().answer(Self.alive()) }
        finish.finish()
        let last = try await running.next()
        #expect(last.command?.command == .consume(credential, result: nil, followUps: []))
        last.answer(.outcome(.changed(claimedJob())))
        try await running.end()
    }

    @Test(arguments: [CancellationError(), JobboardError(.cancelled, "by another library")] as [any Error])
    func `a shutdown that cancels gives unfinished jobs back and claims no more`(error: any Error) async throws {
        var options = JobboardWorker.Configuration()
        options.shutdown = .cancel
        var running = try await start(options) { _ in
            await Self.untilCancelled()
            throw error
        }
        await running.services.triggerGracefulShutdown()
        let received = try await running.next()
        #expect(received.command?.command == .abandon(credential, delayMilliseconds: nil, failure: nil))
        received.answer(.outcome(.changed(claimedJob())))
        try await running.run.value
        await running.client.shutdown()
    }

    @Test func `a shutdown that waits lets handlers finish`() async throws {
        let (stream, finish) = AsyncStream.makeStream(of: Void.self)
        var running = try await start { _ in
            for await _ in stream {}
            return .consume()
        }
        await running.services.triggerGracefulShutdown()
        finish.finish()
        let received = try await running.next()
        #expect(received.command?.command == .consume(credential, result: nil, followUps: []))
        received.answer(.outcome(.changed(claimedJob())))
        try await running.run.value
        await running.client.shutdown()
    }

    @Test(arguments: [JobboardError.Code.quotaExceeded, JobboardError.Code.paused])
    func `an outcome waits for a quota or a pause, so that the work is not repeated`(code: JobboardError.Code) async throws {
        var running = try await start { _ in .consume() }
        try await running.next().answer(.outcome(.refused(JobboardError(code, "not now"))))
        try await clock.endSleep(of: Self.retries)
        let again = try await running.next()
        #expect(again.command?.command == .consume(credential, result: nil, followUps: []))
        again.answer(.outcome(.changed(claimedJob())))
        try await running.end()
    }

    @Test func `an outcome that has waited five minutes for a quota is saved, and the job fails`() async throws {
        var running = try await start { _ in .consume(resultJSON: [49]) }
        let full = Response.outcome(.refused(JobboardError(.quotaExceeded, "full")))
        try await running.next().answer(full)
        try await clock.waitForSleep(of: Self.retries)
        clock.advance(by: .seconds(301))
        try await running.next().answer(full)
        let saving = try await running.next()
        guard case .extend = saving.command?.command else { throw Unexpected() }
        saving.answer(.outcome(.changed(claimedJob())))
        let failing = try await running.next()
        guard case .abandon(_, _, let failure) = failing.command?.command else { throw Unexpected() }
        #expect(failure?.hasPrefix("quota_exceeded") == true)
        failing.answer(.outcome(.changed(claimedJob())))
        try await running.end()
    }

    @Test func `an outcome that is too large to save keeps its claim, and frees its slot`() async throws {
        var running = try await start { _ in .consume(resultJSON: [49]) }
        let full = Response.outcome(.refused(JobboardError(.quotaExceeded, "full")))
        try await running.next().answer(full)
        try await clock.waitForSleep(of: Self.retries)
        clock.advance(by: .seconds(301))
        try await running.next().answer(full)
        // The checkpoint with its steps and without them, and then a step.
        for _ in 0..<3 { try await running.next().answer(.outcome(.refused(JobboardError(.tooLarge, "large")))) }
        let consume = Command.consume(credential, result: [49], followUps: [])
        let both = [try #require(await running.requests.next()), try #require(await running.requests.next())]
        #expect(both.contains { if case .claimNext = $0.command?.command { true } else { false } })
        try #require(both.first { $0.command?.command == consume }).answer(full)
        try await clock.waitForSleep(of: Self.retries)
        clock.advance(by: .seconds(301))
        try await running.next().answer(full)
        try await clock.endSleep(of: Self.retries)
        let last = try await running.next()
        #expect(last.command?.command == consume)
        last.answer(.outcome(.changed(claimedJob())))
        try await running.end()
    }

    @Test func `a verdict that can't be taken at present is sent again, while the claim is kept`() async throws {
        var running = try await start { _ in .consume() }
        var verdict = try await running.next()
        // This takes longer than the session may be silent.
        for _ in 0..<5 {
            #expect(verdict.command?.command == .consume(credential, result: nil, followUps: []))
            try await running.heartbeat().answer(Self.alive())
            verdict.answer(.outcome(.refused(JobboardError(.readOnly, "no room"))))
            try await clock.endSleep(of: Self.retries)
            verdict = try await running.next()
        }
        #expect(verdict.command?.command == .consume(credential, result: nil, followUps: []))
        verdict.answer(.outcome(.changed(claimedJob())))
        try await running.claim()
        try await running.end()
    }

    @Test func `a verdict is not sent again once the claim is lost`() async throws {
        var running = try await start { _ in .consume() }
        let verdict = try await running.next()
        let heartbeat = try await running.heartbeat()
        verdict.answer(.outcome(.refused(JobboardError(.readOnly, "no room"))))
        heartbeat.answer(.failed(BoardMachine.owningSessionExpired))
        // The clock stands, so the job ends only if the pause before the next attempt is cancelled.
        try await running.claim()
        try await running.end()
    }

    @Test func `a handler that could not begin gives its job back without a failure, and claims pause`() async throws {
        var running = try await start { _ in throw JobboardWorker.CannotRun("no memory", isPassing: true) }
        let received = try await running.next()
        #expect(received.command?.command == .abandon(credential, delayMilliseconds: nil, failure: nil))
        received.answer(.outcome(.changed(claimedJob())))
        // Requests keep their order, so a claim during the pause would arrive before this one.
        try await clock.waitForSleep(of: Duration.seconds(1)...Duration.seconds(2))
        let marker = Task { [client = running.client] in try await client.post(NewJob(name: "marker")) }
        guard case .post = try #require(await running.requests.next()).command?.command else { throw Unexpected() }
        clock.advance(by: .seconds(2))
        try await running.claim()
        marker.cancel()
        try await running.end()
    }

    @Test func `a worker whose handlers can't begin ends, its job given back`() async throws {
        var running = try await start { _ in throw JobboardWorker.CannotRun("no program", isPassing: false) }
        let received = try await running.next()
        #expect(received.command?.command == .abandon(credential, delayMilliseconds: nil, failure: nil))
        received.answer(.outcome(.changed(claimedJob())))
        await #expect(throws: JobboardWorker.CannotRun("no program", isPassing: false)) { try await running.run.value }
        await running.client.shutdown()
    }
}
