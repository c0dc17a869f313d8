import BoardState
import Consensus
import DequeModule

/// The work for a node's files, in order. The disk gets a limited amount of pages at a time, and the rest waits here, where the
/// core can drop what is safe elsewhere.
struct ArchiveQueue: Sendable {
    let limit: Int
    /// Beyond this many bytes, pages are dropped although no majority has them.
    private let ceiling: PerPart<Int>
    private var waiting: Deque<ArchiveWork> = []
    private var waitingBytes = PerPart(all: 0)
    /// The length of the details that waiting pages only refer to. Such a page holds up those behind it until they are read.
    private(set) var unreadBytes = 0
    /// The bytes that the disk's thread is writing.
    private var writingBytes = PerPart(all: 0)
    /// The bytes that the disk has failed to write or to sync.
    var stuckBytes = PerPart(all: 0)
    /// The position after the last page.
    private(set) var ends = PerPart<UInt64>(all: 0)
    /// The positions that were dropped at the ceiling or lost in a sync, so that only the log can rebuild them.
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

    /// Whether enough bytes are stuck that the peers should sync. This node can then drop them before writes are refused.
    var hasMuchStuck: Bool { 8 * max(stuckBytes.events, stuckBytes.finished) > limit }

    mutating func add(_ work: ArchiveWork, into effects: inout [EngineEffect]) {
        guard let page = work.unfilledPage else { return append(work, into: &effects) }
        for part in page.split(atUnread: max(1, limit / 32)) { append(.store(part), into: &effects) }
    }

    private mutating func append(_ work: ArchiveWork, into effects: inout [EngineEffect]) {
        if let (part, positions, bytes) = work.page {
            ends[part] = max(ends[part], positions.upperBound)
            guard self.bytes(of: part) <= ceiling[part] || positions.isEmpty else {
                leaveToLog(RangeSet(positions), of: part, into: &effects)
                drops += 1
                return
            }
            unreadBytes += work.unfilledPage?.unreadBytes ?? 0
            if unreadBytes == 0, waiting.isEmpty, fits(bytes, of: part) {
                writingBytes[part] += bytes
                return effects.append(.archive(work))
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
        var dropped = RangeSet<UInt64>()
        var freed = 0
        var unread = 0
        var count = 0 as UInt64
        waiting.removeAll { work in
            guard let page = work.page, page.part == part, !page.positions.isEmpty, RangeSet(page.positions).isSubset(of: safe)
            else { return false }
            dropped.insert(contentsOf: page.positions)
            freed = freed + page.bytes
            count = count + 1
            unread += work.unfilledPage?.unreadBytes ?? 0
            return true
        }
        guard count > 0 else { return }
        waitingBytes[part] -= freed
        unreadBytes -= unread
        drops += count
        effects.append(.notice(.archive(part, .skipped(dropped))))
        dispatch(into: &effects)
    }

    // MARK: Large details

    /// The position before the first page that lacks details.
    var firstUnfilled: UInt64? {
        unreadBytes == 0 ? nil : waiting.lazy.compactMap(\.unfilledPage).first.map { $0.positions.lowerBound - 1 }
    }

    /// The details to read for the next pages. They are few enough that reading alone causes no backlog.
    var nextReferences: [DetailsReference] {
        guard waiting.first?.unfilledPage != nil, 4 * writingBytes.finished <= limit else { return [] }
        var references = [DetailsReference]()
        var bytes = 0
        for page in waiting.lazy.compactMap(\.unfilledPage) {
            references += page.references
            bytes += page.unreadBytes
            if 8 * bytes >= limit { break }
        }
        return references
    }

    /// Takes the details that `nextReferences` has named. A page that lacks some is left to be copied from a peer, if one has it.
    mutating func fill(
        with found: [UInt64: [UInt8]], lost: Set<UInt64>, readableAtPeers: RangeSet<UInt64>, into effects: inout [EngineEffect]
    ) {
        var offset = 0
        while offset < waiting.count {
            defer { offset += 1 }
            guard let page = waiting[offset].unfilledPage else { continue }
            let keys = page.references.map(\.key)
            guard keys.allSatisfy({ found[$0] != nil || lost.contains($0) }) else { break }
            let isDropped = keys.contains(where: lost.contains) && RangeSet(page.positions).isSubset(of: readableAtPeers)
            let end = page.positions.upperBound
            let new = isDropped ? FinishedPage(positions: end..<end, jobs: [], time: page.time) : page.filled(with: found)
            waiting[offset] = .store(new)
            waitingBytes.finished += new.byteCount - page.byteCount
            unreadBytes -= page.unreadBytes
            if isDropped { drops += 1 }
        }
        dispatch(into: &effects)
    }

    private func fits(_ bytes: Int, of part: ArchivePart) -> Bool {
        writingBytes[part] == 0 || writingBytes[part] + bytes <= limit
    }

    private mutating func dispatch(into effects: inout [EngineEffect]) {
        while let work = waiting.first {
            if let (part, _, bytes) = work.page {
                guard fits(bytes, of: part), work.unfilledPage == nil else { return }
                waitingBytes[part] -= bytes
                writingBytes[part] += bytes
            }
            effects.append(.archive(waiting.removeFirst()))
        }
    }
}

extension ArchiveWork {
    fileprivate var unfilledPage: FinishedPage? {
        if case .store(let page) = self, page.unreadBytes > 0 { page } else { nil }
    }

    fileprivate var page: (part: ArchivePart, positions: Range<UInt64>, bytes: Int)? {
        switch self {
        case .write(let page): (.events, page.position(at: 0)..<page.position(at: 0) + UInt64(page.count), page.byteCount)
        case .store(let page): (.finished, page.positions, page.byteCount)
        case .read, .tend, .fill, .beginArchive, .sync: nil
        }
    }
}
