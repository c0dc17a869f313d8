import BoardRules
import Logging
import NIOConcurrencyHelpers
import ServiceLifecycle

/// Claims jobs and runs a handler for each: the jobs of some names, or all.
struct JobLoop: Sendable {
    let board: any JobBoard
    let worker: String
    /// Only jobs of these names; empty for all.
    let jobNames: [String]
    let configuration: JobboardWorker.Configuration
    /// Owns the claims. Shared by all loops of the worker.
    let sessions: SessionKeeper
    let clock: WorkerClock
    let logger: Logger
    let options: JobboardWorker.HandlerOptions
    let handler: JobboardWorker.Handler
    /// What the claims say that the worker knows.
    let support: StepSupport
    /// Whether the board is known to store checkpoints, which steps need unless it records them.
    let hasCheckpoints = NIOLockedValueBox<Bool>(false)
    let records = NIOLockedValueBox<Records>(.unknown)
    let lastWarningOfRoom = NIOLockedValueBox<Duration?>(nil)
    let isStopping = NIOLockedValueBox<Bool>(false)
    let warnings = NIOLockedValueBox<Set<String>>([])

    var isChecking: Bool { configuration.isChecking }

    /// For what is logged only once.
    func isFirstWarning(_ text: String) -> Bool { warnings.withLockedValue { $0.insert(text).inserted } }

    func handles(_ job: Job) -> Bool { jobNames.isEmpty || jobNames.contains(job.name) }

    /// Whether a run of the job follows the rules of strict apps.
    func isStrict(_ job: Job) -> Bool { options.strict ?? configuration.strict || job.errorRecording.isRequired }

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
