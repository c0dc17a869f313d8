import Jobboard
import JobboardTesting
import Testing

struct FlowControlTests {
    private static let nightly = Schedule("nightly", .cron("0 2 * * *", timeZone: "Europe/Berlin"), job: NewJob("backup"))

    @Test func `a board in memory runs schedules on its clock, and limits groups`() async throws {
        let board = InMemoryJobBoard()
        let flow = board.flowControl()
        var schedule = Self.nightly
        schedule.job.group = "ops"
        try await flow.set(schedule)
        try await flow.setPolicy(GroupPolicy(running: 1), for: "o*")
        board.clock.advance(by: .seconds(3 * 86_400))
        #expect(try await flow.schedule("nightly").runs == 3)
        #expect(try await board.claimNextJob(worker: "w")?.scheduledFor?.description == "2026-01-01T01:00:00.000Z")
        #expect(try await board.claimNextJob(worker: "w") == nil)
        #expect(try await flow.groups().groups.map(\.limitedBy) == [.groupLimit])
        schedule.timing = .cron("0 2 * *")
        await #expect(throws: JobboardError.self) { try await flow.set(schedule) }
    }

    @Test func `a schedule has each run once while leaders are killed`() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient()
        try await cluster.clock.passing {
            let flow = client.flowControl()
            try await flow.set(Schedule("tick", .every(.seconds(1)), job: NewJob("tick")))
            var times: [Int64] = []
            for round in 1...12 {
                let killed = round % 4 == 0 ? cluster.killLeader() : nil
                times += try await client.claimNext(worker: "w", wait: .seconds(30)).compactMap(\.scheduledFor?.milliseconds)
                if let killed { cluster.start(killed) }
            }
            #expect(times.count == 12 && zip(times, times.dropFirst()).allSatisfy { $1 - $0 == 1000 })
            var bad = Self.nightly
            bad.timing = .cron("0 2 * * *", timeZone: "Mars/Olympus")
            await #expect(throws: JobboardError.self) { try await flow.set(bad) }
            #expect(try await flow.schedules().schedules.map(\.schedule.name) == ["tick"])
        }
    }
}
