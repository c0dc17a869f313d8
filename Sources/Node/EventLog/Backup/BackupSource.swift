package import Consensus
import Crypto

/// Produces the bytes of a backup from a data folder, piece by piece: a snapshot, its large details and the blocks after it,
/// as they are stored.
///
/// Changes nothing and takes no lock, so the node may be running. Reading fails if the node recycles a segment that is still
/// needed. Used by one thread at a time.
package final class BackupSource {
    /// Where the backup ends.
    package enum End: Sendable, Equatable {
        /// At an entry that the folder's running node knows to be committed.
        case entry(EntrySummary)
        /// At the end of the log. A folder learns of commits late, so its last entries may well have been acknowledged.
        case last
        /// At the last entry that the folder knows to be committed.
        case commit
        /// At the end of the log, or before the first entry that can't be read.
        case damage
    }

    private static let blockBytes = 512 << 10

    package let header: BackupHeader
    /// The part of the header's `fileBytes` that is large details.
    package let detailsBytes: UInt64
    private let disk: any Disk
    private let reading: LogReading
    private let snapshot: SnapshotFile?
    private var nextChunk = 0
    /// Nil after the last record.
    private var details: BackupDetails?
    /// The last entry so far.
    private var tip: EntrySummary
    /// Bytes that were produced and not yet returned.
    private var pending: [UInt8] = []
    /// Nil after the trailer.
    private var hash: SHA256? = SHA256()

    /// `fromOldest`: starts at the oldest snapshot instead of the newest, to include more of the log. `time`: Unix milliseconds.
    /// `withArchive`: the caller adds the archive if the header says so, which it does from format 4 on.
    /// `format`: reads a snapshot's, for a folder whose superblock may be damaged.
    /// `details`: finds those that the snapshot names; nil if there are none.
    ///
    /// Throws `damaged` if the folder lacks something that the backup needs, and `notInLog` if it has no entries.
    package init(
        on disk: any Disk, end: End, fromOldest: Bool, withArchive: Bool = false, version: String, time: UInt64,
        format: (SnapshotFile) throws(EventLogError) -> DataFormat = { _ in .one },
        details find: (SnapshotFile) throws(EventLogError) -> BackupDetails?
    ) throws(EventLogError) {
        try RestoreMarker.refuse(on: disk)
        let reading = try EventLog.settledReading(of: disk)
        var snapshot: SnapshotFile?
        do throws(EventLogError) {
            let extent = BackupExtent(reading, end)
            snapshot = try extent.snapshot(on: disk, oldest: fromOldest)
            var header = try extent.header(after: snapshot, version: version, time: time)
            if withArchive {
                var found: DataFormat? = try Self.format(of: reading, on: disk)
                if found == nil { found = try snapshot.map(format) }
                header.hasArchive = found ?? .one >= .four
            }
            let details = try snapshot.flatMap(find)
            header.hasDetails = details != nil
            header.lackingDetails = UInt32(clamping: details?.lacking ?? 0)
            header.fileBytes += details?.fileBytes ?? 0
            self.header = header
            self.details = details
            detailsBytes = details?.fileBytes ?? 0
        } catch {
            snapshot?.close()
            reading.close()
            throw error
        }
        self.disk = disk
        self.reading = reading
        self.snapshot = snapshot
        tip = header.base
        add(header.encoded())
        if let snapshot { add(item: snapshot.contents.encoded()) }
    }

    /// Nil if neither the superblock nor an entry tells.
    private static func format(of reading: LogReading, on disk: any Disk) throws(EventLogError) -> DataFormat? {
        guard reading.superblock.newest == nil else { return EventLog.origin(on: disk).format }
        guard let index = reading.scan.summaries.last(where: { $0?.kind == .configuration })??.index else { return nil }
        let files = LogFiles(segments: reading.segments, patches: reading.patches)
        return try EntryReader(disk: disk, files: files, cluster: reading.cluster)
            .read(reading.scan.state, from: index, through: index, maxBytes: blockBytes).first?.format
    }

    package func close() {
        snapshot?.close()
        reading.close()
    }

    /// The next bytes; none at the end.
    package func read(maxBytes: Int) throws(EventLogError) -> [UInt8] {
        while pending.count < maxBytes, let hash {
            if let snapshot, nextChunk < snapshot.contents.chunks.count {
                add(item: try snapshot.storedChunk(nextChunk))
                nextChunk += 1
            } else if let details {
                let record = try details.next()
                add(item: record?.bytes ?? [])
                if record == nil { self.details = nil }
            } else if tip.index < header.last.index {
                try addBlocks()
            } else {
                pending += hash.finalize()
                self.hash = nil
            }
        }
        defer { pending.removeFirst(min(maxBytes, pending.count)) }
        return Array(pending.prefix(maxBytes))
    }

    private func addBlocks() throws(EventLogError) {
        let files = LogFiles(segments: reading.segments, patches: reading.patches)
        let entries = try EntryReader(disk: disk, files: files, cluster: reading.cluster)
            .read(reading.scan.state, from: tip.index + 1, through: header.last.index, maxBytes: Self.blockBytes)
        guard !entries.isEmpty else { throw EventLogError(.damaged, "entry \(tip.index + 1) can't be read") }
        for entry in entries {
            guard entry.parent == tip.digest else {
                throw EventLogError(.damaged, "entry \(entry.index) does not follow the entry before it")
            }
            add(item: entry.block)
            tip = entry.summary
        }
    }

    private func add(item: [UInt8]) {
        add(withUnsafeBytes(of: UInt32(item.count).littleEndian) { Array($0) })
        add(item)
    }

    private func add(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { hash?.update(bufferPointer: $0) }
        pending += bytes
    }
}
