import BoardState
import EventLog
import NodeEngine
import Primitives

/// Finds finished jobs. A file's index has an entry for each record's id, and in each block one for each run of parts and one for
/// its marks.
extension StoredJobs {
    static let markHash: UInt32 = 0
    /// The work of one step of a scan, and what reading a block counts for.
    private static let scannedRecords = 8192
    private static let recordsPerBlock = 16

    static func entries(for jobs: [FinishedJob]) -> [ArchiveIndex.Entry] {
        var entries: [ArchiveIndex.Entry] = []
        var shared: Set<UInt32> = []
        entries.reserveCapacity(jobs.count)
        jobs.lendEach { record in
            entries.append((record.job.id.indexHash, record.consumed))
            if let run = record.job.extras?.values.part?.runHash, shared.insert(run).inserted {
                entries.append((run, record.consumed))
            }
            if record.fate != .complete, shared.insert(markHash).inserted { entries.append((markHash, record.consumed)) }
        }
        return entries
    }

    /// Throws only `transient`.
    func answer(_ search: FinishedSearch, in range: SearchRange) throws(EventLogError) -> ArchiveAnswer {
        var finder = Finder(search, in: range.positions)
        let first = range.positions.lowerBound
        var before = range.positions.upperBound
        guard range.skipsHoles || before <= positions.upperBound else { return .missing }
        var isDone = false
        if before > positions.lowerBound {
            isDone = finder.take(pending)
            before = max(first, positions.lowerBound)
        }
        if !isDone {
            before = try files.search(finder.hashes, in: first..<before, skipsHoles: range.skipsHoles) { block in
                block.finishedJobs.map { finder.take($0) }
            }
        }
        return before == range.positions.upperBound ? .missing : .finished(finder.found, before: before, reach)
    }

    /// Does a bounded amount of work. Throws only `transient`.
    func answer(_ scan: FinishedScan, in range: Range<UInt64>) throws(EventLogError) -> ArchiveAnswer {
        let matcher = FilterMatcher(scan.filter, now: scan.time)
        var found = [FinishedJob]()
        var rest = range
        var work = 0
        while !rest.isEmpty, work < Self.scannedRecords, let (records, covered) = try records(at: scan.start(in: rest)) {
            work += Self.recordsPerBlock
            for var record in scan.isNewestFirst ? records.reversed() : records where rest.contains(record.consumed) {
                work += matcher.records(toSearch: record.job.lastFailure) + record.job.answerBytes / 1024
                guard record.fate == .complete, scan.isOfAllBoards || record.job.board == scan.board, matcher.takes(record.job),
                    scan.shortID ?? record.job.id.shortForm == record.job.id.shortForm
                else { continue }
                let steps = record.job.workflow?.values.steps
                record.job = record.job.withoutBody
                // A preview reads the whole record only if that may name children.
                if let steps, !steps.arePlain { record.job.changeWorkflow { $0.omitted = steps.count } }
                found.append(record)
                if found.count >= scan.limit { return .scanned(found, next: record.consumed + (scan.isNewestFirst ? 0 : 1)) }
            }
            rest = scan.rest(of: rest, at: scan.isNewestFirst ? covered.lowerBound : covered.upperBound)
        }
        return rest == range ? .missing : .scanned(found, next: scan.isNewestFirst ? rest.upperBound : rest.lowerBound)
    }

    /// Those of the block that covers a position, and its positions; nil in a hole.
    private func records(at position: UInt64) throws(EventLogError) -> ([FinishedJob], Range<UInt64>)? {
        if positions.contains(position) { return (pending, positions) }
        guard let block = try files.block(at: position) else { return nil }
        if let records = block.finishedJobs { return (records, block.first..<block.end) }
        files.lose(position, because: "they can't be decoded")
        return nil
    }
}

/// Collects the newest record for each key of a search.
private struct Finder {
    private let search: FinishedSearch
    private let positions: Range<UInt64>
    /// The offsets of the keys, by the hashes under which the index lists their records.
    private var keys: [UInt32: [Int]] = [:]
    private var hasParts = false
    private(set) var found: [FinishedJob?]

    init(_ search: FinishedSearch, in positions: Range<UInt64>) {
        self.search = search
        self.positions = positions
        found = search.keys.map { _ in nil }
        for (offset, key) in search.keys.enumerated() {
            switch key {
            case .job(let job): keys[job.id.indexHash, default: []].append(offset)
            case .part(let part):
                keys[part.runHash, default: []].append(offset)
                hasParts = true
            }
        }
    }

    var hashes: [UInt32] { keys.keys.sorted() }

    /// Takes records that are older than the earlier ones. Returns true if nothing is left to find.
    mutating func take(_ records: [FinishedJob]) -> Bool {
        for record in records.reversed() where positions.contains(record.consumed) {
            guard let hash = hasParts ? record.job.extras?.values.part?.runHash : record.job.id.indexHash else { continue }
            for offset in keys[hash] ?? [] where offset < found.count && found[offset] == nil {
                guard search.keys[offset].matches(record), record.job.board == search.board ?? record.job.board else { continue }
                found[offset] = search.isOutline ? record.outline : record
            }
        }
        FinishedSearch.limit(&found)
        return found.allSatisfy { $0 != nil }
    }
}

extension BatchPart {
    fileprivate var runHash: UInt32 { JobID(high: series, low: number / FinishedQuery.partsPerRun).indexHash }
}
