import Consensus

/// What a node knows of snapshots. Each part has its own rules; the engine connects them.
struct Snapshots: Sendable {
    var schedule: SnapshotSchedule
    var comparison = SnapshotComparison()
    var repair = SnapshotRepair()
    /// The number of own snapshots, since the last good one, that could not be read after they had been written.
    var unreadable: UInt64 = 0
    /// The snapshot that is being fetched, to install it or to replace a corrupt one.
    var fetch: SnapshotFetch?
    /// The state of a fetched snapshot, while the replica decides whether to install it.
    var fetchedState: AppliedState?
    /// A fetched snapshot that waits until the node has the details that it names.
    var incoming: (snapshot: SnapshotReference, state: AppliedState, storedBytes: UInt64, foundBefore: UInt64)?
    /// This node's own, while it waits for a sync of the details files.
    var awaitingDetails: (effect: EngineEffect, index: LogIndex, sync: UInt64)?
    /// Snapshots that wait for the archive: at most one of this node's, and one that was fetched.
    var awaitingArchive: [(effect: EngineEffect, ticket: SnapshotTicket)] = []
    /// The last one was skipped, so the log is longer than usual.
    var wasSkipped = false
    /// The last fetch has failed, and the node's log has said so.
    var hasFetchFailed = false
    /// The last snapshot through which the log was released without keeping an older one.
    var releasedThrough: LogIndex = 0
    /// The newest snapshot that was found corrupt, until it is repaired.
    var corrupt: LogIndex = 0
    /// No file has anything of the entries up to this one.
    var erasedLog: LogIndex = 0
}
