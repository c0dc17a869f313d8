import ArgumentParser

/// What the tasks of a measurement do repeatedly.
enum BenchMode: String, ExpressibleByArgument, CaseIterable, Sendable {
    /// Posts a job, claims that job and consumes it.
    case cycle
    /// Posts a job, claims the next one and consumes it.
    case claimNext = "claim-next"
    /// Posts a list of jobs, claims as many and consumes them all at once.
    case batch
    /// Posts a job, which stays on the board.
    case post
    /// Reads one job, linearizably.
    case read
    /// Reads one job from the state of the node that is asked, which may be behind.
    case staleRead = "stale-read"
    /// Like `cycle`, with watchers that receive an event for each post.
    case watch

    /// The operations that are timed, in their order.
    var operations: [String] {
        switch self {
        case .cycle, .batch: ["post", "claim", "consume"]
        case .claimNext: ["post", "claim next", "consume"]
        case .post: ["post"]
        case .read, .staleRead: ["read"]
        case .watch: ["post", "claim", "consume", "told"]
        }
    }

    /// The unit of the throughput.
    var unit: String {
        switch self {
        case .read, .staleRead: "reads"
        case .cycle, .claimNext, .batch, .post, .watch: "jobs"
        }
    }
}

extension BenchMode {
    /// How many commands the log holds for each job. Reads are not in the log.
    func commands(batch: Int) -> Double {
        switch self {
        case .read, .staleRead: 0
        case .post: 1
        case .cycle, .claimNext, .watch: 3
        // One post and one claim for all of them, and a consume each.
        case .batch: 1 + 2 / Double(batch)
        }
    }
}
