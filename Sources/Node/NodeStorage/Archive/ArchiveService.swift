package import BoardRules
package import EventLog
package import NodeEngine
import WireFormat

/// A node's archive: the event journal and the stored jobs. It encodes both for `ArchiveFiles`, and answers the engine's
/// questions about them.
package final class ArchiveService: ArchiveRecorder {
    /// The most blocks that one question reads, the most events it examines, and the size at which its answer ends.
    private static let answerBlocks = 64
    private static let answerRecords = 64 * 256
    private static let answerBytes = 256 << 10

    let journal: ArchiveFiles
    /// Nil if the node stores no finished jobs.
    package let finished: StoredJobs?
    /// The events of the last block that was read.
    private var events: [JobEvent] = []
    var erasure: EventErasure
    /// A line for each file that was not as it should be when the archive was opened.
    package let notes: [String]

    /// Opens the archive in a data folder. Throws `transient` if descriptors or memory are short.
    package convenience init(
        on disk: any Disk, cluster: String, options: ArchiveOptions, finished: ArchiveOptions? = nil,
        reserve: DiskReserve? = nil, budgets: Budgets = Budgets()
    ) throws(EventLogError) {
        let tag = BlockCodec.clusterTag(cluster)
        try self.init(on: disk, tag: tag, options: options, finished: finished, reserve: reserve, budgets: budgets)
    }

    /// `tag`: the number that identifies the cluster in blocks.
    init(
        on disk: any Disk, tag: UInt64, options: ArchiveOptions, finished: ArchiveOptions?, reserve: DiskReserve? = nil,
        budgets: Budgets = Budgets()
    ) throws(EventLogError) {
        func limited(_ options: ArchiveOptions) -> ArchiveOptions {
            var options = options
            options.maxUnwrittenBytes = budgets[.journalQueueBytes]
            return options
        }
        self.finished = try finished.map { options throws(EventLogError) in
            try StoredJobs(on: disk, cluster: tag, options: limited(options), reserve: reserve)
        }
        journal = ArchiveFiles(
            on: disk, cluster: tag, options: limited(options), reserve: reserve,
            indexer: { $0.events.map { Self.entries(for: EventPage($0)) } },
            newestTime: { $0.events?.last.map { UInt64(clamping: $0.time.milliseconds) } })
        erasure = try EventErasure(on: disk)
        notes = try journal.openOrReport() + (self.finished?.notes ?? [])
    }

    package var storesFinishedJobs: Bool { finished != nil }

    package func beginArchive() { for files in [journal, finished?.files] { files?.isReplicated = true } }

    package func useFastChecksums() { for files in [journal, finished?.files] { files?.useFastChecksums() } }

    package func prepareReads() { try? finished?.files.makeLastIndex() }

    package func store(_ page: FinishedPage) { finished?.store(page) }

    package func cutFinished(at position: UInt64) { finished?.cut(at: position) }

    package var next: UInt64 { journal.end }
    package var nextFinished: UInt64 { finished?.files.end ?? 0 }
    /// The position of the oldest event behind the last gap; nil if there is none.
    package var oldest: UInt64? { journal.oldest }
    package var bytes: UInt64 { journal.bytes }

    /// How often a file of events could not be read or written.
    package var failures: UInt64 { journal.failures }

    /// Returns the last failure, once.
    package func takeFailure() -> String? { journal.takeFailure() }

    /// Carries out the engine's work, and returns the report that answers it. A caller with a thread for syncs takes the two
    /// halves of `.sync` apart instead.
    package func carryOut(_ work: ArchiveWork) -> ArchiveWorkResult {
        switch work {
        case .write(let page):
            write(page)
            return stored(PerPart(events: page.byteCount, finished: 0))
        case .store(let page):
            store(page)
            return stored(PerPart(events: 0, finished: page.byteCount))
        case .read(let number, let question): return .answer(number, answer(question))
        case .tend(let orders): return tend(orders)
        case .fill(let part, let hole, let blocks): return .filled(fill(hole, of: part, with: blocks))
        case .beginArchive:
            beginArchive()
            return stored(PerPart(all: 0))
        case .sync: return didSync(failure: journal.disk.failure(syncing: takeUnsynced()))
        }
    }

    // MARK: Writing

    /// The report for pages of this size that it has taken.
    package func stored(_ bytes: PerPart<Int>) -> ArchiveWorkResult { .stored(bytes, stuck: stuckBytes) }

    /// What the disk has failed to write or to sync.
    package var stuckBytes: PerPart<Int> { PerPart { files(of: $0)?.stuckBytes ?? 0 } }

    package func write(_ page: EventPage) {
        if next > 0, page[0].position != next {
            // In format 4 the gap is a restore's, or peers fill it.
            if !journal.isReplicated {
                journal.failed(EventLogError(.missing, "found event \(page[0].position) instead of \(next)"))
            }
            events = []
        }
        // A replay may bring back what was erased.
        try? erasure.reopen(from: page[0].position)
        journal.store(ArchiveBlock(page), entries: Self.entries(for: page))
    }

    /// Writes all that waits, and returns the files that `Disk.sync(archiveFiles:)` must sync to make it durable.
    package func takeUnsynced() -> [String] {
        finished?.flush(isThorough: true)
        return journal.takeUnsynced() + (finished?.files.takeUnsynced() ?? [])
    }

    /// Takes the outcome of syncing those files.
    package func didSync(failure: DiskError?) -> ArchiveWorkResult {
        for part in ArchivePart.allCases { files(of: part)?.didSync(failure: failure) }
        return .synced(readable: PerPart(readable), synced: PerPart { files(of: $0)?.synced ?? RangeSet() }, stuck: stuckBytes)
    }

    package func cut(at position: UInt64) {
        events = []
        do throws(EventLogError) { try journal.cut(at: position) } catch { journal.failed(error) }
    }

    package func cutDamage(events position: UInt64, finished firstJob: UInt64) {
        do throws(EventLogError) { try journal.cutDamage(from: position) } catch { journal.failed(error) }
        finished?.cutDamage(from: firstJob)
    }

    /// Returns true if more should follow at once.
    func eraseEvents(_ orders: ArchiveOrders) throws(EventLogError) -> Bool {
        guard orders.erasedEvents > 0 else { return false }
        events = []
        if let abandoned = orders.erasure?.abandoned?.events, try journal.dropDamage(in: abandoned) { return true }
        return try erasure.erase(before: min(orders.erasedEvents, orders.ends.events), in: journal)
    }

    // MARK: Reading

    package func answer(_ question: ArchiveQuestion) -> ArchiveAnswer {
        journal.retryDamaged()
        finished?.files.retryDamaged()
        do throws(EventLogError) {
            switch question {
            case .forward(let from, let end, let board, let filter): return try forward(from: from, to: end, board, filter)
            case .back(let from, let limit): return try back(from: from, limit)
            case .last(let job, let board, let range): return try last(of: job, on: board, in: range)
            case .finished(let search, let range): return try finished?.answer(search, in: range) ?? .missing
            case .scan(let scan, let positions): return try finished?.answer(scan, in: positions) ?? .missing
            case .copy(let part, let positions): return try copy(positions, of: part)
            }
        } catch {
            return .unavailable
        }
    }

    private func forward(
        from: UInt64, to end: UInt64, _ board: String?, _ filter: JobFilter
    ) throws(EventLogError) -> ArchiveAnswer {
        // No event has an age that a filter could ask for.
        let matcher = FilterMatcher(filter, now: JobTimestamp(milliseconds: 0))
        var found: [JobEvent] = []
        var bytes: Int = 0
        var records: Int = 0
        var next: UInt64 = from
        while next < end, bytes < Self.answerBytes, records < Self.answerRecords, try read(next) {
            for event in events[Int(next - events[0].position)...] {
                guard event.position < end, bytes < Self.answerBytes, records < Self.answerRecords else { break }
                next = event.position + 1
                records += matcher.records(toSearch: event.failure)
                guard board == nil || event.board == board, matcher.takes(event) else { continue }
                found.append(event)
                bytes += event.byteCount
            }
        }
        return next == from ? .missing : .events(found, next: next)
    }

    private func back(from: UInt64, _ limit: Int) throws(EventLogError) -> ArchiveAnswer {
        var found: [JobEvent] = []
        var bytes: Int = 0
        var blocks: Int = 0
        var next = from
        while found.count < limit, bytes < Self.answerBytes {
            if !has(next) {
                guard blocks < Self.answerBlocks, try read(next) else { break }
                blocks += 1
            }
            let event = events[Int(next - events[0].position)]
            found.append(event)
            bytes += event.byteCount
            next = event.previous ?? 0
            if next == 0 { break }
        }
        return found.isEmpty ? .missing : .events(found, next: next)
    }

    private func has(_ position: UInt64) -> Bool {
        guard let first = events.first?.position else { return false }
        return (first..<first + UInt64(events.count)).contains(position)
    }

    /// Reads the block with this event into `events`; false if the journal does not have it. Throws only `transient`.
    private func read(_ position: UInt64) throws(EventLogError) -> Bool {
        if has(position) { return true }
        events = []
        guard let block = try journal.block(at: position) else { return false }
        events = block.events ?? []
        if events.isEmpty { journal.lose(position, because: "they can't be decoded") }
        return !events.isEmpty
    }
}

extension ArchiveBlock {
    init(_ page: EventPage) {
        var writer = ByteWriter(capacity: page.byteCount)
        for offset in page.indices { writer.event(page[offset]) }
        let time = min(UInt64(max(0, page[0].time.milliseconds)), ArchiveOptions.latestTime)
        self.init(first: page[0].position, count: UInt32(page.count), time: time, payload: writer.bytes)
    }

    /// Nil if the bytes are not the events that the block says it has.
    var events: [JobEvent]? {
        payload.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            var events: [JobEvent] = []
            events.reserveCapacity(Int(min(count, 4096)))
            while events.count < Int(count) {
                guard let event = try? reader.event(), event.position == first + UInt64(events.count) else { return nil }
                events.append(event)
            }
            return events
        }
    }
}

extension ArchiveFiles {
    /// Opens it. Only a shortage of descriptors or memory keeps a node from starting.
    func openOrReport() throws(EventLogError) -> [String] {
        do {
            return try open()
        } catch {
            guard error.code != .transient else { throw error }
            failed(error)
            return []
        }
    }
}
