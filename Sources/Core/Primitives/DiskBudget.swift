/// Divides a node's disk: says how much free space each writer must leave to those that matter more. See `Docs/Design/Room.md`.
package struct DiskBudget: Sendable, Equatable {
    /// The newest snapshot's size on disk.
    package var newestBytes: UInt64
    /// The part of a backlog that no snapshot has yet. It takes two snapshots to release its log.
    package var deferredBytes: UInt64
    /// The most that is left for snapshots. Both sizes above are of the past, and the state may have shrunk since.
    package var limit: UInt64

    package init(newestBytes: UInt64 = 0, deferredBytes: UInt64 = 0, limit: UInt64 = .max) {
        self.newestBytes = newestBytes
        self.deferredBytes = deferredBytes
        self.limit = limit
    }

    private var snapshotRoom: UInt64 { min(2 * newestBytes + 3 * deferredBytes, limit) }
    private var nextSnapshotBytes: UInt64 { newestBytes + newestBytes / 4 }

    /// For keeping more released segments than usual.
    package func forExtraSpares(of segmentBytes: UInt64) -> UInt64 {
        64 * segmentBytes + (2 << 30) + 2 * nextSnapshotBytes + 3 * deferredBytes
    }

    /// For postponing snapshots. `jobBytes`: the accounted size of the jobs.
    package func forPostponing(jobBytes: UInt64, margin: UInt64) -> UInt64 {
        margin + 4 * max(jobBytes, newestBytes + deferredBytes)
    }

    /// For large details beyond the memory limit.
    package func forLargePosts(margin: UInt64) -> UInt64 { margin + snapshotRoom }

    /// For a sole voter's second copies of details.
    package static func forSecondCopies(margin: UInt64) -> UInt64 { margin / 2 }

    /// Log that will be released counts as free, but only for half of the margin: the log needs the rest until then.
    package func forArchive(margin: UInt64, releasable: UInt64) -> UInt64 { margin - min(margin / 2, releasable) + snapshotRoom }

    /// For a backup that keeps the log from being released. The node's next snapshot must fit, too.
    package static func forBackup(of bytes: UInt64, margin: UInt64) -> UInt64 { margin + 2 * bytes }

    package func forSpare(of segmentBytes: UInt64) -> UInt64 {
        segmentBytes + nextSnapshotBytes + 2 * deferredBytes + deferredBytes / 4
    }

    /// For the two snapshots that it takes to release the log.
    package static func forTwoSnapshots(stateBytes: UInt64) -> UInt64 { 2 * stateBytes }

    /// For copying these records of details to free their file.
    package static func forCompacting(_ bytes: UInt64) -> UInt64 { bytes + bytes / 8 }
}
