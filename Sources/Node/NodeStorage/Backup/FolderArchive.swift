package import BoardRules
package import EventLog
import NodeEngine

/// Reads the archive in a data folder for a backup. It leaves out what is damaged, and changes nothing if the disk is a reader's.
package struct FolderArchive {
    private let service: JournalService

    /// `cluster`: its number in blocks.
    package init(on disk: any Disk, cluster: UInt64) throws(EventLogError) {
        service = try JournalService(on: disk, tag: cluster, options: JournalOptions(), finished: JournalOptions())
    }

    /// The first stored blocks from a position on; none at the end.
    package func blocks(of part: ArchivePart, from position: UInt64) throws(EventLogError) -> [UInt8] {
        var start = position
        while let range = service.held(part).intersection(RangeSet(start..<UInt64.max)).ranges.first {
            if case .blocks(let bytes) = try service.copy(range, of: part) { return bytes }
            // Damage is no longer held, so this is a block that can't be decoded.
            if service.held(part).contains(range.lowerBound) { start = range.upperBound }
        }
        return []
    }

    /// The whole backup that begins with these bytes of a `BackupSource`, in memory.
    package func appended(to start: [UInt8]) throws(EventLogError) -> [UInt8] {
        var (bytes, reader) = (start, BackupReader())
        for part in ArchivePart.allCases {
            var position: UInt64 = 1
            while case let blocks = try blocks(of: part, from: position), !blocks.isEmpty {
                let items = try BackupArchive.items(for: blocks, of: part.kind)
                (bytes, position) = (bytes + items.bytes, items.next)
            }
        }
        reader.add(bytes)
        while try reader.next() != nil {}
        return bytes + reader.ending
    }
}

extension ArchivePart {
    package var kind: JournalOptions.Kind { self == .events ? .events : .finished }
}
