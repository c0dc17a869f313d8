package import Consensus

/// The large blocks after the last snapshot mark, as the opening of a log has verified them. The replay that follows takes them
/// from here, instead of reading and hashing them again, and their memory then serves for the jobs.
package final class VerifiedBlocks {
    /// Smaller ones cost more to keep than to read again.
    private static let smallest = 4096

    /// In ascending order. Those before `next` are gone.
    private var entries: [Entry?] = []
    private var next = 0
    private let limit: Int
    private(set) var byteCount = 0

    /// `limit`: the most bytes that it keeps.
    package init(limit: Int) { self.limit = limit }

    /// Takes note of a whole block, in the order of writing. `entry` is called if the block is kept.
    func add(_ summary: EntrySummary, _ entry: () -> Entry?) {
        while let last = entries.last ?? nil, last.index >= summary.index || summary.kind == .snapshotMark {
            byteCount -= last.block.count
            entries.removeLast()
        }
        guard summary.byteCount >= Self.smallest, summary.byteCount <= limit - byteCount, let entry = entry() else { return }
        byteCount += entry.block.count
        entries.append(entry)
    }

    /// Like `EventLog.read`, for ascending indexes.
    package func read(from index: LogIndex, through last: LogIndex, maxBytes: Int, of log: EventLog) throws(EventLogError)
        -> [Entry]
    {
        while next < entries.count, let entry = entries[next] {
            guard entry.index <= index else {
                return try log.read(from: index, through: min(last, entry.index - 1), maxBytes: maxBytes)
            }
            entries[next] = nil
            next += 1
            // It may be of a branch that was cut off.
            if entry.index == index, entry.digest == log.state.slot(of: index)?.digest { return [entry] }
        }
        return try log.read(from: index, through: last, maxBytes: maxBytes)
    }
}
