import JobboardClient
import Testing

struct ValueTests {
    @Test func `states, priorities, kinds and effects have their words`() {
        #expect(JobState.allCases.map(\.word) == ["UNCLAIMED", "CLAIMED", "COMPLETE", "TRASHED"])
        #expect(Priority.allCases.map(\.word) == ["VERY_HIGH", "HIGH", "NORMAL", "LOW", "VERY_LOW"])
        #expect(JobState(word: "TRASHED") == .trashed && JobState(word: "trashed") == nil)
        #expect(Priority(word: "a LOW".dropFirst(2)) == .low && Priority(word: "") == nil)
        #expect(EventKind.leaseExpired.word == "LEASE_EXPIRED")
        #expect(JobboardError(.internal, "", outcome: JobboardError.Effect.notApplied).outcome.word == "not_applied")
    }

    @Test func `only the number of a known kind makes a kind`() {
        let kinds = [0, 7, 99].compactMap { (number: UInt8) -> String? in
            guard let kind = EventKind(rawValue: number) else { return nil }
            return kind.word
        }
        #expect(kinds == ["CONSUMED"])
    }

    @Test func `a new job keeps what it is given`() throws {
        let id = JobID.random()
        var job = NewJob(id: id, name: "resize", details: [49], priority: .low)
        #expect(job.id == id && job.name == "resize" && job.details == [49] && job.priority == .low)
        #expect(try NewJob(id: id, name: "resize", encoding: 1, priority: .low) == job)

        job.delayMilliseconds = 1500
        job.expiresAfterMilliseconds = .max
        job.leaseMilliseconds = 250
        job.maxFailures = UInt32(3)
        #expect(job.delay == .milliseconds(1500) && job.lease == .milliseconds(250))
        #expect(job.delayMilliseconds == 1500 && job.expiresAfterMilliseconds == .max && job.leaseMilliseconds == 250)
        #expect(job.maxFailures == 3 && inferredType(job.maxFailures) == "Optional<UInt32>")

        let plain = NewJob(name: "resize")
        #expect(plain.details.isEmpty && plain.priority == .normal && plain.id != NewJob(name: "resize").id)
    }

    @Test func `details that can't be encoded throw an EncodingError`() {
        #expect(throws: EncodingError.self) { try NewJob(name: "resize", encoding: Double.nan) }
    }

    @Test func `the fields of a query are set and cleared one by one`() {
        let (states, limit): ([JobState], UInt32) = ([.claimed], 7)
        var query = JobsQuery(board: "mail", states: states, owner: "ann", name: "send", limit: limit)
        #expect(query.states == [.claimed] && query.owner == "ann" && query.name == "send" && query.limit == 7)
        #expect(inferredType(query.limit) == "UInt32")

        query.states.append(.trashed)
        query.owner = nil
        query.name = "print"
        query.limit += 1
        #expect(query == JobsQuery(board: "mail", states: [.claimed, .trashed], name: "print", limit: 8))
        query.states = []
        #expect(query == JobsQuery(board: "mail", name: "print", limit: 8))
    }

    @Test func `every option reaches the client`() async throws {
        var options = JobboardClient.Options()
        let plain = try JobboardClient(nodes: ["127.0.0.1:1"], options: options)
        #expect(plain.board == "default" && plain.configuration.cluster == nil)
        #expect(plain.configuration.timeouts.connect == .seconds(1))
        await plain.shutdown()

        (options.timeout, options.sessionTimeToLive, options.connectTimeout) = (.seconds(2), .seconds(3), .seconds(4))
        (options.maximumOnWire, options.maximumCalls, options.watchBuffer, options.cluster) = (5, 6, 7, "blue")
        let client = try JobboardClient(nodes: ["[::1]:1"], board: "mail", options: options)
        let (timeouts, limits) = (client.configuration.timeouts, client.configuration.limits)
        #expect([timeouts.call, timeouts.session, timeouts.connect] == [.seconds(2), .seconds(3), .seconds(4)])
        #expect([limits.requestsOnWire, limits.openCalls, limits.bufferedEvents] == [5, 6, 7])
        #expect(client.board == "mail" && client.configuration.cluster == "blue")
        await client.shutdown()
    }

    @Test(arguments: [[], ["no port"]]) func `a client needs valid addresses`(nodes: [String]) {
        let error = #expect(throws: JobboardError.self) { try JobboardClient(nodes: nodes, options: .init()) }
        #expect(error?.code == .invalidArgument)
    }
}
