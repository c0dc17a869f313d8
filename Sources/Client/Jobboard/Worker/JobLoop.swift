import BoardRules
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle

/// Claims jobs and runs a handler for each: the jobs of some names, or all.
struct JobLoop: Sendable {
    let board: any WorkerBoard
    let worker: String
    /// Only jobs of these names; empty for all.
    let jobNames: [String]
    let configuration: JobboardWorker.Configuration
    /// Owns the claims. Shared by all loops of the worker.
    let sessions: SessionKeeper
    let clock: WorkerClock
    let logger: Logger
    let options: JobboardWorker.HandlerOptions
    var handler: JobboardWorker.Handler
    /// For batches and the attempts of steps. `handler` is wrapped already.
    var middleware: [any JobboardWorker.Middleware] = []
    /// Nil unless the handler takes batches.
    var batching: Batching?
    /// The loop's share of the claims that the session can own.
    var maxClaims = Int.max
    let lastWarningOfRoom = NIOLockedValueBox<Duration?>(nil)
    let isStopping = NIOLockedValueBox<Bool>(false)

    var isChecking: Bool { configuration.isChecking }

    func handles(_ job: Job) -> Bool { jobNames.isEmpty || jobNames.contains(job.name) }

    func run() async throws {
        try await withThrowingTaskGroup(of: Step.self) { group in
            group.addTask {
                try? await gracefulShutdown()
                return .stop
            }
            try await work(in: &group)
            group.cancelAll()
        }
    }

    /// Pauses, in milliseconds, between attempts at something that the cluster can't do at present.
    static func backoff(shortest: Int64, longest: Int64) -> Backoff {
        Backoff(Backoff.Span(shortest: .milliseconds(shortest), longest: .milliseconds(longest)), seed: .random(in: 0 ... .max))
    }
}
