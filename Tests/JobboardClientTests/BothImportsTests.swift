import Jobboard
import JobboardClient
import Testing

/// A file that imports both modules can use either form, and nothing in it is ambiguous.
@Suite(.timeLimit(.minutes(5))) struct BothImportsTests {
    @Test func `a property has its new type unless the context needs the old one`() async throws {
        try await JobboardClient.inMemory { client in
            let job = try await client.post("resize", details: 1, maxFailures: 2).job
            let event = try #require(try await client.watchAllBoards(from: 1).first { _ in true })
            let query = JobsQuery(board: "default", states: [.claimed], limit: 5)
            let inferred = [job.claims, job.failures, query.limit]
            #expect(inferred == [0, 0, 5] && inferredType(inferred) == "Array<Int>")
            #expect(inferredType(event.job) == "Optional<JobID>" && inferredType(event.name) == "Optional<String>")
            #expect(
                inferredType(job.maxFailures) == "Optional<Int>" && inferredType(NewJob("resize").maxFailures) == "Optional<Int>")

            let (most, limit, id): (UInt32?, UInt32, JobID) = (job.maxFailures, query.limit, event.job)
            #expect(most == 2 && limit == 5 && id == job.id)
        }
    }

    @Test func `calls that are valid in both versions compile`() async throws {
        try await JobboardClient.inMemory { client in
            let timeout: Duration? = nil
            let id = try await client.post("resize", details: 1, priority: .high, board: "default", timeout: timeout).job.id
            #expect(try await client.job(id).details(as: Int.self) == 1)
            #expect(try await client.job(id, timeout: timeout).id == id)
            #expect(try await client.owner(of: id, timeout: timeout) == nil)
            let (plain, timed) = (try await client.count(), try await client.count(timeout: timeout))
            let number: Int = try await client.count(state: .unclaimed)
            let (named, unclaimed) = (try await client.count(board: "default"), try await client.count(state: .unclaimed))
            #expect(named == 1 && unclaimed == 1 && plain == 1 && timed == 1 && number == 1)

            #expect(try await client.post(NewJob("one")).job.name == "one")
            #expect(try await client.post([NewJob("two")]).count == 1)

            let (kind, cursor) = (JobEvent.Kind(rawValue: 99), JobsQuery.Cursor(text: "any"))
            #expect(!kind.isKnown && cursor.text == "any")
        }
    }

    @Test func `a call that names a board looks at no other`() async throws {
        try await JobboardClient.inMemory { client in
            let id = try await client.postOne(board: "mail")
            let error = await #expect(throws: JobboardError.self) { try await client.job(id, board: "default") }
            #expect(error?.code == .notFound)
        }
    }
}
