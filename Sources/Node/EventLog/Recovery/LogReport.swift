package import Consensus

/// The content of a data folder, read without changing it.
package struct LogReport: Sendable {
    /// What was read.
    package struct Counts: Sendable {
        package var frames: Int
        package var segments: Int
        /// Patch files, and the blocks in them.
        package var patches: Int
        package var patchedBlocks: Int
    }

    /// Its cluster's name is unknown if the superblock is damaged, so other files are opened with `cluster`.
    package var identity: LogIdentity
    /// The number that identifies the cluster in blocks.
    package var cluster: UInt64
    /// 0 unless the cluster was restored from a backup.
    package var generation: UInt64
    package var hardState: HardState
    package var commit: LogIndex
    /// The entry before the first one in the log.
    package var base: EntrySummary
    package var last: EntrySummary
    /// The torn tail that opening the log would cut off; nil if there is none.
    package var torn: TornTail?
    /// The acknowledged data that can't be read; nil if none is missing.
    package var damage: LogDamage?
    /// All unreadable locations, including those that cost no data.
    package var corruptLocations: [LogDamage.Location]
    package var counts: Counts
    /// The total size of all blocks, headers included.
    package var blockBytes: UInt64
    /// Both copies of the superblock are whole.
    package var isSuperblockWhole: Bool
    /// The entries after `base`, in order; nil if at most the entry's digest is known.
    package var summaries: [EntrySummary?]

    /// The entry at the index, or the base; nil if it is unknown.
    package func summary(at index: LogIndex) -> EntrySummary? {
        if index == base.index { return base }
        guard index > base.index, index <= last.index else { return nil }
        return summaries[Int(index - base.index) - 1]
    }
}

extension LogReport {
    init(_ reading: LogReading) {
        let scan = reading.scan
        let counts = Counts(
            frames: scan.frames, segments: reading.segments.count, patches: reading.patches.count,
            patchedBlocks: reading.patchedBlocks)
        self.init(
            identity: reading.identity, cluster: reading.cluster, generation: reading.generation, hardState: scan.state.hardState,
            commit: scan.state.commit, base: scan.state.base, last: scan.state.last, torn: scan.torn, damage: scan.damage,
            corruptLocations: scan.corruptLocations, counts: counts, blockBytes: scan.storedBytes,
            isSuperblockWhole: reading.superblock.isCertain, summaries: scan.summaries)
    }
}
