import Jobboard

/// The details of a job, stored as JSON.
struct Resize: Codable {
    var file: String
    var width: Int
}

@main
struct HelloJobboard {
    /// Posts three jobs and processes them. Arguments: client addresses of the cluster's nodes; 127.0.0.1:7201 if there are none.
    static func main() async throws {
        let named = try CommandLine.arguments.dropFirst().map { try JobboardClient.Endpoint(parsing: $0) }
        let configuration = JobboardClient.Configuration(
            endpoints: named.isEmpty ? [.hostname("127.0.0.1", port: 7201)] : named, board: "hello")

        try await withJobboardClient(configuration) { client in
            // When a post returns, its job is durable on a majority of the cluster's disks.
            var jobs: [JobID] = []
            for width in [320, 640, 1280] {
                let posted = try await client.post("resize", details: Resize(file: "cat.png", width: width), maxFailures: 5)
                jobs.append(posted.job.id)
            }

            // The worker renews its claim while the handler runs. If the handler throws, the job is given back as a failure.
            let worker = JobboardWorker(board: client, name: "hello-worker")
            worker.register("resize", Resize.self) { resize, context in
                print("\(context.worker) resizes \(resize.file) to \(resize.width), fence \(context.fence)")
                return ["bytes": resize.width * 100]
            }
            let working = Task { try await worker.run() }

            for id in jobs {
                guard let job = try await client.finishedJob(id, within: .seconds(30)) else { continue }
                print("\(job.id) is \(job.state.name)")
            }
            working.cancel()
            try await working.value
        }
    }
}
