package import BoardRules
package import Consensus
package import EventLog
package import NodeEngine

extension BackupDetails {
    /// Asks a running node for details, and waits for its answer.
    package typealias Borrowing = ([DetailsReference]) throws(EventLogError) -> DetailsLoan

    /// For a running node. It leaves out what no reachable member has, which counts as lacking if a job still needs it.
    package static func named(
        by snapshot: SnapshotFile, in catalog: SharedCatalog, on disk: any Disk, borrow: @escaping Borrowing
    ) throws(EventLogError) -> BackupDetails? {
        guard try snapshot.format() >= .six else { return nil }
        var unfiled: [DetailsReference] = []
        let named = try NamedDetails(in: snapshot, limits: BoardLimits()) { references in
            unfiled = references.filter { catalog.copies(of: $0.key).isEmpty }
        }
        let borrowed = try BorrowedDetails(unfiled, borrow: borrow)
        let details = BackupDetails(named.keys, in: catalog, on: disk, cluster: snapshot.contents.cluster, borrowed: borrowed)
        guard named.keys.isEmpty || catalog.with(\.collectedThrough) <= named.position else {
            throw EventLogError(.missing, "the snapshot was replaced while the backup began")
        }
        return details
    }

    /// For a folder that is read without its node. Throws `missing` if it lacks some, unless `mayLack`.
    package static func named(
        by snapshot: SnapshotFile, on disk: any Disk, mayLack: Bool, limits: BoardLimits = BoardLimits()
    ) throws(EventLogError) -> BackupDetails? {
        let keys = try NamedDetails.ifAny(in: snapshot, limits: limits)?.keys ?? []
        let cluster = snapshot.contents.cluster
        guard !keys.isEmpty else { return nil }
        let catalog = try SharedCatalog(checking: disk, cluster: cluster)
        if !mayLack, case let count = keys.count(where: { catalog.copies(of: $0).isEmpty }), count > 0 {
            throw EventLogError(.missing, "the details of \(count) \(count == 1 ? "job" : "jobs") can't be read")
        }
        return BackupDetails(keys, in: catalog, on: disk, cluster: cluster)
    }

    private init?(
        _ keys: [UInt64], in catalog: SharedCatalog, on disk: any Disk, cluster: UInt64, borrowed: BorrowedDetails? = nil
    ) {
        guard !keys.isEmpty else { return nil }
        var rest = ArraySlice<UInt64>()
        var bytes = 0 as UInt64
        var lacking = 0
        var borrowed = borrowed
        for key in keys {
            if let size = borrowed?.sizes[key] ?? catalog.copies(of: key).first?.recordBytes {
                rest.append(key)
                bytes += UInt64(size)
            } else if borrowed?.unneeded.contains(key) != true {
                lacking += 1
            }
        }
        let source = DetailsSource(catalog, on: disk, cluster: cluster)
        self.init(count: rest.count, bytes: bytes, lacking: lacking) { () throws(EventLogError) in
            guard let key = rest.popFirst() else { return nil }
            guard let record = try borrowed?.sizes[key] == nil ? source.record(of: key) : borrowed?.record(of: key) else {
                throw EventLogError(.missing, "the details that were set at position \(key) can't be read")
            }
            return record
        }
    }
}
