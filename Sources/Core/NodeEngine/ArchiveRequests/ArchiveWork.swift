package import BoardState
import Primitives

/// What the engine asks of the node's archive files, in order.
package enum ArchiveWork: Sendable {
    /// Append consecutive events. If they do not follow the last one, there is a gap. `ArchiveWorkResult.stored` answers this and
    /// the next.
    case write(EventPage)
    case store(FinishedPage)
    /// `ArchiveWorkResult.answer` answers under the same number.
    case read(UInt64, ArchiveQuestion)
    /// `ArchiveWorkResult.tended` answers.
    case tend(ArchiveOrders)
    /// Store what a peer has copied for the start of a hole. `ArchiveWorkResult.filled` answers.
    case fill(ArchivePart, hole: Range<UInt64>, [UInt8])
    /// The cluster has format 4, so from now on nothing is discarded without an order. `ArchiveWorkResult.stored` answers.
    case beginArchive
    /// Make all pages so far durable. `ArchiveWorkResult.synced` answers.
    case sync
}

/// Asks for events or jobs that are no longer in memory. An answer is limited in bytes and in the number of blocks read.
package enum ArchiveQuestion: Sendable, Equatable {
    /// The events of one board or of all (nil) that meet a filter, from a position on, and before `end`.
    case forward(from: UInt64, end: UInt64, board: String?, JobFilter)
    /// The event at a position, the one that it names as its job's previous event, and so on; at most `limit`.
    case back(from: UInt64, limit: Int)
    /// The last event that ended a job, after which its board may have forgotten it.
    case last(of: JobID, board: String, SearchRange)
    case finished(FinishedSearch, SearchRange)
    /// The finished jobs that meet a filter, without their bodies, from one end of these positions on.
    case scan(FinishedScan, Range<UInt64>)
    /// Stored blocks for a peer, from the start of these positions on.
    case copy(ArchivePart, Range<UInt64>)

    /// Where the answer begins.
    var start: (part: ArchivePart, position: UInt64) {
        switch self {
        case .forward(let from, _, _, _), .back(let from, _): (.events, from)
        case .last(_, _, let range): (.events, range.positions.upperBound &- 1)
        case .finished(_, let range): (.finished, range.positions.upperBound &- 1)
        case .scan(let scan, let positions): (.finished, scan.start(in: positions))
        case .copy(let part, let positions): (part, positions.lowerBound)
        }
    }
}

package struct FinishedScan: Sendable, Equatable {
    package var board: String
    package var filter: JobFilter
    /// The time from which the filter measures the age of jobs.
    package var time: JobTimestamp
    package var limit: Int
    package var isNewestFirst = false
    /// See `JobsQuery`.
    package var shortID: UInt32?

    package init(board: String, filter: JobFilter, time: JobTimestamp, limit: Int) {
        self.board = board
        self.filter = filter
        self.time = time
        self.limit = limit
    }

    package var isOfAllBoards: Bool { board == JobsQuery.allBoards }

    package func start(in positions: Range<UInt64>) -> UInt64 { isNewestFirst ? positions.upperBound &- 1 : positions.lowerBound }

    /// What is left of the positions once the scan has got to this boundary.
    package func rest(of positions: Range<UInt64>, at next: UInt64) -> Range<UInt64> {
        (isNewestFirst ? 0..<next : next..<UInt64.max).clamped(to: positions)
    }
}

/// The positions that a search goes through, the newest first.
package struct SearchRange: Sendable, Equatable {
    package var positions: Range<UInt64>
    /// If false, the search stops at the first hole, which may have something newer than the files behind it.
    package var skipsHoles: Bool

    package init(_ positions: Range<UInt64>, skipsHoles: Bool = false) {
        self.positions = positions
        self.skipsHoles = skipsHoles
    }
}

/// How far a node's finished jobs reach back.
package struct FinishedReach: Sendable, Equatable {
    /// The node has stored all jobs that were consumed from this position on; nil if it has stored nothing.
    package var position: UInt64?
    /// When the oldest of them was consumed.
    package var time: JobTimestamp?
    /// Older ones were removed for their age or size, as on the other nodes.
    package var isFull = false

    package init() {}
}

package enum ArchiveAnswer: Sendable, Equatable {
    /// `next`: where to continue. When going back: 0 after a job's first event.
    case events([JobEvent], next: UInt64)
    /// What was found for each key, from the first one on as far as it fits, and from which position on the node has searched.
    case finished([FinishedJob?], before: UInt64, FinishedReach)
    /// `next`: the boundary between the positions that were searched and the rest.
    case scanned([FinishedJob], next: UInt64)
    case blocks([UInt8])
    /// The question starts in a hole.
    case missing
    /// The search is to go on with the events before this position.
    case unfinished(before: UInt64)
    /// Descriptors or memory are short, so the files can't be read now.
    case unavailable
}

/// What the archive's files tell the engine, mostly in answer to `ArchiveWork`.
package enum ArchiveWorkResult: Sendable, Equatable {
    /// The position of the oldest event behind the last gap, when that has changed; nil if there is none.
    case oldest(UInt64?)
    case reach(FinishedReach)
    case answer(UInt64, ArchiveAnswer)
    case tended(PerPart<ArchiveReport.Inventory>, ArchiveProgress)
    /// The files have taken pages of this size. `stuck`: the bytes that the disk has failed to write or to sync.
    case stored(PerPart<Int>, stuck: PerPart<Int>)
    /// The sync has ended, or failed.
    case synced(readable: PerPart<RangeSet<UInt64>>, synced: PerPart<RangeSet<UInt64>>, stuck: PerPart<Int>)
    /// The position after the blocks; nil if they could not be stored.
    case filled(UInt64?)
}
