package import BoardRules
package import EventLog
import NodeEngine
import Primitives

/// Keeps a node's files in line with the cluster's archive. See `Docs/Design/Archive.md`.
extension ArchiveService {
    /// The blocks of each part that one round reads to find damage. A gigabyte takes some hours.
    private static let scrubbedBlocks = 4

    package func files(of part: ArchivePart) -> ArchiveFiles? { part == .events ? journal : finished?.files }

    package func readable(_ part: ArchivePart) -> RangeSet<UInt64> {
        part == .events ? journal.readable : finished?.readable ?? RangeSet()
    }

    /// In bytes; 0 if the node doesn't store the part.
    package func limit(of part: ArchivePart) -> UInt64 { files(of: part)?.limit ?? 0 }

    /// The disk has no room to spare for this part.
    package func isShort(_ part: ArchivePart) -> Bool { files(of: part)?.isShort ?? false }

    /// Does at most one long piece of work for each part, since reads wait meanwhile.
    func tend(_ orders: ArchiveOrders) -> ArchiveWorkResult {
        if orders.allowsFastChecksums { useFastChecksums() }
        var inventories = PerPart { ArchiveReport.Inventory(end: orders.ends[$0]) }
        var progress = ArchiveProgress()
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
            inventories[part].readable = readable(part)
            inventories[part].synced = files.synced
            inventories[part].retired = files.retired
            inventories[part].isShort = files.isShort
            inventories[part].maxBytes = files.options.maxBytes
            inventories[part].maxAge = files.options.maxAge
            inventories[part].expiry = files.expiry(at: orders.time, lastEvent: orders.lastEvent) ?? .max
            progress.lostInSync[part] = files.lostInSync
            if files.needsRoom { progress.needsRoom = true }
        }
        progress.stuck = stuckBytes
        progress.erasure = finished?.erasureProgress ?? .complete
        progress.erasure.marked = min(progress.erasure.marked, orders.ends.finished)
        progress.erasure.events = erasure.progress(of: journal)
        progress.oldestTime = finished?.files.firstTime.map { JobTimestamp(milliseconds: Int64($0)) }
        return .tended(inventories, progress)
    }

    /// Returns true if more work should follow at once.
    private func tend(_ files: ArchiveFiles, of part: ArchivePart, _ orders: ArchiveOrders) throws(EventLogError) -> Bool {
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
    private func rewrite(_ files: ArchiveFiles, of part: ArchivePart, _ orders: ArchiveOrders) throws(EventLogError) -> Bool {
        if try files.rewriteUnsynced() { return true }
        // Erasing waits for a file that is being filled, or it would count as done without that file.
        guard !files.isFilling else { return false }
        return try part == .events ? eraseEvents(orders) : finished?.erase(beginningWith: orders.erasure) == true
    }

    func copy(_ positions: Range<UInt64>, of part: ArchivePart) throws(EventLogError) -> ArchiveAnswer {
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

extension ArchiveBlock {
    /// This block with only some of its positions; nil if it can't be decoded.
    func trimmed(to wanted: Range<UInt64>, as part: ArchivePart) -> ArchiveBlock? {
        guard part == .events else { return keeping(wanted) }
        return events.map { ArchiveBlock(EventPage($0.filter { wanted.contains($0.position) })) }
    }
}
