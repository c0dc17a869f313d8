import BoardState
import Consensus
import DequeModule

/// The work for a node's files, in order. The disk gets a limited amount of pages at a time, and the rest waits here, where the
/// core can drop what is safe elsewhere.
struct ArchiveQueue: Sendable {
    let limit: Int
    /// Beyond this, pages are dropped although no majority has them.
    private let ceiling: PerPart<Int>
    private var waiting: Deque<JournalWork> = []
    private var waitingBytes = PerPart(all: 0)
    /// With the disk's thread.
    private var writingBytes = PerPart(all: 0)
    /// What the disk has failed to write or to sync.
    var stuckBytes = PerPart(all: 0)
    /// The position after the last page.
    private(set) var ends = PerPart<UInt64>(all: 0)
    /// What was dropped at the ceiling or lost in a sync, so that only the log can rebuild it.
    var overflow = PerPart(all: RangeSet<UInt64>())
    /// The number of pages that were dropped.
    private(set) var drops: UInt64 = 0

    init(_ settings: EngineSettings) {
        limit = settings.archiveQueueBytes
        // All jobs in memory may end before a backlog holds back writes. Their details only move from the boards to this queue.
        let memory = settings.replica.memoryBytes > 0 ? Int(clamping: settings.replica.memoryBytes) : Int.max
        ceiling = PerPart(events: settings.archiveOverflowBytes, finished: settings.archiveOverflowBytes + min(memory, 1 << 60))
    }

    func bytes(of part: ArchivePart) -> Int { waitingBytes[part] + writingBytes[part] + stuckBytes[part] }

    var backlogs: PerPart<Bool> { PerPart(isBacklogged) }

    func isBacklogged(_ part: ArchivePart) -> Bool { 2 * bytes(of: part) > limit }

    /// Enough is stuck that the peers should sync, so that it can be dropped before it holds back writes.
    var hasMuchStuck: Bool { 8 * max(stuckBytes.events, stuckBytes.finished) > limit }

    mutating func add(_ work: JournalWork, into effects: inout [EngineEffect]) {
        if let (part, positions, bytes) = work.page {
            ends[part] = max(ends[part], positions.upperBound)
            guard self.bytes(of: part) <= ceiling[part] || positions.isEmpty else {
                leaveToLog(RangeSet(positions), of: part, into: &effects)
                return drops += 1
            }
            if waiting.isEmpty, fits(bytes, of: part) {
                writingBytes[part] += bytes
                return effects.append(.journal(work))
            }
            waitingBytes[part] += bytes
        }
        waiting.append(work)
        dispatch(into: &effects)
    }

    mutating func leaveToLog(_ positions: RangeSet<UInt64>, of part: ArchivePart, into effects: inout [EngineEffect]) {
        let runs = overflow[part].ranges.count
        overflow[part].formUnion(positions)
        if overflow[part].ranges.count > runs { effects.append(.notice(.archive(part, .overflow))) }
    }

    /// The disk has taken pages of this size.
    mutating func stored(_ bytes: PerPart<Int>, into effects: inout [EngineEffect]) {
        for part in ArchivePart.allCases { writingBytes[part] -= bytes[part] }
        dispatch(into: &effects)
    }

    /// Whether so much waits that copying it from peers is the quicker way to catch up.
    func isFarBehind(with part: ArchivePart) -> Bool { waitingBytes[part] > limit }

    /// Drops the waiting pages that a majority has synced.
    mutating func drop(_ part: ArchivePart, onMajority safe: RangeSet<UInt64>, into effects: inout [EngineEffect]) {
        var (dropped, freed, count) = (RangeSet<UInt64>(), 0, 0 as UInt64)
        waiting.removeAll { work in
            guard let page = work.page, page.part == part, !page.positions.isEmpty, RangeSet(page.positions).isSubset(of: safe)
            else { return false }
            dropped.insert(contentsOf: page.positions)
            (freed, count) = (freed + page.bytes, count + 1)
            return true
        }
        guard count > 0 else { return }
        waitingBytes[part] -= freed
        drops += count
        effects.append(.notice(.archive(part, .skipped(dropped))))
        dispatch(into: &effects)
    }

    private func fits(_ bytes: Int, of part: ArchivePart) -> Bool {
        writingBytes[part] == 0 || writingBytes[part] + bytes <= limit
    }

    private mutating func dispatch(into effects: inout [EngineEffect]) {
        while let work = waiting.first {
            if let (part, _, bytes) = work.page {
                guard fits(bytes, of: part) else { return }
                waitingBytes[part] -= bytes
                writingBytes[part] += bytes
            }
            effects.append(.journal(waiting.removeFirst()))
        }
    }
}

extension JournalWork {
    fileprivate var page: (part: ArchivePart, positions: Range<UInt64>, bytes: Int)? {
        switch self {
        case .write(let page): (.events, page.position(at: 0)..<page.position(at: 0) + UInt64(page.count), page.byteCount)
        case .store(let page): (.finished, page.positions, page.byteCount)
        case .read, .tend, .fill, .beginArchive, .sync: nil
        }
    }
}
