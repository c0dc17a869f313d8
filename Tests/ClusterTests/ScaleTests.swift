import TestSupport
import Testing

/// The proofs at scale, with small numbers: that they work, and that the promises hold. Times depend on the machine.
@Suite(.long, .alone, .serialized, .timeLimit(.minutes(10))) struct ScaleTests {
    private func run(_ arguments: [String]) throws -> String {
        let result = try TestCluster.run(lab: ["scale"] + arguments)
        #expect(result.status == 0, "\(result.output)\n\(result.errors)")
        #expect(result.output.contains("verdict   GOOD"))
        return result.output
    }

    @Test func `sessions keep their claims while they live, and cost no log entries`() throws {
        let output = try run([
            "sessions", "--sessions", "20", "--claims", "5", "--processes", "2", "--ttl", "15s", "--idle", "3s", "--slack", "60s",
        ])
        #expect(output.contains("20 sessions make 100 claims"))
    }

    @Test func `lists that find nothing end`() throws {
        let output = try run(["lists", "--jobs", "10000", "--at-once", "10"])
        #expect(output.contains("one list: all 5 pages") || output.contains("one list: all 6 pages"), "\(output)")
    }

    @Test func `a bulk operation changes each job once although its leader is killed`() throws {
        let output = try run(["bulk", "--jobs", "10000"])
        #expect(output.contains("jobs that were restored twice"))
    }

    /// More events than a node has in memory.
    @Test func `a watch reads the event journal from the beginning`() throws {
        let output = try run(["events", "--events", "111000"])
        #expect(output.contains("position of the first event"))
    }
}
