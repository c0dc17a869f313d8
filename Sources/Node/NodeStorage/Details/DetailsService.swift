import BoardState
package import Consensus
package import EventLog
package import NodeEngine

/// A node's details files: takes the engine's work, and returns the reports that answer it. See `Docs/Design/Backlog.md`.
///
/// What a full disk doesn't take waits in memory. Any other failure to write is thrown, and the node must stop. Only one thread
/// may use it at a time; others can read with a `DetailsSource`.
package final class DetailsService: DetailsRecorder {
    /// The most files whose second copies a sync makes. Upkeep makes the others, so that writes go on meanwhile.
    private static let pairedAtSync = 8

    private let writer: DetailsWriter
    private var collector: DetailsCollector
    private var scrubber: DetailsScrubber
    /// The number of the last sync that has yet to work.
    private var wantedSync: UInt64?
    /// The open file has second copies, and nothing was stored since the last round of upkeep.
    private var hasOpenCopies = false
    private var isIdle = false

    package init(on disk: any Disk, settings: EngineSettings, reserve: DiskReserve? = nil) throws(EventLogError) {
        let cluster = BlockCodec.clusterTag(settings.cluster)
        writer = try DetailsWriter(on: disk, cluster: cluster, settings.details, reserve: reserve)
        collector = DetailsCollector(on: disk, cluster: cluster, settings)
        scrubber = DetailsScrubber(on: disk, cluster: cluster, settings.details)
    }

    package var catalog: SharedCatalog { writer.catalog }

    package func carryOut(_ work: DetailsWork) throws(EventLogError) -> [DetailsWorkResult] {
        var new: [LargeDetails] = []
        var answer: DetailsWorkResult? = nil
        switch work {
        case .store(let details):
            new = details
            isIdle = false
        case .storeCopies(let round, let details):
            answer = .storedCopies(round, count: 0)
            try tolerating { () throws(EventLogError) in
                try writer.write(copies: details)
                answer = .storedCopies(round, count: details.count)
            }
        case .drop(let keys):
            writer.drop(keys.contains)
            // The log may be released now.
            try tolerating(writer.close)
        case .sync(let number): wantedSync = number
        case .read(let number, let references, let asStored):
            return [writer.source.answer(number, references, asStored: asStored)]
        case .audit(let number, let machine, let except):
            let lacking = machine.detailsReferences.filter { !except.contains($0.key) && catalog.copies(of: $0.key).isEmpty }
            answer = .audited(number, lacking: lacking)
        case .lend: preconditionFailure("a backup has asked for these")
        case .tend(let orders): answer = .tended(try tend(orders))
        }
        var synced: UInt64?
        try tolerating { () throws(EventLogError) in
            try writer.write(new)
            guard wantedSync != nil else { return }
            try writer.close()
            synced = wantedSync.take()
            // The log is about to be released, and a sole voter has no other copy.
            for _ in 0..<Self.pairedAtSync { guard try writer.pairNext() else { break } }
            try writer.close()
        }
        let fault = catalog.with { $0.fault.take() }
        if fault != nil { writer.suspectPairs() }
        let keys = writer.takeStored()
        return [fault.map { .damaged(reason: $0) }, keys.isEmpty ? nil : .stored(keys: keys), synced.map { .synced($0) }, answer]
            .compactMap(\.self)
    }

    private func tend(_ orders: DetailsOrders) throws(EventLogError) -> DetailsProgress {
        var progress = DetailsProgress()
        var orders = orders
        writer.copies = orders.copies
        writer.disk.use = orders.isNeeded ? .neededDetails : .ordinary
        try tolerating { () throws(EventLogError) in try writer.write([]) }
        try tolerating { () throws(EventLogError) in progress.hasMore = try scrubber.tend(writer, orders) }
        // The engine doesn't know of this damage yet.
        if catalog.with({ $0.fault != nil || !$0.unchecked.isEmpty }) { orders.isLacking = true }
        try tolerating { () throws(EventLogError) in
            try collector.tend(writer, orders, &progress)
            if try writer.pairNext() {
                hasOpenCopies = true
                progress.hasMore = true
                return
            }
            // While details keep coming, closing would leave many small files.
            guard exchange(&isIdle, with: true), hasOpenCopies else { return }
            try writer.close()
            hasOpenCopies = false
        }
        progress.fileBytes = catalog.with(\.catalog.bytes)
        progress.isFull = writer.isBehind
        return progress
    }

    /// Ends the work early if space or descriptors are short. The next round of upkeep tries again.
    private func tolerating(_ work: () throws(EventLogError) -> Void) throws(EventLogError) {
        do { try work() } catch { guard error.code == .noSpace || error.code == .transient else { throw error } }
    }

    // MARK: Replays

    package var hasFiles: Bool { !catalog.files.isEmpty }

    func lacksAny(of machine: BoardMachine) -> Bool { machine.detailsReferences.contains { catalog.copies(of: $0.key).isEmpty } }

    package func store(_ details: [LargeDetails]) throws(EventLogError) -> [UInt64] {
        try tolerating { () throws(EventLogError) in try writer.write(details) }
        return writer.takeStored()
    }

    package func read(_ reference: DetailsReference) throws(EventLogError) -> [UInt8]? { try writer.source.details(reference) }
}
