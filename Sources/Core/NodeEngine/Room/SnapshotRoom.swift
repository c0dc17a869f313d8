import Primitives

/// The disk space that a node's next snapshots may need. The log, the archive and the leader's schedule all judge by it: if they
/// used different sizes, the archive could delete results to keep room for a snapshot that the leader sees no need to take.
package struct SnapshotRoom: Sendable, Equatable {
    /// The accounted size of the jobs now.
    var jobBytes: UInt64
    /// The same of the whole state with its recent events, which a snapshot does not exceed.
    var stateBytes: UInt64
    /// The newest snapshot's size on disk.
    var newestBytes: UInt64 = 0
    /// What a backlog has added to the log while snapshots were postponed. Its jobs may have ended since.
    var backlogBytes: UInt64 = 0
    /// The large details that a snapshot may first have to write to their files, as far as the log has compressed them.
    var detailsBytes: UInt64 = 0
    /// The log of a backlog that has shrunk, and its details, which the next two snapshots release. No result is deleted for this
    /// space.
    package var releasableBytes: UInt64 = 0
    /// Large details have piled up, so the log is likely to grow again by what a snapshot releases.
    package var hasLargeDetails = false
    var marginBytes = EngineSettings.Backlog().freeBytes

    /// The part of the backlog that a snapshot may still have to write.
    package var deferredBytes: UInt64 { min(backlogBytes, stateBytes) + detailsBytes }

    /// The most that the archive leaves free for snapshots, however large the state was before.
    package var limit: UInt64 { 3 * (stateBytes + detailsBytes) }

    /// Whether the leader's disk is far from needing a snapshot. The former sizes count too, since nodes of 0.5.0 keep room for
    /// them.
    func isAmple(freeBytes: UInt64) -> Bool {
        let budget = DiskBudget(newestBytes: newestBytes, deferredBytes: backlogBytes)
        return freeBytes >= budget.forPostponing(jobBytes: jobBytes, margin: marginBytes)
    }

    /// Whether the two snapshots fit that it takes to release the log.
    func fitsTwo(freeBytes: UInt64) -> Bool { freeBytes >= DiskBudget.forTwoSnapshots(stateBytes: stateBytes) }
}
