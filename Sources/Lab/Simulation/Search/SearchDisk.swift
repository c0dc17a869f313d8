import Consensus

/// The simulated disk of one node in an exhaustive search.
struct SearchDisk: Sendable {
    private(set) var hardState = HardState(term: 0, vote: nil)
    private(set) var entries: [Entry] = []
    /// Entries up to here are known to be committed.
    private(set) var commit: LogIndex = 0
    /// Entries that were durable until the disk lost them. Acknowledgements of them may still be in flight.
    private var forgotten: [Entry] = []
    /// Writes that are ordered but not durable, oldest first.
    private(set) var pending: [LogWrite] = []
    /// How many of `pending` the disk has reported as durable. Always 0 unless `SearchBounds.diskLies`.
    private(set) var claimed = 0

    mutating func order(_ write: LogWrite) {
        pending.append(write)
    }

    /// How many writes the node still waits for.
    var waitedFor: Int { pending.count - claimed }

    /// Reports the oldest `count` writes that the node waits for as durable, and returns the number of the last one.
    mutating func complete(_ count: Int, lying: Bool) -> UInt64 {
        let number = pending[claimed + count - 1].number
        if lying {
            claimed += count
        } else {
            for write in pending.prefix(count) { apply(write) }
            pending.removeFirst(count)
        }
        return number
    }

    /// Keeps the oldest `surviving` of the pending writes and drops the others.
    mutating func crash(surviving: Int) {
        for write in pending.prefix(surviving) { apply(write) }
        pending = []
        claimed = 0
    }

    /// Loses all but the oldest `kept` durable entries, and the vote.
    mutating func forget(keeping kept: Int) {
        crash(surviving: 0)
        forgotten = entries
        entries.removeLast(entries.count - kept)
        hardState = HardState(term: entries.last?.term ?? 0, vote: nil)
        commit = min(commit, LogIndex(kept))
    }

    /// Replaces the log after a repair.
    mutating func restore(_ state: HardState, _ whole: [Entry]) {
        hardState = state
        entries = whole
    }

    private mutating func apply(_ write: LogWrite) {
        if let new = write.hardState { hardState = new }
        if let first = write.truncateFrom { entries.removeLast(entries.count - Int(first - 1)) }
        entries += write.entries
        commit = max(commit, write.commit)
    }

    func holds(_ digest: Digest?, at index: LogIndex) -> Bool {
        index == 0 || (index <= LogIndex(entries.count) && entries[Int(index - 1)].digest == digest)
    }

    /// Also true for an entry that the disk has lost since.
    func hasHeld(_ digest: Digest, at index: LogIndex) -> Bool {
        holds(digest, at: index) || (index <= LogIndex(forgotten.count) && forgotten[Int(index - 1)].digest == digest)
    }

    /// Reads through the page cache, so pending writes are included.
    func readable(from index: LogIndex) -> [Entry] {
        var copy = self
        copy.crash(surviving: pending.count)
        return Array(copy.entries.dropFirst(Int(index - 1)))
    }

    func encode(_ names: CanonicalNames, into hash: inout CanonicalHash) {
        encode(hardState, names, into: &hash)
        hash.add(UInt64(entries.count))
        hash.add(entries.last?.digest.low)
        hash.add(UInt64(forgotten.count))
        hash.add(forgotten.last?.digest.low)
        hash.add(commit)
        hash.add(UInt64(claimed))
        hash.add(UInt64(pending.count))
        for write in pending {
            if let state = write.hardState { encode(state, names, into: &hash) } else { hash.add(nil) }
            hash.add(write.truncateFrom)
            hash.add(UInt64(write.entries.count))
            hash.add(write.entries.last?.digest.low)
            hash.add(write.commit)
        }
    }

    private func encode(_ state: HardState, _ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(state.term + 1)
        hash.add(state.abstainsThrough)
        hash.add(state.vote.map { names.nodeLabels[Int($0.rawValue - 1)] })
    }
}
