package import BoardState
import Primitives

/// What the engine asks of the node's event journal, in order.
package enum JournalWork: Sendable {
    /// Append consecutive events. If they do not follow the last one, there is a gap.
    case write(EventPage)
    case store(FinishedPage)
    /// `JournalReport.answer` answers under the same number.
    case read(UInt64, JournalQuestion)
}

/// The jobs that were consumed at some consecutive positions.
package struct FinishedPage: Sendable {
    package let positions: Range<UInt64>
    package let jobs: [FinishedJob]
    /// The `answerBytes` of each job.
    package let sizes: [Int]

    init(positions: Range<UInt64>, jobs: consuming [FinishedJob]) {
        var sizes: [Int] = []
        sizes.reserveCapacity(jobs.count)
        jobs.lendEach { sizes.append($0.job.answerBytes) }
        (self.positions, self.jobs, self.sizes) = (positions, jobs, sizes)
    }

    package var byteCount: Int { sizes.reduce(64, +) }
}

/// Asks for events or jobs that are no longer in memory. An answer is limited in bytes and in the number of blocks read.
package enum JournalQuestion: Sendable, Equatable {
    /// The events of one board or of all (nil) that meet a filter, from a position on, and before `end`.
    case forward(from: UInt64, end: UInt64, board: String?, JobFilter)
    /// The event at a position, the one that it names as its job's previous event, and so on; at most `limit`.
    case back(from: UInt64, limit: Int)
    /// The last event before a position that ended a job, after which its board may have forgotten it.
    case last(of: JobID, board: String, before: UInt64)
    case finished(FinishedQuery)
}

/// How far a node's finished jobs reach back.
package struct FinishedReach: Sendable, Equatable {
    /// It has stored all that were consumed from this position on; nil if it has stored nothing.
    package var position: UInt64?
    /// When the oldest of them was consumed.
    package var time: JobTimestamp?
    /// Older ones were removed for their age or size, as on the other nodes.
    package var isFull = false

    package init() {}
}

package enum JournalAnswer: Sendable, Equatable {
    /// `next`: where to continue. When going back: 0 after a job's first event.
    case events([JobEvent], next: UInt64)
    /// Those of the wanted jobs that the node has, from the first one on as far as they fit.
    case finished([FinishedJob], FinishedReach)
    /// The journal does not have the first event that was asked for.
    case missing
    /// The search is to go on with the events before this position.
    case unfinished(before: UInt64)
    /// Descriptors or memory are short, so the journal can't be read now.
    case unavailable
}

/// What the engine is told of the journal.
package enum JournalReport: Sendable, Equatable {
    /// The position of its oldest event behind the last gap, when that has changed; nil if there is none.
    case oldest(UInt64?)
    case reach(FinishedReach)
    case answer(UInt64, JournalAnswer)
}
