package import BoardRules
import EventLog
import NodeEngine

/// Keeps a node's files in line with the cluster's archive. See `Docs/Design/Archive.md`.
extension JournalService {
    /// The blocks of each part that one round reads to find damage. A gigabyte takes some hours.
    private static let scrubbedBlocks = 4

    func files(of part: ArchivePart) -> EventJournal? { part == .events ? journal : finished?.files }

    package func held(_ part: ArchivePart) -> RangeSet<UInt64> { part == .events ? journal.held : finished?.held ?? RangeSet() }

    /// The node drops its oldest files of this part because the disk is nearly full.
    package func isShort(_ part: ArchivePart) -> Bool { files(of: part)?.isShort ?? false }

    /// Does at most one long piece of work for each part, since reads wait meanwhile.
    func tend(_ orders: ArchiveOrders) -> JournalReport {
        var (report, progress) = (orders.report, ArchiveProgress())
        for part in ArchivePart.allCases {
            guard let files = files(of: part) else { continue }
            files.retryDamaged()
            do throws(EventLogError) {
                if part == .finished, orders.erasure?.startsOver == true { try finished?.erasure.sweepAgain(from: 0) }
                if !orders.isFetching { try files.endFilling() }
                try files.trim(before: orders.firsts[part] ?? 0, at: orders.time, lastEvent: orders.lastEvent)
                // Erasing waits for a file that is being filled, or it would count as done without that file.
                var hasWorked =
                    part == .finished && !files.isFilling ? try finished?.erase(beginningWith: orders.erasure) == true : false
                if !hasWorked { hasWorked = try files.makeMissingIndex() }
                if !hasWorked { try files.scrub(blocks: Self.scrubbedBlocks) }
                progress.hasMore = progress.hasMore || hasWorked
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
        progress.erased = min(finished?.erased ?? .max, orders.report.position + 1)
        progress.oldestTime = finished?.files.firstTime.map { JobTimestamp(milliseconds: Int64($0)) }
        return .tended(report, progress)
    }

    func copy(_ positions: Range<UInt64>, of part: ArchivePart) throws(EventLogError) -> JournalAnswer {
        if part == .finished, finished?.positions.contains(positions.lowerBound) == true { finished?.flush(isThorough: true) }
        let bytes = try files(of: part)?.copy(positions) { $0.trimmed(to: $1, as: part) }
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

extension JournalBlock {
    /// This block with only some of its positions; nil if it can't be decoded.
    func trimmed(to wanted: Range<UInt64>, as part: ArchivePart) -> JournalBlock? {
        guard part == .events else { return keeping(wanted) }
        return events.map { JournalBlock(EventPage($0.filter { wanted.contains($0.position) })) }
    }
}
