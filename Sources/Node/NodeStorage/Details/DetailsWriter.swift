import Consensus
import EventLog
import NodeEngine

/// Changes the details files and their catalog together. After `noSpace` or `transient` both still agree, and the call can be
/// repeated.
final class DetailsWriter {
    let catalog = SharedCatalog()
    let source: DetailsSource
    /// How many files should have each record.
    var copies = 1
    private let store: DetailsStore
    private let batchBytes: Int
    /// The closed files that may have the only copy of a record.
    private var unpaired: Set<UInt32>
    let disk: DiskShare
    /// What a full disk hasn't taken.
    private var waiting: ArraySlice<LargeDetails> = []
    /// The keys that need no longer be kept in memory.
    private var stored: [UInt64] = []

    init(on folder: any Disk, cluster: UInt64, _ settings: DetailsSettings, reserve: DiskReserve? = nil) throws(EventLogError) {
        disk = DiskShare(of: folder, reserve, for: .ordinary)
        source = DetailsSource(catalog, on: disk, cluster: cluster)
        store = try DetailsStore(on: disk, cluster: cluster, maxFileBytes: settings.fileBytes) { [catalog] file in
            catalog.with { $0.add(file) }
        }
        batchBytes = settings.batchBytes
        unpaired = Set(catalog.files.map(\.number))
    }

    var isBehind: Bool { !waiting.isEmpty }

    /// Appends what waits, and then these.
    func write(_ details: [LargeDetails]) throws(EventLogError) {
        // A replay gives it again what an earlier process has stored, which must not wait for space.
        for each in details { if catalog.copies(of: each.key).isEmpty { waiting.append(each) } else { stored.append(each.key) } }
        while !waiting.isEmpty {
            var bytes = 0
            var seen = Set<UInt64>()
            let batch = waiting.prefix { exchange(&bytes, with: bytes + $0.bytes.count) < batchBytes }
            try append(
                batch.filter { seen.insert($0.key).inserted && catalog.copies(of: $0.key).isEmpty }.map(DetailsRecord.init))
            stored += batch.map(\.key)
            waiting = waiting.dropFirst(batch.count)
        }
        waiting = []
    }

    /// Appends copies from peers, which never wait for space, and never draw on the reserve.
    func write(copies details: [LargeDetails]) throws(EventLogError) {
        let records = details.filter { catalog.copies(of: $0.key).isEmpty }.map(DetailsRecord.init)
        try disk.using(.ordinary) { () throws(EventLogError) in try append(records) }
    }

    func takeStored() -> [UInt64] { exchange(&stored, with: []) }

    /// Forgets what is dead by this snapshot, written or not.
    func collect(by named: NamedDetails) {
        catalog.with { state in
            state.catalog.forget(keys: named.isDead)
            state.damaged = state.damaged.mapValues { $0.filter { !named.isDead($0.key) } }
            state.collectedThrough = max(state.collectedThrough, named.position)
        }
        drop(named.isDead)
    }

    /// Forgets some of the details that wait.
    func drop(_ isUnneeded: (UInt64) -> Bool) {
        stored += waiting.map(\.key).filter(isUnneeded)
        waiting.removeAll { isUnneeded($0.key) }
    }

    func append(_ records: [DetailsRecord]) throws(EventLogError) {
        var rest = records[...]
        while !rest.isEmpty {
            let added = try store.append(rest)
            if added.isEmpty { try close() } else { catalog.with { $0.catalog.add(added) } }
            rest = rest.dropFirst(added.count)
        }
    }

    /// Makes all records durable.
    func close() throws(EventLogError) {
        // The index is small, and the records are of no use without it.
        guard let (number, bytes) = try disk.using(.freeing, store.close) else { return }
        catalog.with { $0.catalog.close(file: number, bytes: bytes) }
        unpaired.insert(number)
    }

    /// Appends a second copy of the records of one file, if they need one. Returns false if there is no such file, or no space.
    func pairNext() throws(EventLogError) -> Bool {
        guard copies > 1, !unpaired.isEmpty, (try? disk.reserve.room(for: .secondCopies)) ?? 0 > 0 else { return false }
        while let number = unpaired.max() {
            let hasCopied = try copy(from: number, leaving: [])
            unpaired.remove(number)
            if hasCopied { return true }
        }
        return false
    }

    /// The file may have lost its partner's records, so all are looked at again.
    func suspectPairs() { unpaired = Set(catalog.files.filter(\.isClosed).map(\.number)) }

    /// Appends the live records of these files again, and then removes them, unless that has met damage.
    func evacuate(_ numbers: [UInt32]) throws(EventLogError) {
        if catalog.files.contains(where: { numbers.contains($0.number) && !$0.isClosed }) { try close() }
        let bytes: UInt64 = numbers.flatMap { scarceRecords(in: $0, leaving: numbers) }.reduce(0) { $0 + UInt64($1.size) }
        // Copying that can't finish would free nothing, and leave no room for a snapshot.
        if let free = try? disk.reserve.room(for: .freeing), free < bytes + bytes / 8 {
            throw EventLogError(.noSpace, "the records don't fit")
        }
        let hasRecords = catalog.files.contains { numbers.contains($0.number) && $0.recordBytes > 0 }
        try disk.using(.freeing) { () throws(EventLogError) in
            for number in numbers { _ = try copy(from: number, leaving: numbers) }
        }
        guard catalog.with({ $0.unchecked.isDisjoint(with: numbers) }) else { return }
        // Also if nothing was copied, since the other copies may be in the open file.
        if hasRecords { try close() }
        catalog.with { state in
            for number in numbers {
                state.catalog.forget(file: number)
                state.damaged[number] = nil
            }
            state.removals += 1
        }
        unpaired.subtract(numbers)
        source.refresh()
        try store.remove(numbers)
    }

    /// The records of a file that have too few copies outside of `leaving`.
    private func scarceRecords(in number: UInt32, leaving: [UInt32]) -> [DetailsCopy] {
        catalog.with { [copies] state in
            state.catalog.copies(inFile: number).filter { record in
                let staying = state.catalog.copies(of: record.key).filter { !leaving.contains($0.file) }
                // Two copies in one file would be lost together.
                return staying.count < copies && staying.allSatisfy { state.catalog[file: $0.file]?.isClosed == true }
            }
        }
    }

    /// Appends those records again. Returns whether there were any.
    private func copy(from number: UInt32, leaving: [UInt32]) throws(EventLogError) -> Bool {
        let keys: [UInt64] = scarceRecords(in: number, leaving: leaving).map(\.key)
        var batch = [DetailsRecord]()
        var bytes = 0
        for key in keys {
            guard let record = try source.record(of: key) else { continue }
            batch.append(record)
            bytes += record.bytes.count
            guard bytes >= batchBytes else { continue }
            try append(exchange(&batch, with: []))
            bytes = 0
        }
        try append(batch)
        return !keys.isEmpty
    }
}
