package import BoardRules
package import EventLog
import NodeEngine
import Primitives

/// Keeps a node's files in line with the cluster's archive. See `Docs/Design/Archive.md`.
extension JournalService {
    /// The blocks of each part that one round reads to find damage. A gigabyte takes some hours.
    private static let scrubbedBlocks = 4

    package func files(of part: ArchivePart) -> EventJournal? { part == .events ? journal : finished?.files }

    package func held(_ part: ArchivePart) -> RangeSet<UInt64> { part == .events ? journal.held : finished?.held ?? RangeSet() }

    /// In bytes; 0 if the node doesn't store the part.
    package func limit(of part: ArchivePart) -> UInt64 { files(of: part)?.limit ?? 0 }

    /// The disk has no room to spare for this part.
    package func isShort(_ part: ArchivePart) -> Bool { files(of: part)?.isShort ?? false }

    /// Does at most one long piece of work for each part, since reads wait meanwhile.
    func tend(_ orders: ArchiveOrders) -> JournalReport {
        if orders.allowsFastChecksums { useFastChecksums() }
        var (holdings, progress) = (PerPart { ArchiveReport.Holding(end: orders.ends[$0]) }, ArchiveProgress())
        // Finished jobs give way before events do.
        for part in ArchivePart.allCases.reversed() {
            guard let files = files(of: part) else { continue }
            files.inheritLimit(orders.inheritedBytes[part], mayGoBack: orders.mayGoBack)
            files.retryDamaged()
            do throws(EventLogError) {
                if try tend(files, of: part, orders) { progress.hasMore = true }
            } catch {
                if error.code != .transient, error.code != .noSpace { files.failed(error) }
            }
            (holdings[part].held, holdings[part].synced) = (held(part), files.synced)
            (holdings[part].retired, holdings[part].isShort) = (files.retired, files.isShort)
            (holdings[part].maxBytes, holdings[part].maxAge) = (files.options.maxBytes, files.options.maxAge)
            holdings[part].expiry = files.expiry(at: orders.time, lastEvent: orders.lastEvent) ?? .max
            progress.lostInSync[part] = files.lostInSync
            if files.needsRoom { progress.needsRoom = true }
        }
        progress.stuck = stuckBytes
        progress.erasure = finished?.erasureProgress ?? .complete
        progress.erasure.marked = min(progress.erasure.marked, orders.ends.finished)
        progress.erasure.events = erasure.progress(of: journal)
        progress.oldestTime = finished?.files.firstTime.map { JobTimestamp(milliseconds: Int64($0)) }
        return .tended(holdings, progress)
    }

    /// Returns true if more work should follow at once.
    private func tend(_ files: EventJournal, of part: ArchivePart, _ orders: ArchiveOrders) throws(EventLogError) -> Bool {
        if part == .finished, orders.erasure?.startsOver == true { try finished?.erasure.sweepAgain(from: 0) }
        try files.trim(before: orders.firsts[part], at: orders.time, lastEvent: orders.lastEvent)
        try files.makeRoom(orders.expendable[part])
        if !orders.isFetching { try files.endFilling() }
        let hasRewritten = try files.disk.using(.freeing) { () throws(EventLogError) in try rewrite(files, of: part, orders) }
        if hasRewritten { return true }
        if try files.makeMissingIndex() { return true }
        try files.scrub(blocks: Self.scrubbedBlocks)
        return false
    }

    /// Replaces at most one file. Returns true if more should follow.
    private func rewrite(_ files: EventJournal, of part: ArchivePart, _ orders: ArchiveOrders) throws(EventLogError) -> Bool {
        if try files.rewriteUnsynced() { return true }
        // Erasing waits for a file that is being filled, or it would count as done without that file.
        guard !files.isFilling else { return false }
        return try part == .events ? eraseEvents(orders) : finished?.erase(beginningWith: orders.erasure) == true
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
            if part == .finished { try finished?.erasure.reopenForCopies(from: hole.lowerBound) }
            if part == .events { try erasure.reopen(from: hole.lowerBound) }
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
