import JobboardClient
import Testing

@Suite(.timeLimit(.minutes(5))) struct CallTests {
    @Test(arguments: ["default", "mail"]) func `an id is enough to reach a job on any board`(board: String) async throws {
        try await JobboardClient.inMemory { client in
            let id = try await client.postOne(board: board)
            let first = try await client.claim(id, who: "ann", lease: long)
            let jobs = [
                try await client.job(id), try await client.job(id, fresh: false), try await client.job(id, timeout: long),
            ]
            #expect(jobs == [first, first, first])
            let owners = [
                try await client.owner(of: id), try await client.owner(of: id, fresh: false),
                try await client.owner(of: id, timeout: long),
            ]
            #expect(owners == ["ann", "ann", "ann"])

            let extended = try await client.extend(id, who: "ann", fence: first.fence, lease: long * 2)
            #expect(extended.leaseUntil! > first.leaseUntil! && extended.details == first.details)
            let abandoned = try await client.abandon(id, who: "ann", fence: first.fence, delay: .zero, failure: "broken")
            #expect(abandoned.state == .unclaimed && abandoned.lastFailure == "broken" && abandoned.details == first.details)

            _ = try await client.claim(id, who: "ann", lease: long)
            let stale = await #expect(throws: JobboardError.self) { try await client.consume(id, who: "ann", fence: first.fence) }
            #expect(stale?.code == .staleFence)
            let next = NewJob(name: "notify")
            let done = try await client.consume(id, who: "ann", result: Array("true".utf8), followUps: [next])
            #expect(done.state == .complete && done.result == Array("true".utf8) && done.claims == 2 && done.failures == 1)
            #expect(inferredType(done.claims) == "UInt32" && inferredType(done.failures) == "UInt32")
            #expect(try await client.waitForEnd(of: id, upTo: long).result == done.result)
            #expect(try await client.job(next.id).board == board)
        }
    }

    @Test func `an unknown id is not found`() async throws {
        try await JobboardClient.inMemory { client in
            let error = await #expect(throws: JobboardError.self) { try await client.abandon(.random(), who: "ann") }
            #expect(error?.code == .notFound)
        }
    }

    @Test func `a posted job has the fields that were set`() async throws {
        try await JobboardClient.inMemory { client in
            var new = NewJob(name: "resize")
            new.book = Book(uuid: .random(), name: "photos")
            new.notBefore = Timestamp(milliseconds: 4_000_000_000_000)
            (new.leaseMilliseconds, new.maxFailures) = (250, 3)
            let job = try await client.post(new).job
            #expect(job.book == new.book && job.notBefore == new.notBefore && job.leaseMilliseconds == 250)
            #expect(job.maxFailures == 3 && inferredType(job.maxFailures) == "Optional<UInt32>")
        }
    }

    @Test func `details need not be Sendable, and fail to decode with a DecodingError`() async throws {
        final class Resize: Codable {
            var width = 320
        }
        try await JobboardClient.inMemory { client in
            let job = try await client.post("resize", details: Resize(), priority: .high, board: "mail").job
            #expect(try job.details(as: Resize.self).width == 320 && job.priority == .high && job.board == "mail")
            #expect(throws: DecodingError.self) { try job.details(as: Int.self) }
            let error = await #expect(throws: JobboardError.self) { try await client.post("resize", details: Double.nan) }
            #expect(error?.code == .invalidArgument)
        }
    }

    @Test func `listings come as a page or as a sequence`() async throws {
        try await JobboardClient.inMemory { client in
            let ids = [try await client.postOne(), try await client.postOne(), try await client.postOne()]
            var query = JobsQuery(board: "default", limit: 2)
            let page = try await client.jobs(query)
            #expect(page.jobs.map(\.id) == Array(ids[..<2]))
            #expect(try await client.allJobs(query, fresh: false).reduce(into: []) { $0.append($1.id) } == ids)

            guard let cursor = JobsQuery.Cursor(text: page.cursor!.text) else { throw JobboardError(.internal, "no cursor") }
            query.cursor = cursor
            #expect(try await client.jobs(query, fresh: false).jobs.map(\.id) == [ids[2]])
            for text in ["", "no cursor", "2-812"] { #expect(JobsQuery.Cursor(text: text) == nil) }

            let all = try await client.count()
            let claimed = try await client.count(state: .claimed, fresh: false)
            let timed: UInt64 = try await client.count(timeout: long)
            #expect([all, claimed, timed] == [3, 0, 3] && inferredType(all) == "UInt64")
        }
    }

    @Test func `claimNext selects by priority, name and board`() async throws {
        try await JobboardClient.inMemory { client in
            _ = try await client.postOne("send", priority: .high, board: "mail")
            _ = try await client.postOne("print", priority: .low, board: "mail")
            let id = try await client.postOne("send", priority: .low, board: "mail")
            let priorities: [Priority] = [.low]
            let jobs = try await client.claimNext(who: "ann", count: 3, priorities: priorities, name: "send", board: "mail")
            #expect(jobs.map(\.id) == [id] && jobs.first?.owner == "ann")
        }
    }

    @Test func `waits end with what there is when the time is up`() async throws {
        try await JobboardClient.inMemory { client in
            let id = try await client.postOne(board: "mail")
            #expect(try await client.waitForClaimable(board: "mail", upTo: .milliseconds(50)))
            #expect(try await client.waitForClaimable(upTo: .milliseconds(50)) == false)
            #expect(try await client.waitForEnd(of: id, upTo: .milliseconds(50)).state == .unclaimed)
        }
    }

    @Test func `cancellation ends the calls that wait, and no others`() async throws {
        try await JobboardClient.inMemory { client in
            let id = try await client.postOne(board: "mail")
            let task = Task {
                withUnsafeCurrentTask { $0?.cancel() }
                await #expect(throws: CancellationError.self) { try await client.claimNext(who: "ann", wait: long) }
                await #expect(throws: CancellationError.self) { try await client.waitForClaimable(upTo: long) }
                await #expect(throws: CancellationError.self) { try await client.waitForEnd(of: id, upTo: long) }
                _ = try await client.claim(id, who: "ann", lease: long)
                _ = try await client.post(NewJob(name: "one"))
                _ = try await client.post([NewJob(name: "two")])
                _ = try await client.post("three", details: 3)
                _ = try await client.post(NewJob(name: "four"), board: "default")
                #expect(try await client.count() == 4)
                #expect(try await client.allJobs(JobsQuery(board: "mail")).contains { $0.id == id })
                return try await client.abandon(id, who: "ann").state
            }
            #expect(try await task.value == .unclaimed)
        }
    }

    @Test func `the job and the name of an event are not optional`() async throws {
        try await JobboardClient.inMemory { client in
            let id = try await client.postOne()
            try await client.pause()
            let events: EventSequence = client.watch(from: 1)
            let seen: [Event] = try await events.prefix(2).reduce(into: []) { $0.append($1) }
            #expect(
                seen.map { "\($0.kind.word) \($0.job) \($0.name)" } == [
                    "POSTED \(id) resize", "PAUSED 00000000-0000-0000-0000-000000000000 ",
                ])
        }
    }
}
