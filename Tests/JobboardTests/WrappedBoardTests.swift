import Jobboard
import JobboardTesting
import Testing

/// A worker on a user's own `JobBoard`, whose claims can't say that they know format 5.
@Suite(.timeLimit(.minutes(5))) struct WrappedBoardTests {
    private struct Wrapper: BoardWrapper {
        let inner: InMemoryJobBoard
    }

    @Test func `its jobs wait and come back to it after a version, and a race fails with a reason`() async throws {
        let bench = WorkflowBench()
        let worker = JobboardWorker(board: Wrapper(inner: bench.board), name: "w", clock: bench.board.clock)
        worker.register("flow", Int.self) { [notes = bench.notes] (_: Int, context: JobboardWorker.Context) -> Int in
            let isNew = try await context.version("new")
            try await context.sleep("rest", for: .zero)
            notes.add("\(isNew) \(try await context.waitFor("item", as: Int.self))")
            return try await context.first("reply", .signal("yes")).index
        }
        let id = try await bench.board.post(NewJob("flow", details: 7)).job.id
        try await bench.board.signal(.job(id), "item", value: 3)
        let running = Task { try await worker.run() }
        defer { running.cancel() }
        let failure = try await bench.ended(id).lastFailure
        #expect(failure == "unsupported: first 'reply' needs a JobboardClient or an InMemoryJobBoard, not Wrapper")
        #expect(bench.notes.all == ["true 3"])
    }
}
