import BoardRules

/// What a snapshot waits for before it may replace the log.
struct SnapshotTicket: Sendable {
    enum Verdict: Sendable {
        case proceed
        case wait
        /// Some pages are not safe, so the log must stay.
        case skip
    }

    /// The number of the sync that covers its pages.
    let sync: UInt64
    /// Those are the pages before these positions.
    let ends: PerPart<UInt64>
    /// Until then it waits for its own sync, or for a majority's if that has failed.
    let deadline: UInt64
}
