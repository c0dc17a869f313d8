package import BoardRules

/// What the engine asks of the node's event journal, in order.
package enum JournalWork: Sendable {
    /// Append consecutive events. If they do not follow the last one, there is a gap.
    case write(EventPage)
    /// `JournalReport.answer` answers under the same number.
    case read(UInt64, JournalQuestion)
}

/// Asks for events that are no longer in memory. An answer is limited in bytes and in the number of blocks read.
package enum JournalQuestion: Sendable, Equatable {
    /// The events of one board or of all (nil) that meet a filter, from a position on, and before `end`.
    case forward(from: UInt64, end: UInt64, board: String?, JobFilter)
    /// The event at a position, the one that it names as its job's previous event, and so on; at most `limit`.
    case back(from: UInt64, limit: Int)
    /// The last event before a position that ended a job, after which its board may have forgotten it.
    case last(of: JobID, board: String, before: UInt64)
}

package enum JournalAnswer: Sendable, Equatable {
    /// `next`: where to continue. When going back: 0 after a job's first event.
    case events([JobEvent], next: UInt64)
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
    case answer(UInt64, JournalAnswer)
}
