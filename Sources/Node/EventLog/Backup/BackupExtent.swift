import Consensus

/// Decides which snapshot and which entries of a folder go into a backup.
struct BackupExtent {
    private let reading: LogReading
    private let report: LogReport
    private let end: BackupSource.End
    /// Nil for a folder that is read without its node.
    private let confirmed: EntrySummary?

    init(_ reading: LogReading, _ end: BackupSource.End) {
        self.reading = reading
        self.end = end
        report = LogReport(reading)
        confirmed = if case .entry(let entry) = end { entry } else { nil }
    }

    /// The snapshot to start from; nil to start at the first entry.
    func snapshot(on disk: any Disk, oldest: Bool) throws(EventLogError) -> SnapshotFile? {
        if oldest, report.base.index == 0 { return nil }
        let store = SnapshotStore(on: disk, cluster: reading.cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        let indexes = try store.indexes().filter { $0 <= confirmed?.index ?? .max && report.summary(at: $0) != nil }
        var faults: [String] = []
        for index in oldest ? indexes.reversed() : indexes {
            do throws(EventLogError) {
                // A running node's client can try another node instead, which saves reading the snapshot twice.
                if confirmed == nil, let fault = try store.check(index).faults.first { throw EventLogError(.damaged, fault) }
                let file = try store.open(index)
                if file.contents.last == report.summary(at: index) { return file }
                file.close()
            } catch  where error.code == .damaged || error.code == .notInLog {
                faults.append(error.description)
            }
        }
        guard report.base.index > 0 else { return nil }
        let why = faults.isEmpty ? "no snapshot covers the entries before it" : faults.joined(separator: "; ")
        throw EventLogError(.damaged, "the log starts after entry \(report.base.index), and \(why)")
    }

    func header(after snapshot: SnapshotFile?, version: String, time: UInt64) throws(EventLogError) -> BackupHeader {
        let base = snapshot?.contents.last ?? .beforeFirst
        var last = base
        var bytes = UInt64(BackupHeader.byteCount + BackupHeader.trailerBytes)
        if let snapshot {
            let lengths = (1 + snapshot.contents.chunks.count) * BackupHeader.lengthBytes
            bytes += UInt64(lengths + snapshot.contents.encoded().count) + snapshot.storedByteCount
        }
        let commit = confirmed?.index ?? max(report.commit, base.index)
        let wanted = end == .last || end == .damage ? report.last.index : commit
        while last.index < wanted, reading.scan.state.location(of: last.index + 1) != nil,
            let next = report.summary(at: last.index + 1)
        {
            last = next
            bytes += UInt64(BackupHeader.lengthBytes) + UInt64(next.byteCount)
        }
        try check(last, wanted: wanted)
        return BackupHeader(
            identity: report.identity, cluster: reading.cluster,
            generation: reading.generation,
            time: time, version: version, base: base, last: last, commit: min(commit, last.index), isFromFolder: confirmed == nil,
            fileBytes: bytes)
    }

    private func check(_ last: EntrySummary, wanted: LogIndex) throws(EventLogError) {
        if let confirmed {
            guard last == confirmed else { throw EventLogError(.damaged, "the log can't be read after entry \(last.index)") }
        } else if end != .damage, last.index < wanted || (reading.scan.isEndLost && last.index > 0) {
            throw EventLogError(.missing, "acknowledged entries after entry \(last.index) can't be read")
        }
        guard last.index > 0 else { throw EventLogError(.notInLog, "the log has no entries to back up") }
    }
}
