package import Consensus

/// The content of a data folder, read without changing it.
package struct LogReport: Sendable {
    package var identity: LogIdentity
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
    /// The number of frames, segments and patch files that were read, and of blocks in the patch files.
    package var frames: Int
    package var segments: Int
    package var patches: Int
    package var patchedBlocks: Int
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

extension EventLog {
    private static let pieceBytes = 1 << 20

    /// The maximum number of attempts. If a node writes at the same time, the files can look damaged: an early page may be read
    /// before a write and a later one after it.
    private static let maxReadings = 5

    /// Verifies every entry from `first` on and passes it to `visit`, in order. Stops when `visit` returns false or an entry is
    /// missing; with `pastHoles`, missing entries are skipped.
    ///
    /// Changes nothing and takes no lock, so it can run beside a live node; it then shows the log as it was at some moment during
    /// the call. Throws `damaged` if a block became corrupt or its segment was released during the call.
    package static func scan(
        _ disk: any Disk, from first: LogIndex = 0, pastHoles: Bool = false, visit: (Entry) -> Bool
    ) throws(EventLogError) -> LogReport {
        let reading = try settledReading(of: disk)
        defer { reading.close() }
        let state = reading.scan.state
        let reader = EntryReader(
            disk: disk, files: LogFiles(segments: reading.segments, patches: reading.patches), cluster: reading.cluster)
        var next = max(first, state.base.index + 1)
        visiting: while next <= state.last.index {
            guard state.location(of: next) != nil else {
                guard pastHoles else { break }
                next += 1
                continue
            }
            let entries = try reader.read(state, from: next, through: state.last.index, maxBytes: pieceBytes)
            for entry in entries where !visit(entry) { break visiting }
            next += UInt64(entries.count)
        }
        return LogReport(reading)
    }

    /// Reads the folder until two readings in a row report the same damage, or one reports none.
    private static func settledReading(of disk: any Disk) throws(EventLogError) -> LogReading {
        var seen: LogDamage?
        var tries = 0
        while true {
            tries += 1
            do {
                let reading = try LogReading.read(on: disk, identity: nil)
                if reading.scan.damage == seen || reading.scan.damage == nil || tries == maxReadings { return reading }
                seen = reading.scan.damage
                reading.close()
            } catch {
                // A segment that was listed may be released before it is opened.
                if tries == maxReadings || error.code != .disk { throw error }
            }
        }
    }
}

extension LogReport {
    init(_ reading: LogReading) {
        let scan = reading.scan
        self.init(
            identity: reading.identity, hardState: scan.state.hardState, commit: scan.state.commit, base: scan.state.base,
            last: scan.state.last, torn: scan.torn, damage: scan.damage, corruptLocations: scan.corruptLocations,
            frames: scan.frames,
            segments: reading.segments.count, patches: reading.patches.count, patchedBlocks: reading.patchedBlocks,
            blockBytes: scan.storedBytes, isSuperblockWhole: reading.superblock.isCertain, summaries: scan.summaries)
    }
}
