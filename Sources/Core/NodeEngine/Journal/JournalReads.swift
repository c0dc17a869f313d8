import BoardRules
import Consensus
import DequeModule

/// Requests for events that only the node's journal has. A few reads run at a time, and the others wait in order. A watch joins
/// the end of the queue after each read, so that none delays the others for long.
struct JournalReads: Sendable {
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
        case peer(NodeID, UInt64, JournalQuestion)

        var isHistory: Bool {
            if case .watch = self { false } else { true }
        }
    }

    private var waiting: Deque<Reader> = []
    /// By the number of the read. Only looked up, never walked.
    private var running: [UInt64: (reader: Reader, question: JournalQuestion)] = [:]
    private var lastNumber: UInt64 = 0
    /// The number of histories that wait or are being read.
    private(set) var historyCount = 0
    /// The position of the journal's oldest event behind the last gap; nil if there is none. Histories reach further back.
    var oldest: UInt64?
    var finished = FinishedReach()

    var runningCount: Int { running.count }

    func has(_ position: UInt64) -> Bool { oldest.map { $0 <= position } ?? false }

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
    mutating func begin(_ reader: Reader, _ question: JournalQuestion) -> UInt64 {
        lastNumber += 1
        running[lastNumber] = (reader, question)
        if reader.isHistory { historyCount += 1 }
        return lastNumber
    }

    mutating func end(_ number: UInt64) -> (reader: Reader, question: JournalQuestion)? {
        guard let read = running.removeValue(forKey: number) else { return nil }
        if read.reader.isHistory { historyCount -= 1 }
        return read
    }
}
