import BoardRules

/// What a snapshot waits for before it may replace the log.
struct SnapshotTicket: Sendable {
    enum Verdict: Sendable {
        case proceed
        case wait
        /// Some pages are not safe, so the log must stay.
        case skip
    }

    /// The number of the sync that covers the pages before the snapshot.
    let sync: UInt64
    /// The sync must cover the pages before these positions.
    let ends: PerPart<UInt64>
    /// Until this time, the snapshot waits for this node's sync, or for a majority's if that has failed.
    let deadline: UInt64
}
