/// Divides a node's disk: says how much space each use must leave to those that matter more. The bottom of the budget is the
/// *reserve*, which the node holds in a file, so that no other program can take it. See `Docs/Design/Room.md`.
package struct DiskBudget: Sendable, Equatable {
    /// In the order in which they run short.
    package enum Use: CaseIterable, Sendable {
        /// Released segments beyond the usual spares.
        case extraSpares
        /// A backlog beyond the memory limit, or one whose snapshots are postponed.
        case growth
        /// A sole voter's second copies of details.
        case secondCopies
        /// The node's copy of the archive while a majority has room without it, and the log that a backup keeps.
        case archive
        /// Posts, spare segments, details, and the rest of the archive.
        case ordinary
        /// Further results, which need room on a majority. This and all later uses draw on the reserve.
        case newResults
        /// Details that a majority can't store without this node.
        case neededDetails
        /// Acknowledged results and events, while no node has room for them.
        case neededArchive
        /// Snapshots and compaction, which give back what they take.
        case freeing
    }

    /// The size of the log's files.
    package var segmentBytes: UInt64
    /// With this much to spare, a disk is far from full.
    package var ampleBytes: UInt64
    /// The most that the next snapshot takes.
    package var snapshotBytes: UInt64 = 0
    /// The most that details take which must be in their files before that.
    package var detailsBytes: UInt64 = 0

    package init(segmentBytes: UInt64 = 0, ampleBytes: UInt64 = 1 << 30) {
        self.segmentBytes = segmentBytes
        self.ampleBytes = ampleBytes
    }

    /// What it takes to release the log, and two segments for finishing the jobs in it.
    package var reserveBytes: UInt64 { snapshotBytes + detailsBytes + 2 * segmentBytes }

    /// The largest details file whose live records can always be copied.
    package var detailsFileBytes: UInt64 { segmentBytes / 2 }

    /// What a leader accepts in posts before it must hear again that a majority has room, while any disk is nearly full.
    package var unconfirmedBytes: UInt64 { segmentBytes / 4 }

    /// The space that a use must leave, the reserve included.
    package func left(by use: Use) -> UInt64 {
        switch use {
        case .extraSpares: left(by: .growth) + ampleBytes + 64 * segmentBytes
        case .growth: left(by: .archive) + ampleBytes + 2 * snapshotBytes
        case .secondCopies: left(by: .archive) + ampleBytes / 2
        case .archive: reserveBytes + 2 * segmentBytes + snapshotBytes
        case .ordinary: reserveBytes
        case .newResults: snapshotBytes + detailsBytes + detailsFileBytes + segmentBytes / 8
        case .neededDetails: snapshotBytes + segmentBytes / 4
        case .neededArchive: snapshotBytes
        case .freeing: 0
        }
    }

    /// What a use may take of this much space, which includes the reserve.
    package func room(for use: Use, in space: UInt64) -> UInt64 { space - min(space, left(by: use)) }
}
