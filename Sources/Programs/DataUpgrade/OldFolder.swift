import BoardState
import Consensus
package import EventLog
package import NodeEngine
package import NodeStorage
import WireFormat

/// One node's data folder of 8e58e42. It is only read.
package struct OldFolder {
    private let disk: OldDisk
    package let report: LogReport

    package init(on disk: any Disk) throws(EventLogError) {
        self.disk = OldDisk(disk)
        report = try EventLog.scan(self.disk) { _ in false }
    }

    /// Whether the folder still knows the end of its log, so that it shows everything that its node has acknowledged.
    package var knowsItsEnd: Bool { report.damage?.lostFrom == nil }

    /// The folder to convert. If the folders are those of a majority, the most up-to-date log has every acknowledged entry. Among
    /// equal ones, an undamaged log that reaches furthest back has the most events.
    package static func best(of folders: [OldFolder]) -> OldFolder? {
        func rank(_ report: LogReport) -> (Term, LogIndex, Int, LogIndex) {
            (report.last.term, report.last.index, report.damage == nil ? 1 : 0, .max - report.base.index)
        }
        return folders.filter(\.knowsItsEnd).max { rank($0.report) < rank($1.report) }
    }

    /// Whether the other folder has committed something that this, the best one, lacks. Then they are not of one cluster.
    package func contradicts(_ other: OldFolder) -> Bool {
        guard other.report.commit <= report.last.index else { return true }
        guard let own = digest(at: other.report.commit), let theirs = other.digest(at: other.report.commit) else { return false }
        return own != theirs
    }

    private func digest(at index: LogIndex) -> Digest? {
        if index == report.base.index { return report.base.digest }
        return report.summaries.last { $0?.index == index }??.digest
    }

    /// Replays the whole log under the old rules, and converts the result. Entries that were not committed yet are applied too,
    /// as they would have been under the next leader.
    package func converted(settings: EngineSettings, voters: [UInt64]) throws(EventLogError) -> NewFolder {
        do {
            let state = try replayed().converted(at: report.last.index + 1, settings: settings)
            return NewFolder(
                state, term: report.last.term + 1, origin: report.last.digest, membership: Membership(voters: voters),
                settings: settings)
        } catch let error as EventLogError {
            throw error
        } catch {
            throw EventLogError(.damaged, "its contents are not what 8e58e42 writes: \(error)")
        }
    }

    /// A backup is a verified snapshot and the entries after it, whatever is in them.
    private func replayed() throws -> OldBoards {
        let source = try BackupSource(on: disk, end: .last, fromOldest: true, version: "", time: 0) { _ in nil }
        defer { source.close() }
        var reader = BackupReader()
        var snapshot = source.header.base.index > 0 ? OldSnapshot() : nil
        var boards = OldBoards()
        while case let piece = try source.read(maxBytes: 1 << 20), !piece.isEmpty {
            reader.add(piece)
            while let part = try reader.next() {
                switch part {
                case .state(let bytes): try snapshot?.take(bytes)
                case .entry(let entry):
                    if let whole = snapshot.take() { boards = try whole.finish() }
                    try Self.apply(entry, to: &boards)
                case .archived, .details: break
                }
            }
        }
        _ = try reader.finish()
        return try snapshot?.finish() ?? boards
    }

    private static func apply(_ entry: Entry, to boards: inout OldBoards) throws {
        boards.beginBlock(at: JobTimestamp(milliseconds: Int64(clamping: entry.time)))
        guard entry.kind == .commands else { return }
        try BlockCodec.payload(of: entry).withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            for _ in 0..<entry.commandCount { boards.apply(try reader.oldCall()) }
            try reader.finish()
        }
    }
}
