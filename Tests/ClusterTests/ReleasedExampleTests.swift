import Jobboard
import ProcessHarness
import TestSupport
import Testing
import WireFormat

@Suite(.alone, .timeLimit(.minutes(10))) struct ReleasedExampleTests {
    @Test func `the example program of 8e58e42 works off its jobs`() async throws {
        let cluster = try await TestCluster(nodes: 1)
        let client = try JobboardClient(nodes: cluster.addresses, board: "hello")
        _ = try await client.awaitLeader()

        let run = try TestCluster.run(
            shell: #"exec "$0" "$1""#, [ProgramFile.beside("ReleasedHelloJobboard")] + cluster.addresses)
        #expect(run.status == 0 && run.errors.isEmpty, "\(run.errors)")

        var expected: [String] = []
        var widths = [320, 640, 1280][...]
        for try await job in client.jobs(states: [.complete]) {
            let next = widths.popFirst()
            let (width, fence) = (try #require(next), try #require(job.fence))
            #expect(job.result == Array(#"{"done":true}"#.utf8))
            expected += ["hello-worker resizes cat.png to \(width), fence \(fence)", "\(job.id) is COMPLETE"]
        }
        #expect(widths.isEmpty)
        #expect(run.output.split(separator: "\n").map(String.init).sorted() == expected.sorted())
        await client.shutdown()
    }
}
