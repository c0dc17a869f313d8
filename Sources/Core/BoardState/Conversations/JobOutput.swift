/// What the cluster keeps of one job's output. It is not part of the job, and may outlast it.
package struct JobOutput: Sendable, Equatable {
    /// The values of one topic and step that are neither final nor void yet.
    package struct Draft: Sendable, Equatable {
        package let topic: String
        package let step: String?
        /// The position of the first.
        package let from: UInt64

        package init(topic: String, step: String?, from: UInt64) {
            self.topic = topic
            self.step = step
            self.from = from
        }

        func isOf(_ name: String?) -> Bool { (step ?? "").hasSameBytes(as: name ?? "") }
    }

    package let job: JobLink
    package var entries = OutputEntries()
    /// The position of its last change, which is its place in the order of forgetting.
    package var stamp: UInt64 = 0
    /// The position of the last entry that had to make room.
    package var droppedThrough: UInt64 = 0
    /// When the job was consumed. The other fields below then mean nothing.
    package var endedOn: JobTimestamp?
    /// The position of its CONSUMED event.
    package var endedAt: UInt64 = 0
    package var successor: JobID?

    /// The claim that has emitted last, and the number of its values.
    package var fence: UInt64 = 0
    package var count: UInt64 = 0
    package var drafts: [Draft] = []
    /// The value of the next mark, and the first position that it covers.
    package var counts: [UInt8] = []
    package var countedFrom: UInt64 = 0
    /// The last position before the job last continued or started over. A restore voids nothing up to there.
    package var continuedAfter: UInt64 = 0
    /// The time, in microseconds, by which the job's rate allows what it has emitted.
    package var paidAt: Int64 = 0

    package init(of job: JobLink) { self.job = job }

    /// What counts against the budget for output.
    var sharedBytes: Int { entries.bytes + (endedOn == nil ? 0 : headBytes) }
    /// What counts against the memory limit: the part that must stay as long as the job may run.
    var ownBytes: Int { endedOn == nil ? headBytes : 0 }

    private var headBytes: Int {
        drafts.reduce(StateCost.output + job.board.utf8.count + counts.count) {
            $0 + StateCost.step + $1.topic.utf8.count + ($1.step?.utf8.count ?? 0)
        }
    }

    mutating func trim(to bytes: Int) {
        if let position = entries.trim(to: bytes) { droppedThrough = position }
    }
}

/// A request to a job, and its answer.
package struct KeptRequest: Sendable, Equatable {
    package let id: String
    package var job: JobLink
    /// A hash of its recipient, name and value, by which a repeat is told from another request with its id.
    package let content: UInt64
    /// Never `trashed`, which follows from the job.
    package var state = RequestStatus.State.pending
    package var value: [UInt8] = []
    /// When it was closed, the position of the last event then, and its place in the order of forgetting.
    package var closedOn = JobTimestamp(milliseconds: 0)
    package var closedAt: UInt64 = 0
    package var stamp: UInt64 = 0

    package init(_ id: String, to job: JobLink, content: UInt64) {
        self.id = id
        self.job = job
        self.content = content
    }

    var key: RequestKey { RequestKey(board: job.board, id: id) }
    var bytes: Int { StateCost.request + job.board.utf8.count + id.utf8.count + value.count }
}

/// Both texts are ASCII, so their order is that of their bytes.
package struct RequestKey: Sendable, Hashable, Comparable {
    package let board: String
    package let id: String

    package init(board: String, id: String) {
        self.board = board
        self.id = id
    }

    package static func < (left: RequestKey, right: RequestKey) -> Bool { (left.board, left.id) < (right.board, right.id) }
}

/// Names a job that may have left memory.
package struct JobKey: Sendable, Hashable {
    package let board: String
    package let id: JobID

    package init(board: String, id: JobID) {
        self.board = board
        self.id = id
    }
}

extension JobLink {
    var key: JobKey { JobKey(board: board, id: id) }
}
