package import Consensus
package import EventLog

/// The format of a data folder that is too old to be served. Finding it changes nothing, and the node may be running.
///
/// The log and the snapshots decide. The superblock is raised before an entry that may never be stored or committed, and
/// forgets its format when it is rebuilt.
package struct OldFormat {
    package let format: DataFormat
    /// The superblock has a served format: the node is catching up, or finalizing was interrupted.
    package let isFolderRaised: Bool
    private let report: LogReport

    /// Nil if the folder has a served format, is that of a new cluster, or is too damaged to tell.
    package init?(on disk: any Disk) {
        let origin = EventLog.origin(on: disk)
        // No older version opens a folder of the newest format, so there is no way back to protect.
        guard origin.format <= .oldestServed else { return nil }
        // This spares most starts a second reading of the log.
        let cluster = (try? EventLog.owner(on: disk)).map { BlockCodec.clusterTag($0.0.cluster) }
        if let saved = cluster.flatMap({ Self.snapshotFormat(on: disk, $0) }), saved >= .oldestServed { return nil }
        guard let report = try? EventLog.scan(disk, visit: { _ in false }) else { return nil }
        let saved = Self.snapshotFormat(on: disk, report.cluster)
        let known = max(FolderMembers.configuration(in: report, on: disk)?.format ?? .one, saved ?? .one)
        let isUnsure = report.damage != nil || (saved == nil && report.base.index > 0)
        // A rebuilt superblock has format 1 or 2.
        guard !isUnsure || origin.format > .two else { return nil }
        format = isUnsure ? max(known, origin.format) : known
        guard format < .oldestServed, format > .one || report.last.nextCommand > 0 else { return nil }
        isFolderRaised = origin.format >= .oldestServed
        self.report = report
    }

    package func belongs(to identity: LogIdentity) -> Bool {
        report.identity.node == identity.node && report.cluster == BlockCodec.clusterTag(identity.cluster)
    }

    private static func snapshotFormat(on disk: any Disk, _ cluster: UInt64) -> DataFormat? {
        let store = SnapshotStore(on: disk, cluster: cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        guard let index = try? store.indexes().max(), let file = try? store.open(index) else { return nil }
        defer { file.close() }
        return try? file.format()
    }
}
