package import BoardRules
import Consensus
package import EventLog
import NodeEngine

extension BackupDetails {
    /// For a running node. It leaves out what that lacks: lost details, and after damage those of jobs that have ended.
    package static func named(
        by snapshot: SnapshotFile, in catalog: SharedCatalog, on disk: any Disk, limits: BoardLimits = BoardLimits()
    ) throws(EventLogError) -> BackupDetails? {
        guard catalog.with({ $0.catalog.count > 0 || $0.collectedThrough > 0 }) else { return nil }
        let named = try NamedDetails(in: snapshot, limits: limits)
        let details = BackupDetails(named.keys, in: catalog, on: disk, cluster: snapshot.contents.cluster)
        guard named.keys.isEmpty || catalog.with(\.collectedThrough) <= named.position else {
            throw EventLogError(.missing, "the snapshot was replaced while the backup began")
        }
        return details
    }

    /// For a folder that is read without its node. Throws `missing` if it lacks some, unless `mayLack`.
    package static func named(
        by snapshot: SnapshotFile, on disk: any Disk, mayLack: Bool, limits: BoardLimits = BoardLimits()
    ) throws(EventLogError) -> BackupDetails? {
        let (keys, cluster) = (try NamedDetails.ifAny(in: snapshot, limits: limits)?.keys ?? [], snapshot.contents.cluster)
        guard !keys.isEmpty else { return nil }
        let catalog = try SharedCatalog(checking: disk, cluster: cluster)
        if !mayLack, case let count = keys.count(where: { catalog.copies(of: $0).isEmpty }), count > 0 {
            throw EventLogError(.missing, "the details of \(count) \(count == 1 ? "job" : "jobs") can't be read")
        }
        return BackupDetails(keys, in: catalog, on: disk, cluster: cluster)
    }

    private init?(_ keys: [UInt64], in catalog: SharedCatalog, on disk: any Disk, cluster: UInt64) {
        guard !keys.isEmpty else { return nil }
        var (rest, bytes) = (ArraySlice<UInt64>(), 0 as UInt64)
        for key in keys {
            guard let copy = catalog.copies(of: key).first else { continue }
            rest.append(key)
            bytes += UInt64(copy.recordBytes)
        }
        let source = DetailsSource(catalog, on: disk, cluster: cluster)
        self.init(count: rest.count, bytes: bytes, lacking: keys.count - rest.count) { () throws(EventLogError) in
            guard let key = rest.popFirst() else { return nil }
            guard let record = try source.record(of: key) else {
                throw EventLogError(.missing, "the details that were set at position \(key) can't be read")
            }
            return record
        }
    }
}
