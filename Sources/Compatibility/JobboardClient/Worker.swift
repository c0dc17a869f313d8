public import BoardRules
public import Jobboard
public import Logging
public import ServiceLifecycle

/// Claims jobs from a board and runs a handler for each, by means of a `JobboardWorker`.
@available(*, deprecated, message: "use 'JobboardWorker'")
public struct Worker: Service, Sendable {
    /// Does a job. If it throws, the job is given back as a failure with the error's text.
    public typealias Handler = @Sendable (_ job: Job, _ claim: Claim) async throws -> Verdict

    /// Options of a worker.
    public struct Options: Sendable {
        /// The board to claim jobs from; nil for the client's.
        public var board: String?
        /// The maximum number of handlers that run at the same time. More than 1000 counts as 1000.
        public var concurrency = 1
        /// How long claims outlast a worker that has crashed. Rounded into the range from 1 s to 24 h.
        public var lease: Duration = .seconds(30)
        /// Only jobs of this name.
        public var name: String?
        /// Only jobs of these priorities; empty for all.
        public var priorities: [JobPriority] = []
        /// How long one claim waits at the server for a job.
        public var wait: Duration = .seconds(30)
        /// What happens to running handlers at a graceful shutdown.
        public var shutdown = Shutdown.finish(within: .seconds(30))

        /// The defaults.
        public init() {}
    }

    /// What happens to running handlers at a graceful shutdown. Unfinished jobs are given back at once.
    public enum Shutdown: Sendable {
        /// They get this long to finish and are then cancelled.
        case finish(within: Duration)
        /// They are cancelled at once.
        case cancel
    }

    /// The claim under which a handler runs.
    public struct Claim: Sendable, Hashable {
        /// The job's id.
        public let job: JobID
        /// The worker's name.
        public let who: String
        /// A number larger than the fence of every earlier claim on the board.
        public let fence: UInt64
        /// The job's board.
        public let board: String
    }

    /// What happens to a job after its handler has run.
    public enum Verdict: Sendable {
        /// The job is done. `result` is JSON text, and `followUps` are posted in the same atomic step.
        case consume(result: [UInt8]? = nil, followUps: [NewJob] = [])
        /// The job is given back. If `failure` is given, this counts as a failure.
        case abandon(delay: Duration? = nil, failure: String? = nil)
    }

    private let worker: JobboardWorker

    /// Creates a worker that claims jobs under the name `who`, once `run` is called.
    public init(
        client: JobboardClient, who: String, options: Options = Options(), logger: Logger? = nil, handler: @escaping Handler
    ) {
        worker = JobboardWorker(board: client, name: who, configuration: Self.configuration(options), logger: logger)
        worker.register(options.name) { context in
            let claim = Claim(job: context.job.id, who: who, fence: context.fence, board: context.job.board)
            switch try await handler(context.job, claim) {
            case .consume(let result, let followUps): return .consume(resultJSON: result, followUps: followUps)
            case .abandon(let delay, let failure): return .abandon(delay: delay, failure: failure)
            }
        }
    }

    /// Claims and handles jobs until a graceful shutdown or a cancellation. When this returns, no handler is running.
    /// - Throws: `JobboardError` if a claim fails with an error that a retry can't fix.
    public func run() async throws {
        try await worker.run()
    }

    private static func configuration(_ options: Options) -> JobboardWorker.Configuration {
        // One session owns all claims of the worker, so the limits of a session apply.
        let limits = BoardLimits()
        let ttl = limits.owningTTLMilliseconds
        var configuration = JobboardWorker.Configuration()
        configuration.board = options.board
        configuration.concurrency = min(options.concurrency, limits.sessionClaims)
        configuration.lease = min(max(options.lease, .milliseconds(ttl.lowerBound)), .milliseconds(ttl.upperBound))
        configuration.priorities = JobPriorities(options.priorities)
        configuration.wait = options.wait
        switch options.shutdown {
        case .finish(let limit): configuration.shutdown = .finish(within: limit)
        case .cancel: configuration.shutdown = .cancel
        }
        return configuration
    }
}
