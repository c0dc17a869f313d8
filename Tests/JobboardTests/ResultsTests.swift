import BoardRules
import Jobboard
import JobboardTesting
import TestSupport
import Testing
import WireFormat

@Suite(.alone, .timeLimit(.minutes(10))) struct ResultsTests {
    private static let miss = JobboardError(.notFound, "there is no job", reason: .askOthers)

    @Test func `a job that the leader lacks is purged if another node has it`() async throws {
        let other = try await FakeNode.start()
        let node = try await FakeNode.start(members: [other.address])
        let client = try JobboardClient(nodes: [node.address], board: "b")
        var requests = node.requests.makeAsyncIterator()
        var others = other.requests.makeAsyncIterator()
        var job = claimedJob()
        job.state = .complete
        let id = job.id
        async let purged = client.purge(id)
        try #require(await requests.next()).answer(.outcome(.refused(JobboardError(.notFound, "there is no job"))))
        try #require(await requests.next()).answer(.failed(Self.miss))
        try #require(await others.next()).answer(.job(job))
        let purge = try #require(await requests.next())
        let outline = FinishedJob(job, consumed: 0).outline
        #expect(purge.command?.command == Command.purgeFinished(board: "b", outline))
        purge.answer(.outcome(.changed(job)))
        let answer = try await purged
        #expect(answer.id == id)
        await client.shutdown()
    }

    @Test(arguments: [true, false])
    func `a miss is unavailable while another node is silent`(isParent: Bool) async throws {
        let silent = try await FakeNode.start()
        let node = try await FakeNode.start(members: [silent.address])
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        let reading = Task { try await client.parentsPage(of: JobID(high: 1, low: 2)) }
        var miss = Self.miss
        if isParent { miss.reason = .askOthersForParent }
        try #require(await requests.next()).answer(.failed(miss))
        #expect(await #expect(throws: JobboardError.self) { try await reading.value }?.code == .unavailable)
        await client.shutdown()
    }

    @Test(arguments: [true, false]) func `a miss of all nodes has a public reason`(isParent: Bool) async throws {
        let node = try await FakeNode.start()
        let client = try JobboardClient(nodes: [node.address])
        var requests = node.requests.makeAsyncIterator()
        let reading = Task { try await client.parentsPage(of: JobID(high: 1, low: 2)) }
        var miss = Self.miss
        if isParent { miss.reason = .askOthersForParent }
        try #require(await requests.next()).answer(.failed(miss))
        let error = await #expect(throws: JobboardError.self) { try await reading.value }
        let reason: JobboardError.Reason? = isParent ? .forgotten : nil
        #expect(error?.code == .notFound && error?.reason == reason)
        await client.shutdown()
    }

    @Test(arguments: [true, false])
    func `a handler reads its parents, stores a checkpoint, and is cancelled within a second`(hasLimit: Bool) async throws {
        let board = InMemoryJobBoard()
        let clock = SteppedClock(board.clock)
        let parent = try await board.post(NewJob(name: "part")).job.id
        _ = try await board.claim(parent, worker: "v")
        try await board.consume(parent, worker: "v")
        var sum = NewJob(name: "sum")
        sum.after = [parent]
        sum.maxFailures = 1
        if hasLimit { sum.maxRun = .seconds(1) }
        let id = try await board.post(sum).job.id

        let (saved, save) = AsyncStream.makeStream(of: Void.self)
        let (ended, end) = AsyncStream.makeStream(of: Void.self)
        let worker = JobboardWorker(board: board, name: "w", clock: clock)
        worker.register("sum") { (context: JobboardWorker.Context) in
            var parents: [JobID] = []
            for try await job in context.parents() { parents.append(job.id) }
            #expect(parents == [parent])
            try await context.saveCheckpoint(7)
            save.finish()
            try? await clock.sleep(for: .seconds(3600))
            end.finish()
            return .consume()
        }
        let working = Task { try await worker.run() }
        for await _ in saved {}
        let check = Duration.milliseconds(250)...Duration.milliseconds(700)
        try await clock.endSleep(of: check)
        try await clock.endSleep(of: check)
        try await clock.waitForSleep(of: check)
        if !hasLimit { try await board.cancel(id) }
        try await clock.endSleep(of: check)
        for await _ in ended {}
        working.cancel()
        try await working.value

        let job = try await board.job(id)
        #expect(job.state == .trashed && job.lastFailure == (hasLimit ? "max_run exceeded" : "cancelled"))
        #expect(try job.checkpoint(as: Int.self) == 7)
    }

    @Test func `a cluster pages through parents, lists dependants and cancels`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        try await cluster.clock.passing {
            let parts = try await client.post([NewJob(name: "a"), NewJob(name: "b")]).map(\.job.id)
            var sum = NewJob(name: "sum")
            sum.after = parts
            let id = try await client.post(sum).job.id
            let first = try await client.parentsPage(of: id, limit: 1)
            let second = try await client.parentsPage(of: id, cursor: first.cursor ?? "")
            #expect(first.total == 2 && (first.jobs + second.jobs).map(\.id) == parts)
            var dependants: [JobID] = []
            for try await job in client.dependants(of: parts[0]) { dependants.append(job.id) }
            #expect(dependants == [id])
            #expect(try await client.cancel(id).state == .trashed)
            await client.shutdown()
        }
    }
}
