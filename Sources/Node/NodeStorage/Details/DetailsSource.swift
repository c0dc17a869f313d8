package import Consensus
package import EventLog
package import NodeEngine

/// Reads details from any intact copy, and tells the catalog of the damaged ones. Each thread needs its own.
package final class DetailsSource {
    /// The most that is read at once, so that it is still in the processor's cache when it is checked.
    private static let runBytes: UInt64 = 128 << 10

    private let catalog: SharedCatalog
    private let reader: DetailsReader
    private var removals: UInt64 = 0

    package init(_ catalog: SharedCatalog, on disk: any Disk, cluster: UInt64) {
        self.catalog = catalog
        reader = DetailsReader(on: disk, cluster: cluster, maxOpenFiles: 4)
    }

    /// Answers `DetailsWork.read`.
    package func answer(_ number: UInt64, _ references: [DetailsReference], asStored: Bool) -> DetailsWorkResult {
        .read(number, try? details(references, asStored: asStored))
    }

    /// Those that a file has intact, in the files' order. Jobs mostly leave as they came, so neighbours share a read.
    private func details(_ references: [DetailsReference], asStored: Bool) throws(EventLogError) -> [LargeDetails] {
        refresh()
        let located: [(reference: DetailsReference, copy: DetailsCopy)] = catalog.with { state in
            references.compactMap { reference in state.catalog.copies(of: reference.key).first.map { (reference, $0) } }
        }
        var found: [LargeDetails] = []
        var rest = located.sorted { ($0.copy.file, $0.copy.offset) < ($1.copy.file, $1.copy.offset) }[...]
        while let (_, first) = rest.first {
            let next = rest.indices.dropFirst().first { index in
                let copy = rest[index].copy
                return copy.file != first.file || UInt64(copy.offset) != rest[index - 1].copy.end
                    || copy.end - UInt64(first.offset) > Self.runBytes
            }
            let run = rest[..<(next ?? rest.endIndex)]
            let read = (try? reader.details(inRun: run, asStored: asStored)) ?? run.map { _ in nil }
            for ((reference, _), bytes) in zip(run, read) {
                // On their own, they find another copy and report the damage.
                let intact = if let bytes { bytes } else { try details(reference, asStored: asStored) }
                if let intact { found.append(LargeDetails(reference, checked: intact)) }
            }
            rest = rest[run.endIndex...]
        }
        return found
    }

    /// Nil if no file has them intact. Throws only `transient`.
    func details(_ reference: DetailsReference, asStored: Bool = false) throws(EventLogError) -> [UInt8]? {
        try first(of: reference.key) { copy throws(EventLogError) in
            try reader.details(reference, from: copy, asStored: asStored)
        }
    }

    /// The whole record of a key; nil if no file has it intact.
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
