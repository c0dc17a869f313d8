import Jobboard
import JobboardTesting
import Testing

/// A job meets a version that was added since its earlier runs.
@Suite(.timeLimit(.minutes(5))) struct WorkflowChangeTests {
    private typealias Context = JobboardWorker.Context

    private let bench = WorkflowBench()
    private var board: InMemoryJobBoard { bench.board }

    @Test func `a version is false behind a call and a step that were added with it`() async throws {
        board.skipSleeps()
        let id = try await bench.post { (context: Context) -> Bool in
            try await context.call("fraud", NewJob("double", details: 1))
            try await context.step("audit") {}
            try await context.sleep("rest", for: .seconds(1))
            return try await context.version("mail")
        }
        try await bench.board.prepare(id, steps: [NewStep("fax", .value([]))])
        #expect(try await bench.finish(id).result(as: Bool.self) == false)
    }

    @Test(arguments: [false, true])
    func `a version sees a step whose name begins with a dollar sign`(isInCheckpoint: Bool) async throws {
        let id = try await bench.post { (context: Context) -> Bool in try await context.version("mail") }
        if isInCheckpoint {
            try await bench.board.prepare(id, checkpoint: #"{"$steps":{"$5 fee":null}}"#)
        } else {
            try await bench.board.prepare(id, steps: [NewStep("$5 fee", .value([]))])
        }
        #expect(try await bench.finish(id).result(as: Bool.self) == false)
    }
}
