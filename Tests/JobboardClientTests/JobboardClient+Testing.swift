import JobboardClient
import JobboardTesting

extension JobboardClient {
    /// Runs `body` with a client of a node in memory, while virtual time passes.
    static func inMemory(_ body: (JobboardClient) async throws -> Void) async throws {
        let cluster = JobboardTestCluster(nodes: 1)
        let client = cluster.makeClient()
        try await cluster.clock.passing(inStepsOf: .microseconds(100)) {
            try await body(client)
            await client.shutdown()
        }
    }

    /// Posts a job with the details `[1]`.
    func postOne(_ name: String = "resize", priority: Priority = .normal, board: String? = nil) async throws -> JobID {
        try await post(NewJob(name: name, details: Array("[1]".utf8), priority: priority), board: board).job.id
    }
}

/// Virtual time passes much faster than real time, so a lease or a wait that must not end has to be long.
let long = Duration.seconds(86_400)

/// The type that an expression has without a context.
func inferredType<Value>(_ value: Value) -> String { "\(Value.self)" }
