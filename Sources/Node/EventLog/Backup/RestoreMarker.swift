/// A file that marks a data folder as incomplete while a restore writes it. Without it, a node could take an interrupted restore
/// for a new cluster.
package enum RestoreMarker {
    /// Throws `unfinished` if the folder is marked.
    package static func refuse(on disk: any Disk) throws(EventLogError) {
        guard try names(on: disk).contains(FileNames.restoring) else { return }
        throw EventLogError(.unfinished, "a restore into this folder did not finish; run 'jobboard restore-backup' again")
    }

    /// Whether a restore may write the folder: it is empty, or holds an interrupted restore.
    package static func isWritable(_ disk: any Disk) throws(EventLogError) -> Bool {
        let names = try names(on: disk)
        return names.contains(FileNames.restoring) || NewFolderNames.all.isSuperset(of: names)
    }

    /// Marks the folder durably, and removes what an interrupted restore has left. Precondition: `isWritable`.
    package static func set(on disk: any Disk, keepingArchive: Bool = false, keepingDetails: Bool = false) throws(EventLogError) {
        do {
            disk.close(try disk.open(FileNames.restoring, create: true))
            try disk.syncFolder()
            let folder = try LogFolder(on: disk)
            let log =
                folder.leftovers + folder.spares + folder.segments.map(FileNames.segment)
                + [FileNames.superblock, FileNames.generation(folder.generation)] + folder.founders.map(FileNames.founders)
            for name in try disk.list() where log.contains(name) || FileNames.snapshotIndex(name) != nil { try disk.remove(name) }
            for name in try disk.list() where !keepingArchive && FileNames.isOfArchive(name) { try disk.remove(name) }
            for name in try disk.list() where !keepingDetails && FileNames.isOfDetails(name) { try disk.remove(name) }
            try disk.syncFolder()
        } catch {
            throw EventLogError(error)
        }
    }

    /// Precondition: everything in the folder is durable.
    package static func clear(on disk: any Disk) throws(EventLogError) {
        do {
            try disk.remove(FileNames.restoring)
            try disk.syncFolder()
        } catch {
            throw EventLogError(error)
        }
    }

    private static func names(on disk: any Disk) throws(EventLogError) -> [String] {
        do { return try disk.list() } catch { throw EventLogError(error) }
    }
}
