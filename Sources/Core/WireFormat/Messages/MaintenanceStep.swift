package import BoardRules
package import Primitives

/// An operator's request about the nodes' files or clock. It is answered with `.ready`, and repeated until that is true.
package enum MaintenanceStep: Sendable, Equatable {
    /// Asks one node to remove the entries up to this one from its files. That takes two more snapshots.
    case eraseLog(through: LogIndex)
    /// Asks one node to remove from its archive the jobs that were purged or hidden up to this position.
    case eraseArchive(through: UInt64)
    /// Asks the leader to log that the events of the jobs that were purged up to this position lose their texts. `eraseLog` and
    /// `eraseArchive` then remove those from the files. Needs format 7.
    case eraseEvents(through: UInt64)
    /// Asks the leader for a snapshot on all nodes.
    case snapshot
    /// Asks the leader to record as lost what only silent members may have of the archive.
    case declareLost
    /// Tells the leader that an operator has seen the loss of these positions.
    case acknowledgeLoss(ArchivePart, RangeSet<UInt64>)
    /// Moves a test clock to this time in milliseconds, but no further than the next timer. Its last answer is the clock's time,
    /// as a `.count`.
    case advanceClock(toward: UInt64)

    /// The code of refusals that an operator has to resolve.
    package static let refused = JobboardError.Code(rawValue: "erasure_refused")
}
