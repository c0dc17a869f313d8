/// What a follower of a job reads: a value that the job has emitted, or a notice about its values.
public struct OutputEntry: Sendable, Equatable {
    /// What an entry says.
    @nonexhaustive public enum Kind: UInt8, Sendable, CaseIterable {
        /// The job has emitted `value`.
        case value = 0
        /// Earlier values are void, since their attempt has failed; see `voids(_:)`.
        case void = 1
        /// Values up to here may be missing.
        case dropped = 2
        /// The job has ended, so no entry follows.
        case end = 3

        /// The name in the command line and in JSON.
        public var name: String { ["value", "void", "dropped", "end"][Int(rawValue)] }
    }

    /// The topic of a job's log. Its values are never void.
    public static let logTopic = "$log"

    /// What the entry says.
    public let kind: Kind
    /// Rises with each entry, and has gaps. To resume, follow the job after it.
    public let position: UInt64
    /// When a value or a void was stored.
    public package(set) var time: JobTimestamp?
    /// The topic of a value or a void; otherwise empty.
    public package(set) var topic = ""
    /// The step in which the value was emitted, or whose values are void; nil outside steps.
    public package(set) var step: String?
    /// The attempt of that step, or else of the job, counted from 1; 0 for a notice.
    public package(set) var attempt: UInt32 = 0
    /// JSON text; empty for a notice.
    public package(set) var value: [UInt8] = []
    /// The first position that a void covers; otherwise 0.
    public package(set) var from: UInt64 = 0
    /// In the end: whether the job is complete or trashed.
    public package(set) var state: JobState?
    /// In the end: the job that has taken over the signals which this one had not read.
    public package(set) var successor: JobID?

    package init(_ kind: Kind, position: UInt64) {
        self.kind = kind
        self.position = position
    }

    package init(endAt position: UInt64, state: JobState, successor: JobID? = nil) {
        self.init(.end, position: position)
        self.state = state
        self.successor = successor
    }

    /// Whether this is a void that covers the other entry.
    public func voids(_ earlier: OutputEntry) -> Bool {
        kind == .void && earlier.kind == .value && earlier.topic.hasSameBytes(as: topic)
            && (earlier.step ?? "").hasSameBytes(as: step ?? "") && earlier.position >= from && earlier.position < position
    }

    /// What it counts towards the budgets for output.
    package var byteCount: Int { StateCost.outputEntry + topic.utf8.count + (step?.utf8.count ?? 0) + value.count }
}

/// Consecutive entries of a job's output.
public struct OutputPage: Sendable, Equatable {
    /// May be empty although more follow. If the job has ended and nothing else is left, the last one is the `end`.
    public package(set) var entries: [OutputEntry]
    /// The position after which the next page starts.
    public package(set) var cursor: UInt64
    /// Set if the job isn't in memory, so that only the archive knows it: it may have had output if it ended by this time.
    package var unknownJobsDroppedThrough: JobTimestamp?

    /// A page for your own implementation of `JobBoard`.
    public init(entries: [OutputEntry], cursor: UInt64) {
        self.entries = entries
        self.cursor = cursor
    }

    /// Whether the job has ended, and this is its last page.
    public var isLast: Bool { entries.last?.kind == .end }

    package var byteCount: Int { entries.reduce(64) { $0 + $1.byteCount } }
}

/// Asks for a page of a job's output.
package struct OutputQuery: Sendable, Hashable {
    package var board: String
    package var job: JobID
    /// Nil for all topics.
    package var topic: String?
    package var after: UInt64
    package var limit: UInt32

    package init(board: String, job: JobID, topic: String? = nil, after: UInt64 = 0, limit: UInt32 = 1000) {
        self.board = board
        self.job = job
        self.topic = topic
        self.after = after
        self.limit = limit
    }
}
