import ArgumentParser
import BoardRules
import Jobboard

/// Calls that a client makes beside the measured ones, to show how much they delay those.
enum BenchNeighbour: String, ExpressibleByArgument, CaseIterable, Sendable {
    /// One cycle after the other, with jobs of the maximum size.
    case large
    /// Claims that wait on an empty board.
    case waiting

    private static let waitingClaims = 64

    /// Returns when the task is cancelled.
    func run(_ client: JobboardClient, board: String) async throws {
        do {
            switch self {
            case .large: try await cycleLargeJobs(client, board: board)
            case .waiting: try await wait(client, board: board)
            }
        } catch let error as JobboardError where error.code == .cancelled {}
    }

    private func cycleLargeJobs(_ client: JobboardClient, board: String) async throws {
        let details = BenchDetails(bytes: BoardLimits().oldJSONBytes)
        while true {
            let id = try await client.post(NewJob(name: "bench", details: details[.random(in: 0 ... .max)]), board: board).job.id
            let fence = try await client.claim(id, worker: "beside", board: board).fence
            try await client.consume(id, worker: "beside", fence: fence, board: board)
        }
    }

    private func wait(_ client: JobboardClient, board: String) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<Self.waitingClaims {
                group.addTask {
                    while true {
                        _ = try await client.claimNext(worker: "beside", wait: .seconds(60), name: "never", board: board)
                    }
                }
            }
        }
    }
}
