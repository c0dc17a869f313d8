package import Consensus

extension EventLog {
    /// The format that a version must know to open this folder.
    package var format: DataFormat { record.superblock.dataFormat }

    /// The same from the superblock of a folder; nil unless both copies are intact.
    package static func format(on disk: any Disk) -> DataFormat? {
        (try? SuperblockFile(on: disk)).flatMap { $0.isCertain ? $0.newest?.dataFormat : nil }
    }

    /// Makes older versions refuse the folder. To be called before anything of this format becomes part of the log; entries do
    /// that themselves. Durable on return. Throws `disk`.
    package func raise(to format: DataFormat) throws(EventLogError) {
        guard format > self.format else { return }
        try refuseIfPoisoned()
        record.superblock.dataFormat = format
        // In both copies, since one may become corrupt.
        try poisoning { () throws(DiskError) in for _ in 0..<2 { try storeSuperblock() } }
        try poisoning { () throws(DiskError) in
            do throws(DiskError) {
                try nameFounders(replacing: [])
                try disk.syncFolder()
            } catch {
                // The next opening creates the file.
                if error.reason != .transient, error.reason != .noSpace { throw error }
            }
        }
    }

    func raise(for entries: [Entry]) throws(EventLogError) {
        for offset in entries.indices where entries[offset].kind == .configuration { try raise(to: entries[offset].format) }
    }
}
