package import BoardRules
import EventLog
import NodeEngine

/// Keeps a node's files in line with the cluster's archive. See `Docs/Design/Archive.md`.
extension JournalService {
    /// The blocks of each part that one round reads to find damage. A gigabyte takes some hours.
    private static let scrubbedBlocks = 4

    private func files(of part: ArchivePart) -> EventJournal? { part == .events ? journal : finished?.files }

    package func held(_ part: ArchivePart) -> RangeSet<UInt64> { part == .events ? journal.held : finished?.held ?? RangeSet() }

    /// Does at most one long piece of work for each part, since reads wait meanwhile.
    func tend(_ orders: ArchiveOrders) -> JournalReport {
        var (report, hasMore) = (orders.report, false)
        for part in ArchivePart.allCases {
            guard let files = files(of: part) else { continue }
            files.retryDamaged()
            do throws(EventLogError) {
                if !orders.isFetching { try files.endFilling() }
                try files.trim(before: orders.firsts[part] ?? 0, at: orders.time, lastEvent: orders.lastEvent)
                // Erasing waits for a file that is being filled, or it would count as done without that file.
                var hasWorked =
                    part == .finished && !files.isFilling ? try finished?.erase(mayBegin: orders.erases) == true : false
                if !hasWorked { hasWorked = try files.makeMissingIndex() }
                if !hasWorked { try files.scrub(blocks: Self.scrubbedBlocks) }
                hasMore = hasMore || hasWorked
            } catch {
                if error.code != .transient { files.failed(error) }
            }
            var holding = report[part]
            holding.held = held(part)
            if part == .events, let page = waiting.first { holding.end = min(holding.end, page[0].position) }
            (holding.retired, holding.isShort) = (files.retired, files.isShort)
            (holding.maxBytes, holding.maxAge) = (files.options.maxBytes, files.options.maxAge)
            holding.expiry = files.expiry(lastEvent: orders.lastEvent) ?? .max
            report[part] = holding
        }
        return .tended(report, hasMore: hasMore)
    }

    func copy(_ positions: Range<UInt64>, of part: ArchivePart) throws(EventLogError) -> JournalAnswer {
        if part == .finished, finished?.positions.contains(positions.lowerBound) == true { finished?.flush(isThorough: true) }
        let bytes = try files(of: part)?.copy(positions) { block, wanted in
            guard part == .events else { return block.keeping(wanted) }
            return block.events.map { JournalBlock(EventPage($0.filter { wanted.contains($0.position) })) }
        }
        return bytes.flatMap { $0.isEmpty ? nil : .blocks($0) } ?? .missing
    }

    /// Returns the position after the blocks; nil if they can't be stored.
    func fill(_ hole: Range<UInt64>, of part: ArchivePart, with blocks: [UInt8]) -> UInt64? {
        do throws(EventLogError) {
            // The blocks may have marks, or jobs that the peer has yet to erase.
            if part == .finished { try finished?.erasure.reopen(from: hole.lowerBound, hasMarks: true) }
            return try files(of: part)?.fill(hole, with: blocks)
        } catch {
            if error.code != .transient, error.code != .noSpace { files(of: part)?.failed(error) }
            return nil
        }
    }
}
