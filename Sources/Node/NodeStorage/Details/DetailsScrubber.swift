import Consensus
import EventLog
import NodeEngine

/// Checks every record of the details files at least once a week, and at once in a file where a read has met damage.
struct DetailsScrubber {
    private static let week: UInt64 = 7 * 86_400_000

    private let disk: any Disk
    private let cluster: UInt64
    private let leastRate: UInt64
    /// The last file that it has checked in its turn, and the last damaged one that it has tried again.
    private var last: (any: UInt32, damaged: UInt32) = (0, 0)
    private var isTurnOfDamaged = false
    /// How many bytes it may read, and when that was counted.
    private var credit: (bytes: UInt64, at: UInt64?) = (0, nil)

    init(on disk: any Disk, cluster: UInt64, _ settings: DetailsSettings) {
        self.disk = disk
        self.cluster = cluster
        leastRate = settings.scrubRate
    }

    /// Checks at most one file. Returns whether another one is urgent.
    mutating func tend(_ writer: DetailsWriter, _ orders: DetailsOrders) throws(EventLogError) -> Bool {
        let catalog = writer.catalog
        if let number = catalog.with({ $0.unchecked.min() }) {
            if catalog.with({ $0.catalog[file: number]?.isClosed == false }) { try writer.close() }
            try check(number, in: catalog)
            return catalog.with { !$0.unchecked.isEmpty }
        }
        let rate = max(leastRate, catalog.with(\.catalog.bytes) / Self.week + 1)
        let elapsed = orders.now - (credit.at ?? orders.now)
        credit = (credit.bytes + rate * min(elapsed, 60_000), orders.now)
        let files = catalog.files.filter(\.isClosed)
        let damaged = catalog.with(\.damaged)
        // A node that restarts often must not always begin with the same file.
        if last.any == 0, !files.isEmpty { last.any = files[Int(orders.now % UInt64(files.count))].number }
        // A read error may pass, and an operator may put a file back. Every other turn goes to that hope.
        let hopes = orders.isLacking && isTurnOfDamaged ? files.filter { damaged[$0.number]?.isEmpty == false } : []
        let (choice, before) = hopes.isEmpty ? (files, last.any) : (hopes, last.damaged)
        guard let file = choice.first(where: { $0.number > before }) ?? choice.first else {
            credit.bytes = 0
            return false
        }
        guard credit.bytes >= file.bytes else { return false }
        credit.bytes = min(credit.bytes - file.bytes, file.bytes)
        if hopes.isEmpty { last.any = file.number } else { last.damaged = file.number }
        isTurnOfDamaged = hopes.isEmpty
        try check(file.number, in: catalog)
        return false
    }

    /// Makes the catalog agree with what can be read from the file.
    private func check(_ number: UInt32, in catalog: SharedCatalog) throws(EventLogError) {
        var intact: Set<DetailsCopy> = []
        var damage: String? = nil
        do throws(EventLogError) {
            func read() throws(EventLogError) -> DetailsFile {
                try DetailsFile(number, on: disk, cluster: cluster, reading: .records)
            }
            let file = if let file = try? read() { file } else { try read() }
            intact = Set(file.copies)
            damage = file.damage
        } catch {
            guard error.code != .transient else { throw error }
            damage = error.description
        }
        catalog.with { state in
            state.unchecked.remove(number)
            guard state.catalog[file: number] != nil else { return }
            let back = state.damaged[number]?.filter(intact.contains) ?? []
            state.damaged[number]?.removeAll(where: intact.contains)
            state.catalog.add(back)
            if !back.isEmpty { state.removals += 1 }
            let gone = state.catalog.copies(inFile: number).filter { !intact.contains($0) }
            guard !gone.isEmpty || damage != nil && state.damaged[number] == nil else { return }
            state.note(damage ?? "details file \(number) lacks \(gone.count) of its records", in: number, gone)
        }
    }
}
