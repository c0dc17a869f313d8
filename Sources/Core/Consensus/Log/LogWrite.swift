/// One write to the log's disk. Its parts take effect in this order: hard state, truncation or reset, entries.
///
/// Writes are numbered from 1 and done in order; one sync can make many durable. Messages that depend on a write are deferred
/// inside the replica until `persisted(upTo:)` reports its number.
package struct LogWrite: Sendable, Equatable {
    package let number: UInt64
    package var hardState: HardState?
    /// Entries from this index on are removed.
    package var truncateFrom: LogIndex?
    /// The log is emptied and continues after this entry; a snapshot that is already durable contains everything up to it.
    package var reset: EntrySummary?
    package var entries: [Entry]
    /// The commit index when this was written, so that a restarted node can apply entries at once.
    package var commit: LogIndex

    package init(
        number: UInt64, hardState: HardState?, truncateFrom: LogIndex?, reset: EntrySummary? = nil, entries: [Entry],
        commit: LogIndex
    ) {
        self.number = number
        self.hardState = hardState
        self.truncateFrom = truncateFrom
        self.reset = reset
        self.entries = entries
        self.commit = commit
    }

    /// It changes nothing, and only shows how long the disk takes.
    package var isProbe: Bool { entries.isEmpty && hardState == nil && truncateFrom == nil && reset == nil }
}

/// What must survive a crash besides the entries (Raft paper, figure 2, "persistent state").
package struct HardState: Sendable, Equatable {
    package let term: Term
    /// The node that this node voted for in `term`; nil if it has not voted, and while it abstains.
    package let vote: NodeID?
    /// Up to this term, the node neither votes nor becomes a candidate: it may have done so and lost the record
    /// (`PeerLogEnds`). 0 once `term` is later.
    package let abstainsThrough: Term

    package init(term: Term, vote: NodeID?, abstainsThrough: Term = 0) {
        self.term = term
        let abstains = term <= abstainsThrough
        self.vote = abstains ? nil : vote
        self.abstainsThrough = abstains ? abstainsThrough : 0
    }

    /// The next term in which the node may vote or become a candidate.
    package var nextFreeTerm: Term { max(term, abstainsThrough) + 1 }

    /// The hard state after moving to `term`, with this vote unless the node abstains there.
    package func entering(_ term: Term, vote: NodeID?) -> HardState {
        HardState(term: term, vote: vote, abstainsThrough: abstainsThrough)
    }
}
