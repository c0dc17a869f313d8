package import BoardRules
package import EventLog
package import NodeEngine
import WireFormat

/// A node's event journal: encodes events for `EventJournal`, and answers the engine's questions about old ones.
///
/// Nothing that happens to the journal harms the node. If it can't be written, it is removed and begins again; if a part can't
/// be read, only its events are lost.
package final class JournalService: EventRecorder {
    /// The most blocks that one question reads, the most events it examines, and the size at which its answer ends.
    private static let answerBlocks = 64
    private static let answerRecords = 64 * 256
    private static let answerBytes = 256 << 10

    let journal: EventJournal
    /// Nil if the node stores no finished jobs.
    package let finished: FinishedStore?
    /// Pages that can't be written while descriptors or memory are short.
    private var waiting: [EventPage] = []
    private var waitingBytes = 0
    private let mostWaitingBytes: Int
    /// The events of the last block that was read.
    private(set) var events: [JobEvent] = []
    /// The index of the last file, as far as it was made.
    var latest: JournalIndex?
    /// The index of another file, while it is made.
    var older: JournalIndex?
    /// A line for each file that was not as it should be when the journal was opened.
    package private(set) var notes: [String] = []
    /// How often events were removed because of a failure.
    package private(set) var failures: UInt64 = 0
    /// The last failure, until it was taken.
    private var failure: String?

    /// Opens the journal in a data folder. Throws `transient` if descriptors or memory are short.
    package init(
        on disk: any Disk, cluster: String, options: JournalOptions, finished: JournalOptions? = nil, budgets: Budgets = Budgets()
    ) throws(EventLogError) {
        self.finished = try finished.map { options throws(EventLogError) in
            try FinishedStore(on: disk, cluster: cluster, options: options)
        }
        mostWaitingBytes = budgets[.journalQueueBytes]
        journal = EventJournal(on: disk, cluster: BlockCodec.clusterTag(cluster), options: options)
        do throws(EventLogError) {
            notes = try journal.open()
        } catch {
            guard error.code != .transient else { throw error }
            beginAgain(error)
        }
        notes += self.finished?.notes ?? []
    }

    package var storesFinishedJobs: Bool { finished != nil }
    package func store(_ page: FinishedPage) { finished?.store(page) }
    package func cutFinished(at position: UInt64) { finished?.cut(at: position) }

    package var next: UInt64 { journal.next }
    /// The position of the oldest event behind the last gap; nil if there is none.
    package var oldest: UInt64? { journal.oldest }
    package var bytes: UInt64 { journal.bytes }

    /// Returns the last failure, once.
    package func takeFailure() -> String? {
        defer { failure = nil }
        return failure
    }

    // MARK: Writing

    package func write(_ page: EventPage) {
        if waiting.isEmpty, next > 0, page[0].position != next {
            failed(EventLogError(.missing, "found event \(page[0].position) instead of \(next)"))
            events = []
        }
        waiting.append(page)
        waitingBytes += page.byteCount
        while let page = waiting.first {
            do throws(EventLogError) {
                try journal.append(Self.block(of: page))
                addToIndex(page)
                waitingBytes -= waiting.removeFirst().byteCount
            } catch {
                if error.code == .transient, waitingBytes <= mostWaitingBytes { return }
                (waiting, waitingBytes) = ([], 0)
                // A shortage leaves a gap, but the files that were written are still good.
                return error.code == .transient ? failed(error) : beginAgain(error)
            }
        }
    }

    private static func block(of page: EventPage) -> JournalBlock {
        var writer = ByteWriter()
        for offset in page.indices { writer.event(page[offset]) }
        let time = min(UInt64(max(0, page[0].time.milliseconds)), JournalOptions.latestTime)
        return JournalBlock(first: page[0].position, count: UInt32(page.count), time: time, payload: writer.bytes)
    }

    package func cut(at position: UInt64) {
        (events, latest, older) = ([], nil, nil)
        do throws(EventLogError) {
            try journal.cut(at: position)
        } catch {
            beginAgain(error)
        }
    }

    /// Removes everything. While the journal is empty, for example on a full disk, that is no new failure.
    private func beginAgain(_ error: EventLogError) {
        if journal.next > 0 || failures == 0 { failed(error) }
        (events, latest, older) = ([], nil, nil)
        // Files that can't be removed now are found at the next start.
        try? journal.removeAll()
    }

    private func failed(_ error: EventLogError) {
        failures += 1
        failure = error.description
    }

    // MARK: Reading

    package func answer(_ question: JournalQuestion) -> JournalAnswer {
        let position: UInt64
        switch question {
        case .forward(let from, _, _, _), .back(let from, _), .last(_, _, let from): position = from
        case .finished(let query): return finished?.answer(query) ?? .finished([], FinishedReach())
        }
        // It may be in a page that waits.
        if position >= next, !waiting.isEmpty { return .unavailable }
        do throws(EventLogError) {
            switch question {
            case .forward(let from, let end, let board, let filter): return try forward(from: from, to: end, board, filter)
            case .back(let from, let limit): return try back(from: from, limit)
            case .last(let job, let board, let position): return try last(of: job, on: board, before: position)
            case .finished: return .missing
            }
        } catch {
            if error.code == .transient { return .unavailable }
            failed(error)
            return .missing
        }
    }

    private func forward(
        from: UInt64, to end: UInt64, _ board: String?, _ filter: JobFilter
    ) throws(EventLogError) -> JournalAnswer {
        // No event has an age that a filter could ask for.
        let matcher = FilterMatcher(filter, now: JobTimestamp(milliseconds: 0))
        var (found, bytes, records, next): ([JobEvent], Int, Int, UInt64) = ([], 0, 0, from)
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

    private func back(from: UInt64, _ limit: Int) throws(EventLogError) -> JournalAnswer {
        var (found, bytes, blocks): ([JobEvent], Int, Int) = ([], 0, 0)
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
    func read(_ position: UInt64) throws(EventLogError) -> Bool {
        if has(position) { return true }
        events = []
        do throws(EventLogError) {
            guard let block = try journal.block(at: position) else { return false }
            if let read = Self.events(in: block) {
                events = read
                return true
            }
            try journal.lose(position, because: "they can't be decoded")
        } catch {
            if error.code == .transient { throw error }
            failed(error)
        }
        return false
    }

    /// Nil if the bytes are not the events that the block says it has.
    private static func events(in block: JournalBlock) -> [JobEvent]? {
        block.payload.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            var events: [JobEvent] = []
            events.reserveCapacity(Int(min(block.count, 4096)))
            while events.count < Int(block.count) {
                guard let event = try? reader.event(), event.position == block.first + UInt64(events.count) else { return nil }
                events.append(event)
            }
            return events
        }
    }
}
