package import BoardRules
package import EventLog
import NodeEngine

/// Reads the archive in a data folder for a backup. It leaves out what is damaged, and changes nothing if the disk is a reader's.
package struct FolderArchive {
    private let service: ArchiveService

    /// `cluster`: its number in blocks.
    package init(on disk: any Disk, cluster: UInt64) throws(EventLogError) {
        service = try ArchiveService(on: disk, tag: cluster, options: ArchiveOptions(), finished: ArchiveOptions())
    }

    /// The first stored blocks from a position on; none at the end.
    package func blocks(of part: ArchivePart, from position: UInt64) throws(EventLogError) -> [UInt8] {
        var start = position
        while let range = service.readable(part).intersection(RangeSet(start..<UInt64.max)).ranges.first {
            if case .blocks(let bytes) = try service.copy(range, of: part) { return bytes }
            // Damaged positions no longer count as readable, so this is a block that can't be decoded.
            if service.readable(part).contains(range.lowerBound) { start = range.upperBound }
        }
        return []
    }

    /// The whole backup that begins with these bytes of a `BackupSource`, in memory.
    package func appended(to start: [UInt8]) throws(EventLogError) -> [UInt8] {
        var bytes = start
        var reader = BackupReader()
        for part in ArchivePart.allCases {
            var position: UInt64 = 1
            while case let blocks = try blocks(of: part, from: position), !blocks.isEmpty {
                let items = try BackupArchive.items(for: blocks, of: part.kind)
                bytes = bytes + items.bytes
                position = items.next
            }
        }
        reader.add(bytes)
        while try reader.next() != nil {}
        return bytes + reader.ending
    }
}

extension ArchivePart {
    package var kind: ArchiveOptions.Kind { self == .events ? .events : .finished }
}
