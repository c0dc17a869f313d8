package import Consensus

/// The cluster that a data folder belongs to.
package struct FolderOrigin: Sendable {
    /// Nil if the folder does not name one yet.
    package var membership: Membership?
    package var format: DataFormat
    /// The folder may still adopt another cluster.
    package var isEmpty: Bool

    package var generation: UInt64 { membership?.generation ?? 0 }

    package init(membership: Membership? = nil, format: DataFormat = .one, isEmpty: Bool = false) {
        self.membership = membership
        self.format = format
        self.isEmpty = isEmpty
    }
}

extension EventLog {
    /// 0 unless the folder belongs to a cluster that was restored from a backup.
    package var generation: UInt64 { record.superblock.membership?.generation ?? 0 }

    /// The cluster's founders and generation; nil if the log was opened without them.
    package var membership: Membership? { record.superblock.membership }

    /// Makes an empty log part of a cluster that was restored or has changed its members. It counts as lost until `join`. Durable
    /// on return. Then the log must be closed and opened again. Throws `disk`.
    package func adopt(_ cluster: Membership) throws(EventLogError) {
        invariant(cluster.generation >= generation, "generation \(cluster.generation) follows \(generation)")
        record.superblock.membership = cluster
        record.superblock.dataFormat = max(format, .two)
        // The peers' restored folders count their openings from the start, and would look like old copies.
        record.superblock.met = MetOpenings()
        record.isMember = false
        record.isClusterNew = false
        try declareLost()
    }

    /// Records that the node was added to the cluster with this empty log, so it has lost nothing. Durable on return. Then the
    /// log must be closed and opened again. Throws `disk`.
    package func join() throws(EventLogError) {
        try refuseIfPoisoned()
        invariant(isEmpty, "a node with entry \(state.last.index) is not new")
        record.isMember = true
        record.isEndLost = false
        record.isHardStateLost = false
        try poisoning { () throws(DiskError) in for _ in 0..<2 { try storeSuperblock() } }
    }

    /// Creates the file whose name repeats the founders. `old`: those that the folder names now.
    func nameFounders(replacing old: [[UInt64]]) throws(DiskError) {
        let founders = record.superblock.founders
        for other in old where other != founders { try disk.remove(FileNames.founders(other)) }
        if let founders, !old.contains(founders) { disk.close(try disk.open(FileNames.founders(founders), create: true)) }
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

    /// Whether the folder, which may be in use, could be opened with a cluster file that lists these nodes.
    package static func admits(_ file: Membership, on disk: any Disk) throws(DiskError) -> Bool {
        try SuperblockFile(on: disk).newest?.admits(file, begins: false) ?? true
    }

    /// As far as the superblock tells.
    package static func origin(on disk: any Disk) -> FolderOrigin {
        let found = (try? SuperblockFile(on: disk))?.newest
        return FolderOrigin(
            membership: found?.membership, format: found?.dataFormat ?? .one, isEmpty: (found?.notes?.hardState.term ?? 0) == 0)
    }

    /// The folder's generation, also if its superblock is damaged; 0 for none.
    package static func generation(on disk: any Disk) -> UInt64 {
        membership(on: disk)?.generation ?? (try? LogFolder(on: disk))?.generation ?? 0
    }

    /// The membership in the folder's superblock; nil if the superblock is unreadable or has none.
    package static func membership(on disk: any Disk) -> Membership? {
        (try? SuperblockFile(on: disk))?.newest?.membership
    }
}
