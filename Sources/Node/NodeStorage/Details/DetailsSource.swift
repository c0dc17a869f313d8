package import Consensus
package import EventLog
package import NodeEngine

/// Reads details from any intact copy, and tells the catalog of the damaged ones. Each thread needs its own.
package final class DetailsSource {
    private let catalog: SharedCatalog
    private let reader: DetailsReader
    private var removals: UInt64 = 0

    package init(_ catalog: SharedCatalog, on disk: any Disk, cluster: UInt64) {
        self.catalog = catalog
        reader = DetailsReader(on: disk, cluster: cluster, maxOpenFiles: 4)
    }

    /// Answers `DetailsWork.read`.
    package func answer(_ number: UInt64, _ references: [DetailsReference], asStored: Bool) -> DetailsReport {
        let found = try? references.compactMap { reference in
            try details(reference, asStored: asStored).map { LargeDetails(reference, checked: $0) }
        }
        return .read(number, found)
    }

    /// Nil if no file has them intact. Throws only `transient`.
    func details(_ reference: DetailsReference, asStored: Bool = false) throws(EventLogError) -> [UInt8]? {
        try first(of: reference.key) { copy throws(EventLogError) in
            try reader.details(reference, from: copy, asStored: asStored)
        }
    }

    /// The same as a whole record.
    func record(of key: UInt64) throws(EventLogError) -> DetailsRecord? { try first(of: key, reader.record) }

    /// Lets go of the files that were removed.
    package func refresh() {
        let count = catalog.with(\.removals)
        if exchange(&removals, with: count) != count { reader.closeAll() }
    }

    private func first<Value>(
        of key: UInt64, _ read: (DetailsCopy) throws(EventLogError) -> Value
    ) throws(EventLogError) -> Value? {
        refresh()
        while let copy = catalog.copies(of: key).first {
            // A read error may pass, and a sole voter has no peer to ask instead.
            if let value = try? read(copy) { return value }
            do { return try read(copy) } catch {
                guard error.code != .transient else { throw error }
                catalog.with { state in
                    // Otherwise compaction has moved it meanwhile.
                    guard state.catalog.copies(of: key).contains(copy) else { return }
                    state.note(error.description, in: copy.file, [copy])
                    state.unchecked.insert(copy.file)
                }
            }
        }
        return nil
    }
}
