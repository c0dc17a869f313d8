import BoardRules
import CommandSupport
import Jobboard
import Logging
import ServiceLifecycle

/// Consumes jobs as soon as they are claimed, like `work` with a command that succeeds at once.
struct JustConsume: Service {
    private static let pause: Duration = .milliseconds(200)

    let client: JobboardClient
    let who: String
    let concurrency: Int
    let lease: Duration
    let wait: Duration
    let sources: [(board: String, name: String?)]
    let recorder: JobRecorder?
    let idle: IdleMonitor?

    func run() async throws {
        try await cancelWhenGracefulShutdown {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for index in 0..<max(concurrency, sources.count) {
                    group.addTask { try await loop(sources[index % sources.count]) }
                }
                try await group.waitForAll()
            }
        }
    }

    private func loop(_ source: (board: String, name: String?)) async throws {
        while !Task.isCancelled {
            do {
                for job in try await client.claimNext(
                    worker: who, wait: wait, lease: lease, name: source.name, board: source.board)
                {
                    idle?.began()
                    defer { idle?.ended() }
                    // In a separate task, which is not cancelled: the answer decides whether the job is recorded.
                    try await Task { try await consume(job) }.value
                }
            } catch let error as JobboardError where error.code == .cancelled {
                return
            } catch let error as JobboardError where error.isRetriable {
                Console.report("claim failed, retrying: \(error)", .warning)
                do { try await Task.sleep(for: Self.pause) } catch { return }
            }
        }
    }

    /// Repeats the request until there is a definite answer, which decides whether the job is recorded.
    private func consume(_ job: Job) async throws {
        while true {
            do throws(JobboardError) {
                _ = try await client.consume(job.id, worker: who, fence: job.fence, board: job.board)
                break
            } catch {
                guard error.isRetriable || error.outcome == .unknown else {
                    return Console.report("\(job.id) was not consumed: \(error)", .warning)
                }
                Console.report("consume of \(job.id) failed, retrying: \(error)", .warning)
                do { try await Task.sleep(for: Self.pause) } catch { return }
            }
        }
        try recorder?.record(job.id, fence: job.fence ?? 0, who: who)
    }
}
