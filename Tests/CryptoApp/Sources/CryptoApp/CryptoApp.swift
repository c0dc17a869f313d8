import Crypto
import Jobboard
import JobboardTesting

/// Has a worker hash its argument, and prints the job's result.
@main
struct CryptoApp {
    static func main() async throws {
        let cluster = JobboardTestCluster()
        let client = cluster.makeClient(board: "hashes")
        let worker = JobboardWorker(board: client, name: "hasher", clock: cluster.clock)
        worker.register("hash", String.self) { text, _ in
            SHA256.hash(data: Array(text.utf8)).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
        }
        try await cluster.clock.passing {
            let id = try await client.post("hash", details: CommandLine.arguments[1]).job.id
            let working = Task { try await worker.run() }
            let job = try await client.finishedJob(id, within: .seconds(60))
            print(try job?.result(as: String.self) ?? "no result")
            working.cancel()
            try await working.value
            await client.shutdown()
        }
    }
}
