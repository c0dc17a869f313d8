#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif
public import BoardRules

extension JobboardWorker {
    /// Options of a worker.
    public struct Configuration: Sendable {
        /// The board to claim jobs from; nil for the default board of the `JobBoard` that the worker uses.
        public var board: String?
        /// Further boards to claim jobs from. They share `concurrency` with `board`.
        public var otherBoards: [String] = []
        /// Whether a claim takes from `board` first, and fills up from `otherBoards` in order. By default none is preferred.
        public var inOrder = false
        /// The maximum number of jobs or batches of each registered name that are handled at the same time; at most 1000 jobs for
        /// all names together. A worker with a batch handler divides that number among its handlers. Default: 1.
        public var concurrency = 1
        /// How long the worker's claims last without a heartbeat, from 1 s to 24 h; it sends one every quarter of this time. If
        /// the worker crashes, its jobs can be claimed again after this time. Default: 30 s.
        public var lease: Duration = .seconds(30)
        /// Only jobs of these priorities; empty for all.
        public var priorities: JobPriorities = []
        /// How long one claim waits at the server for a job, before the worker claims again. Default: 30 s.
        public var wait: Duration = .seconds(30)
        /// What happens to running handlers at a graceful shutdown. Default: they get the time in the variable
        /// `JOBBOARD_WORK_DRAIN` to finish, or 30 s.
        public var shutdown = Shutdown.finish(within: defaultGrace(ProcessInfo.processInfo.environment)) {
            didSet { isShutdownDefault = false }
        }
        /// Has no effect, since steps have only one set of rules. If it is false, `run` throws `invalid_argument`.
        public var strict = true
        package var isShutdownDefault = true
        /// Called with true when a job was claimed, and with false when the worker is done with it. Called in the same way for
        /// each pause, and once for all the jobs that a batch handler has.
        package var isBusy: @Sendable (Bool) -> Void = { _ in }
        /// Whether further heartbeats check the claims of running jobs. False for tests that count heartbeats.
        package var checksClaims = true
        /// Whether the handlers run scripts, which record their steps themselves.
        package var runsScripts = false
        /// The worker only replays jobs, to find those that it would hold.
        var isChecking = false

        /// The defaults.
        public init() {}

        /// The defaults; see `strict`.
        public init(strict: Bool) { self.strict = strict }

        package static func defaultGrace(_ environment: [String: String]) -> Duration {
            .milliseconds(environment["JOBBOARD_WORK_DRAIN"].flatMap { Spelling.milliseconds($0) } ?? 30_000)
        }
    }

    /// What happens to running handlers at a graceful shutdown. Unfinished jobs are given back at once.
    @nonexhaustive public enum Shutdown: Sendable {
        /// They get this long to finish and are then cancelled.
        case finish(within: Duration)
        /// They are cancelled at once.
        case cancel
    }
}
