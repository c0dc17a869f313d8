package import Consensus

extension EventLog {
    /// 0 unless the folder belongs to a cluster that was restored from a backup.
    package var generation: UInt64 { record.superblock.membership?.generation ?? 0 }

    /// Marks an empty log as belonging to a restored cluster's node that lost its data. Durable on return. Then the log must be
    /// closed and opened again. Throws `disk`.
    package func adopt(generation: UInt64) throws(EventLogError) {
        invariant(generation > self.generation, "generation \(generation) follows \(self.generation)")
        record.superblock.membership?.generation = generation
        // The peers' restored folders count their openings from the start, and would look like old copies.
        record.superblock.met = MetOpenings()
        (record.isMember, record.isClusterNew) = (false, false)
        try declareLost()
    }

    /// The owner and the membership in the folder's superblock; nil if the folder has no superblock. Throws `damaged` if both
    /// copies are corrupt.
    package static func owner(on disk: any Disk) throws(EventLogError) -> (LogIdentity, Membership?)? {
        let file: SuperblockFile
        do {
            guard try disk.list().contains(FileNames.superblock) else { return nil }
            file = try SuperblockFile(on: disk)
        } catch {
            throw EventLogError(error)
        }
        if let refusal = file.refusal { throw refusal }
        guard let found = file.newest else {
            throw EventLogError(.damaged, "both copies in \(FileNames.superblock) are damaged")
        }
        return (found.identity, found.membership)
    }

    /// The openings of the folder, which may be in use by a running node; nil if the superblock has none.
    package static func history(on disk: any Disk) -> OpeningHistory? {
        (try? SuperblockFile(on: disk))?.newest?.history
    }

    /// The last entry that the folder's superblock knows of; 0 if it is unreadable.
    package static func lastIndex(on disk: any Disk) -> LogIndex {
        (try? SuperblockFile(on: disk))?.newest?.notes?.last.index ?? 0
    }

    /// The folder's generation, and whether its log is empty, as far as the superblock tells.
    package static func origin(on disk: any Disk) -> (generation: UInt64, isEmpty: Bool) {
        let found = (try? SuperblockFile(on: disk))?.newest
        return (found?.membership?.generation ?? 0, (found?.notes?.hardState.term ?? 0) == 0)
    }

    /// The membership in the folder's superblock; nil if the superblock is unreadable or has none.
    package static func membership(on disk: any Disk) -> Membership? {
        (try? SuperblockFile(on: disk))?.newest?.membership
    }
}
