import BoardState
import Jobboard
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle
import Testing
import WireFormat

extension FakeNode.Received {
    /// If this is a heartbeat, says that the session lives.
    fileprivate var answersHeartbeat: Bool {
        guard case .heartbeat = request else { return false }
        answer(.alive(session: 1, milliseconds: 6000, fences: [5], jobs: []))
        return true
    }
}

/// The time limit only catches hangs: on a busy machine with two cores, each of these tests can take minutes.
@Suite(.timeLimit(.minutes(10))) struct WorkerTests {
    private let credential = ClaimCredential(board: "b", job: JobID(high: 1, low: 2), who: "w", fence: 5)

    /// Starts a worker that is connected to a fake node, and gives it its first job.
    private func start(
        _ options: JobboardWorker.Configuration = JobboardWorker.Configuration(), handler: @escaping JobboardWorker.Handler
    ) async throws -> Running {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        let worker = JobboardWorker(board: client, name: "w", configuration: options)
        worker.register(handler: handler)
        let services = ServiceGroup(services: [worker], logger: Logger(label: "test", factory: { _ in SwiftLogNoOpLogHandler() }))
        let run = Task { try await services.run() }
        var requests = node.requests.makeAsyncIterator()
        let claim = try #require(await requests.next())
        guard case .claimNext(let wanted) = claim.command?.command else { throw Unexpected() }
        #expect(wanted.who == "w" && wanted.session != nil && wanted.leaseMilliseconds == nil)
        claim.answer(.outcome(.claimed([claimedJob(2, fence: 5)])))
        return Running(client: client, services: services, run: run, requests: requests)
    }

    @Test func `a claim that only heartbeats name is given back`() async throws {
        var options = JobboardWorker.Configuration()
        options.lease = .seconds(4)
        var running = try await start(options) { _ in
            try await Task.sleep(for: .seconds(3600))
            return .consume()
        }
        let jobs = [2, 3].map { ClaimedJob(board: "b", id: JobID(high: 1, low: $0)) }
        var received = try await running.next()
        while case .heartbeat = received.request {
            received.answer(.alive(session: 1, milliseconds: 4000, fences: [5, 6], jobs: jobs))
            received = try await running.next()
        }
        let stray = ClaimCredential(board: "b", job: jobs[1].id, who: "w", fence: 6)
        #expect(received.command?.command == .abandon(stray, delayMilliseconds: nil, failure: nil))
        running.run.cancel()
        await running.client.shutdown()
    }

    private struct Unexpected: Error {}

    private struct Running {
        let client: JobboardClient
        let services: ServiceGroup
        let run: Task<Void, any Error>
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
        let next = try #require(await running.requests.next())
        guard case .claimNext = next.command?.command else { throw Unexpected() }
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
        var options = JobboardWorker.Configuration()
        options.lease = .seconds(1)
        let cancelled = NIOLockedValueBox(false)
        var running = try await start(options) { _ in
            await Self.untilCancelled()
            cancelled.withLockedValue { $0 = true }
            return .consume()
        }
        let heartbeat = try await running.next()
        guard case .heartbeat = heartbeat.request else { throw Unexpected() }
        heartbeat.answer(.failed(BoardMachine.owningSessionExpired))
        // The next request is a claim under another session, and not the verdict.
        var next = try #require(await running.requests.next())
        while next.answersHeartbeat { next = try #require(await running.requests.next()) }
        guard case .claimNext = next.command?.command else { throw Unexpected() }
        #expect(cancelled.withLockedValue { $0 })
        try await running.end()
    }

    @Test func `a handler whose claim was taken away is cancelled`() async throws {
        var options = JobboardWorker.Configuration()
        options.lease = .seconds(1)
        var running = try await start(options) { _ in
            await Self.untilCancelled()
            return .consume()
        }
        // All of them, since the first may have been sent before the claim was answered.
        var next = try await running.next()
        while case .heartbeat = next.request {
            next.answer(.alive(session: 1, milliseconds: 1000, fences: [], jobs: []))
            next = try #require(await running.requests.next())
        }
        guard case .claimNext = next.command?.command else { throw Unexpected() }
        try await running.end()
    }

    @Test func `handlers are cancelled when no heartbeat is answered for the session's time to live`() async throws {
        var options = JobboardWorker.Configuration()
        options.lease = .seconds(1)
        var running = try await start(options) { _ in
            await Self.untilCancelled()
            return .consume()
        }
        // The node does not answer heartbeats, so the worker repeats them.
        while let received = await running.requests.next() {
            if case .claimNext = received.command?.command { break }
            switch received.request {
            case .heartbeat, .cancel: continue
            default: throw Unexpected()
            }
        }
        try await running.end()
    }

    @Test func `as long as heartbeats are answered, a handler may take its time`() async throws {
        var options = JobboardWorker.Configuration()
        options.lease = .seconds(6)
        let (stream, finish) = AsyncStream.makeStream(of: Void.self)
        var running = try await start(options) { _ in
            for await _ in stream {}
            return .consume()
        }
        for _ in 0..<5 {
            let heartbeat = try await running.next()
            guard heartbeat.answersHeartbeat else { throw Unexpected() }
        }
        finish.finish()
        var last = try await running.next()
        while last.answersHeartbeat { last = try await running.next() }
        #expect(last.command?.command == .consume(credential, result: nil, followUps: []))
        last.answer(.outcome(.changed(claimedJob())))
        try await running.end()
    }

    @Test(arguments: [CancellationError(), JobboardError(.cancelled, "by another library")] as [any Error])
    func `a shutdown that cancels gives unfinished jobs back and claims no more`(error: any Error) async throws {
        var options = JobboardWorker.Configuration()
        options.shutdown = .cancel
        let (begun, begin) = AsyncStream.makeStream(of: Void.self)
        var running = try await start(options) { _ in
            begin.finish()
            await Self.untilCancelled()
            throw error
        }
        for await _ in begun {}
        await running.services.triggerGracefulShutdown()
        let received = try await running.next()
        #expect(received.command?.command == .abandon(credential, delayMilliseconds: nil, failure: nil))
        received.answer(.outcome(.changed(claimedJob())))
        try await running.run.value
        await running.client.shutdown()
    }

    @Test func `a shutdown that waits lets handlers finish`() async throws {
        let (begun, begin) = AsyncStream.makeStream(of: Void.self)
        let (stream, finish) = AsyncStream.makeStream(of: Void.self)
        var running = try await start { _ in
            begin.finish()
            for await _ in stream {}
            return .consume()
        }
        for await _ in begun {}
        await running.services.triggerGracefulShutdown()
        finish.finish()
        let received = try await running.next()
        #expect(received.command?.command == .consume(credential, result: nil, followUps: []))
        received.answer(.outcome(.changed(claimedJob())))
        try await running.run.value
        await running.client.shutdown()
    }

    @Test func `a verdict that can't be taken at present is sent again, while the claim is kept`() async throws {
        var options = JobboardWorker.Configuration()
        options.lease = .seconds(6)
        var running = try await start(options) { _ in .consume() }
        var consumes = 0
        var heartbeats = 0
        // This takes longer than the session may be silent.
        while consumes < 3 || heartbeats < 5 {
            let received = try await running.next()
            if received.answersHeartbeat {
                heartbeats += 1
                continue
            }
            switch received.command?.command {
            case .consume(credential, result: nil, followUps: []):
                consumes += 1
                received.answer(.outcome(.refused(JobboardError(.readOnly, "no room"))))
            case nil: break
            default: throw Unexpected()
            }
        }
        var last = try await running.next()
        while last.answersHeartbeat { last = try await running.next() }
        #expect(last.command?.command == .consume(credential, result: nil, followUps: []))
        last.answer(.outcome(.changed(claimedJob())))
        // The worker is done with the job and claims the next one. A heartbeat may still arrive first.
        while let next = await running.requests.next() {
            if case .claimNext = next.command?.command { break }
        }
        try await running.end()
    }

    @Test func `a verdict is not sent again once the claim is lost`() async throws {
        var options = JobboardWorker.Configuration()
        options.lease = .milliseconds(1500)
        var running = try await start(options) { _ in .consume() }
        var isLost = false
        var consumesAfterLoss = 0
        while let received = await running.requests.next() {
            if case .heartbeat = received.request {
                isLost = true
                received.answer(.failed(BoardMachine.owningSessionExpired))
                continue
            }
            switch received.command?.command {
            case .consume:
                if isLost { consumesAfterLoss += 1 }
                // One verdict may have been sent before the heartbeat was answered. It is answered after that, so the worker
                // knows that the claim is lost before it could send another.
                #expect(consumesAfterLoss <= 1)
                received.answer(.outcome(.refused(JobboardError(.readOnly, "no room"))))
            case .claimNext:
                #expect(isLost)
                return try await running.end()
            case nil: break
            default: throw Unexpected()
            }
        }
    }

    @Test func `a handler that could not begin gives its job back without a failure, and claims pause`() async throws {
        var running = try await start { _ in throw JobboardWorker.CannotRun("no memory", isPassing: true) }
        let received = try await running.next()
        #expect(received.command?.command == .abandon(credential, delayMilliseconds: nil, failure: nil))
        let answered = ContinuousClock.now
        received.answer(.outcome(.changed(claimedJob())))
        let next = try #require(await running.requests.next())
        guard case .claimNext = next.command?.command else { throw Unexpected() }
        #expect(ContinuousClock.now - answered >= .seconds(1))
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
