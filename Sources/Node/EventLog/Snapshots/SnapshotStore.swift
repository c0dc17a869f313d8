package import Consensus

/// The snapshots in a data folder.
package struct SnapshotStore {
    let disk: any Disk
    package let cluster: UInt64

    private let chunkBytes: Int

    /// `chunkBytes`: the size of the chunks in new snapshots. It must be the same on all nodes.
    package init(on disk: any Disk, cluster: UInt64, chunkBytes: Int) {
        self.disk = disk
        self.chunkBytes = chunkBytes
        self.cluster = cluster
    }

    /// The last entries of the stored snapshots, newest first.
    package func indexes() throws(EventLogError) -> [LogIndex] {
        do {
            return try disk.list().compactMap(FileNames.snapshotIndex).sorted(by: >)
        } catch {
            throw EventLogError(error)
        }
    }

    /// Throws `damaged` or `notInLog`.
    package func open(_ index: LogIndex) throws(EventLogError) -> SnapshotFile {
        try SnapshotFile(on: disk, index: index, cluster: cluster)
    }

    /// Starts writing a snapshot of the boards after entry `last`.
    package func write(upTo last: EntrySummary) throws(EventLogError) -> SnapshotWriter {
        try SnapshotWriter(on: disk, cluster: cluster, last: last, chunkBytes: chunkBytes)
    }

    /// Removes the snapshots of entries before `index`, also those whose fetch was given up. The log must not need them any more.
    package func removeOlder(than index: LogIndex) throws(EventLogError) {
        do {
            let old = try disk.list().filter {
                FileNames.snapshotIndex($0) ?? FileNames.partialSnapshotIndex($0) ?? index < index
            }
            guard !old.isEmpty else { return }
            for name in old { try disk.remove(name) }
            try disk.syncFolder()
        } catch {
            throw EventLogError(error)
        }
    }
}
