import BoardRules
import Consensus
package import EventLog
import NodeEngine

/// What a check of every record in a folder's details files has found. It changes nothing, and the node may be running.
package struct DetailsInspection: Sendable {
    package let files: Int
    package let records: Int
    package let bytes: UInt64
    /// A line for each damaged file.
    package let faults: [String]
    /// The number of details that the newest snapshot names, and that no file has intact.
    package let lacking: Int

    package init(of disk: any Disk, cluster: UInt64) throws(EventLogError) {
        let snapshots = SnapshotStore(on: disk, cluster: cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        let named = try snapshots.indexes().first.flatMap { index -> NamedDetails? in
            guard let file = try? snapshots.open(index) else { return nil }
            defer { file.close() }
            return try? NamedDetails.ifAny(in: file, limits: BoardLimits())
        }
        var faults: [String] = []
        let catalog = try SharedCatalog(checking: disk, cluster: cluster) { faults.append($0) }
        files = catalog.files.count
        self.faults = faults
        (records, bytes) = catalog.with { ($0.catalog.count, $0.catalog.bytes) }
        // A running node that has moved on to later snapshots has rightly removed some.
        let isCurrent = try named.map { named throws(EventLogError) in try snapshots.indexes().contains(named.index) }
        lacking = isCurrent == true ? named?.keys.count { catalog.copies(of: $0).isEmpty } ?? 0 : 0
    }

    package var isWhole: Bool { faults.isEmpty && lacking == 0 }
}
