package import Consensus

/// The log of one node, in one data folder: entries, hard states and truncations in one ordered stream.
///
/// The stream is stored in segments of a fixed size, which are filled with zeros in advance and recycled after their release.
/// Each batch of writes starts on a new page and is made durable with one sync, so acknowledged bytes are never overwritten.
/// `LogScanner` reads what is left after a crash. Used by one thread at a time.
package final class EventLog {
    let disk: any Disk
    package let options: EventLogOptions
    /// The number that identifies the cluster in blocks.
    package let cluster: UInt64
    var record: FolderRecord
    var segments: SegmentWriter
    var spares = SpareSegments()
    var space: LogSpace
    var erasure: LogErasure?
    var patches: PatchFiles
    var state: LogState
    var holes: LogHoles
    /// The next entry to be scrubbed.
    var nextScrubbed: LogIndex = 0
    /// The error of the first failed call; nil while the log accepts writes.
    var poison: String?
    package internal(set) var counters = LogCounters()

    init(_ reading: LogReading, on disk: any Disk, options: EventLogOptions) {
        let scan = reading.scan
        self.disk = disk
        self.options = options
        cluster = BlockCodec.clusterTag(reading.identity.cluster)
        record = FolderRecord(reading)
        let current = scan.isEndCorrupt ? reading.segments[...] : reading.segments[...scan.tailSegment]
        segments = SegmentWriter(
            Array(current), firstNumber: record.superblock.notes?.firstSegment ?? current.first?.number ?? 1,
            tail: scan.tailOffset,
            sequence: scan.sequence)
        space = LogSpace(reserve: DiskReserve(on: disk))
        patches = PatchFiles(reading.patches)
        state = scan.state
        holes = LogHoles(scan)
        counters.rawBytes = scan.rawBytes
        counters.storedBytes = scan.storedBytes
        counters.diskBytes = UInt64(scan.tailSegment) * options.segmentBytes + scan.tailOffset
    }

    /// Blocks that can't be read; nil if there are none.
    package var missing: MissingBlocks? { holes.missing }

    /// See `Recovery`.
    package var isEndLost: Bool { record.isEndLost }
    package var isHardStateLost: Bool { record.isHardStateLost }

    func refuseIfPoisoned() throws(EventLogError) {
        guard let poison else { return }
        throw EventLogError(.poisoned, "the log refuses writes after an earlier failure: \(poison)")
    }

    /// Whether the error means that there was no space and nothing was changed, so that the call can be repeated. If space runs
    /// out while a prepared segment is being written, the disk has failed.
    package func isRetriableNoSpace(_ error: EventLogError) -> Bool {
        error.code == .noSpace && poison == nil
    }

    /// Performs writes and poisons the log if one fails: after a failed write or sync, the content of the disk is unknown until
    /// it is read again (Rebello et al.).
    func poisoning(_ work: () throws(DiskError) -> Void) throws(EventLogError) {
        do {
            try work()
        } catch {
            poison = error.description
            throw EventLogError(error)
        }
    }

    /// Throws if the folder was replaced: a restart would not find what is written from now on.
    package func checkFolderIsInPlace() throws(EventLogError) {
        guard !disk.isInPlace else { return }
        poison = poison ?? "its folder was replaced"
        throw EventLogError(
            .disk,
            "the data folder was removed or replaced while the node was running; put the correct folder back and restart the node"
        )
    }

    /// Closes all files. The log can't be used afterwards.
    package func close() {
        segments.close(on: disk)
        patches.close(on: disk)
        spares.close(on: disk)
        record.close(on: disk)
        poison = poison ?? "the log is closed"
    }
}
