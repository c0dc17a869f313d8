import BoardRules
import Consensus
import DequeModule
import OrderedCollections

/// Requests for events and jobs that only the archive has. A few reads run at a time, and the others wait in order. A watch joins
/// the end of the queue after each read, so that none delays the others for long.
struct ArchiveReads: Sendable {
    enum Reader: Sendable {
        /// By its ticket.
        case watch(UInt64)
        case history(HistoryWalk)
        /// Looks for the last event of a job that the board has forgotten, among those before a position.
        case search(HistoryWalk, before: UInt64)
        case finished(FinishedRead)
        case scan(ArchiveScan)
        /// The next blocks for a backup.
        case backup(ClientReference, ArchivePart, Range<UInt64>)
        /// A peer's question, with its number.
        case peer(NodeID, UInt64, ArchiveQuestion)
        /// Stands in for the read with this number, while the peers are asked because this node's disk is late.
        case overdue(UInt64)

        var isPeer: Bool {
            if case .peer = self { true } else { false }
        }

        var isHistory: Bool {
            if case .watch = self { false } else { true }
        }
    }

    private struct Read: Sendable {
        /// Nil once a peer has answered.
        var reader: Reader?
        let question: ArchiveQuestion
        let startedAt: UInt64
        var isAskedOfPeers = false
    }

    private var waiting: Deque<Reader> = []
    /// What the disk has yet to answer, by the number of the read.
    private var running: OrderedDictionary<UInt64, Read> = [:]
    /// What only the peers were asked. Only looked up.
    private var diverted: [UInt64: Reader] = [:]
    private var lastNumber: UInt64 = 0
    /// The number of histories that wait or are being read.
    private(set) var historyCount = 0
    /// The peers could not take a diverted reader, so no other is diverted until `takeUnasked` begins the next attempt.
    private var hasDiversionFailed = false

    var runningCount: Int { running.count }

    /// Whether `nextReader` would return one.
    func hasReader(limit: Int) -> Bool { !waiting.isEmpty && running.count < limit }

    mutating func add(_ reader: Reader) {
        waiting.append(reader)
        if reader.isHistory { historyCount += 1 }
    }

    /// Removes watches that have ended, once they are most of the queue.
    mutating func forgetEnded(_ watches: Watches) {
        guard waiting.count > 2 * watches.count + historyCount + 32 else { return }
        waiting.removeAll { reader in
            guard case .watch(let ticket) = reader else { return false }
            return watches.awaitingJournal(ticket) == nil
        }
    }

    /// Removes the reader whose turn it is. The caller either starts its read with `begin` or drops it.
    mutating func nextReader(limit: Int) -> Reader? {
        guard running.count < limit, let reader = waiting.popFirst() else { return nil }
        if reader.isHistory { historyCount -= 1 }
        return reader
    }

    /// Returns the number for the read.
    mutating func begin(_ reader: Reader, _ question: ArchiveQuestion, now: UInt64) -> UInt64 {
        lastNumber += 1
        running[lastNumber] = Read(reader: reader, question: question, startedAt: now)
        if reader.isHistory { historyCount += 1 }
        return lastNumber
    }

    /// The disk has answered. Nil if a peer was quicker.
    mutating func end(_ number: UInt64) -> (reader: Reader, question: ArchiveQuestion)? {
        guard let read = running.removeValue(forKey: number), let reader = read.reader else { return nil }
        if reader.isHistory { historyCount -= 1 }
        return (reader, read.question)
    }

    // MARK: A disk that is late

    func hasRead(startedBefore time: UInt64) -> Bool { running.values.first.map { $0.startedAt < time } ?? false }

    /// The running reads for which the peers are to be asked now.
    mutating func takeUnasked() -> [(number: UInt64, question: ArchiveQuestion)] {
        hasDiversionFailed = false
        let unasked = running.filter { !$1.isAskedOfPeers && $1.reader?.isPeer == false }
        for number in unasked.keys { running[number]?.isAskedOfPeers = true }
        return unasked.map { ($0, $1.question) }
    }

    /// Removes the next reader that peers could serve, unless `limit` are diverted already.
    mutating func nextToDivert(limit: Int) -> Reader? {
        guard !hasDiversionFailed, diverted.count < limit, let offset = waiting.firstIndex(where: { !$0.isPeer }) else {
            return nil
        }
        if waiting[offset].isHistory { historyCount -= 1 }
        return waiting.remove(at: offset)
    }

    /// Returns the number for a read that only the peers are asked for.
    mutating func divert(_ reader: Reader) -> UInt64 {
        lastNumber += 1
        diverted[lastNumber] = reader
        if reader.isHistory { historyCount += 1 }
        return lastNumber
    }

    /// A peer has answered. Nil if the disk was quicker.
    mutating func endOverdue(_ number: UInt64) -> Reader? {
        guard let reader = diverted.removeValue(forKey: number) ?? running[number]?.reader.take() else { return nil }
        if reader.isHistory { historyCount -= 1 }
        return reader
    }

    /// No peer has answered in time. The disk may only be slow, so the reader goes on waiting.
    mutating func peersFailed(_ number: UInt64) {
        running[number]?.isAskedOfPeers = false
        guard let reader = diverted.removeValue(forKey: number) else { return }
        waiting.append(reader)
        hasDiversionFailed = true
    }
}
