/// A change to all jobs of a board that match a filter, which the cluster carries out step by step.
///
/// The operation looks at the jobs in posting order, each once, and at none that was posted after it began.
public struct BulkOperation: Sendable, Equatable {
    /// How far an operation has come.
    @nonexhaustive public enum State: UInt8, Sendable, CaseIterable {
        /// It continues automatically, even after a leader change.
        case running = 1
        /// The operation has looked at all jobs, or has reached its limit.
        case done = 2
        /// The operation was ended early. Its changes so far remain.
        case cancelled = 3

        /// The state's name in the CLI and in JSON.
        public var name: String {
            switch self {
            case .running: "RUNNING"
            case .done: "DONE"
            case .cancelled: "CANCELLED"
            }
        }
    }

    /// Identifies the operation: the position of its BULK_STARTED event.
    public let id: UInt64
    /// What was asked for.
    public let request: BulkRequest
    /// When it began.
    public let startedOn: JobTimestamp
    /// How far it has come.
    public package(set) var state = State.running
    /// When it ended; nil while it runs.
    public package(set) var endedOn: JobTimestamp?
    /// About how many jobs it has to look at: those that were in memory when it began.
    public let expected: Int
    /// How many it has looked at.
    public package(set) var examined = 0
    /// How many it has changed.
    public package(set) var changed = 0
    /// How many match and were left as they are, since a command for the single job would be refused.
    public package(set) var skipped = 0
    /// For a purge of complete jobs: the parts of the archive from before its start that all nodes have lost. It skips them.
    public package(set) var lostRanges: [LostRange] = []
    /// The posting position of the last job that it has looked at. It only rises, and no job ever changes its own. So no job is
    /// looked at twice.
    package var cursor: UInt64 = 0
    /// Not before this time does it go on, so that it keeps to its rate.
    package var resumesOn: JobTimestamp
    /// What a gateway has found before the start. Only its answer to that request has them.
    package var notices = BulkNotices()

    package init(id: UInt64, _ request: BulkRequest, startedOn: JobTimestamp, expected: Int) {
        self.id = id
        self.request = request
        self.startedOn = startedOn
        self.expected = expected
        resumesOn = startedOn
    }

    /// How many jobs match, of those that it has looked at.
    public var matched: Int { changed + skipped }
}

extension BulkOperation {
    /// The accounted size in bytes.
    package var cost: Int { StateCost.bulkOperation + request.textBytes }

    package static func forgotten(_ id: UInt64, outcome: JobboardError.Outcome = .notApplied) -> JobboardError {
        JobboardError(.notFound, "there is no bulk operation \(id), or it is no longer remembered", outcome: outcome)
    }
}
