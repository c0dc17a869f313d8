import DequeModule

/// The replica's view of the log: a summary of every entry in it, and the bytes of the recent ones.
///
/// Entries up to and including `base` are compacted: a snapshot contains them, and only the summary of the last one is kept.
package struct ReplicaLog: Sendable {
    /// The last compacted entry, just before the first one kept.
    package private(set) var base: EntrySummary
    /// Entry i is at offset i - base.index - 1.
    private var kept: EntrySummaries
    /// The entries from `cacheStart` on, with bytes.
    private var cache: Deque<Entry>
    private var cachedBytes: Int

    /// `summaries`: of the entries after `base`; `tail`: the last entries of the log with their bytes.
    package init(base: EntrySummary = .beforeFirst, summaries: [EntrySummary] = [], tail: [Entry] = []) {
        self.base = base
        kept = EntrySummaries(summaries)
        self.cache = Deque(tail)
        cachedBytes = tail.reduce(0) { $0 + $1.block.count }
        if let last = tail.last {
            invariant(last.index == lastIndex && last.digest == lastDigest, "the tail must end where the log does")
        }
    }

    /// The summaries of the entries kept, in order. O(n).
    package var summaries: [EntrySummary] { (0..<kept.count).map { kept[$0] } }

    package var lastIndex: LogIndex { base.index + LogIndex(kept.count) }
    package var last: EntrySummary { kept.last ?? base }
    package var lastTerm: Term { last.term }
    package var lastDigest: Digest { last.digest }
    package var lastTime: UInt64 { last.time }
    /// The number that the next command will have.
    package var nextCommand: UInt64 { last.nextCommand }
    /// The first index whose bytes are in memory; one past the end when none are.
    package var cacheStart: LogIndex { lastIndex + 1 - LogIndex(cache.count) }

    /// The summary of a kept entry, or of `base`.
    package func summary(at index: LogIndex) -> EntrySummary? {
        guard index >= base.index, index <= lastIndex else { return nil }
        return index == base.index ? base : kept[offset(of: index)]
    }

    private func offset(of index: LogIndex) -> Int { Int(index - base.index) - 1 }

    /// The term of an entry; 0 before the very first; nil past the end and before the base.
    package func term(at index: LogIndex) -> Term? { summary(at: index)?.term }

    package func digest(at index: LogIndex) -> Digest? { summary(at: index)?.digest }

    /// An entry whose bytes are in memory.
    package func entry(at index: LogIndex) -> Entry? {
        guard index >= cacheStart, index <= lastIndex else { return nil }
        return cache[Int(index - cacheStart)]
    }

    /// The first kept index with the same term as the entry at `index`.
    func firstIndex(ofTermAt index: LogIndex) -> LogIndex {
        guard let term = term(at: index), index > base.index else { return index }
        // Terms never decrease along the log, so a binary search works.
        var low = base.index + 1
        var high = index
        while low < high {
            let middle = low + (high - low) / 2
            if kept[offset(of: middle)].term < term { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The last kept index whose term is at most `term`; the base's when there is none.
    func lastIndex(ofTermAtMost term: Term) -> LogIndex {
        var low = base.index
        var high = lastIndex
        while low < high {
            let middle = low + (high - low + 1) / 2
            if kept[offset(of: middle)].term <= term { low = middle } else { high = middle - 1 }
        }
        return low
    }

    /// Entries from `index` on, as many as fit into `maxBytes` but at least one; nil if the bytes of the first one are not in
    /// memory.
    func entries(from index: LogIndex, maxBytes: Int) -> [Entry]? {
        guard index >= cacheStart, index <= lastIndex else { return nil }
        var chosen: [Entry] = []
        var bytes = 0
        for offset in Int(index - cacheStart)..<cache.count {
            bytes += cache[offset].block.count
            if !chosen.isEmpty && bytes > maxBytes { break }
            chosen.append(cache[offset])
        }
        return chosen
    }

    mutating func append(_ entry: Entry) {
        invariant(entry.index == lastIndex + 1, "entry \(entry.index) can't follow \(lastIndex)")
        invariant(entry.parent == lastDigest, "entry \(entry.index) does not continue this history")
        invariant(entry.term >= lastTerm, "term \(entry.term) after \(lastTerm)")
        kept.append(entry.summary)
        cache.append(entry)
        cachedBytes += entry.block.count
    }

    mutating func truncate(from index: LogIndex) {
        let gone = Int(lastIndex - index) + 1
        invariant(index > base.index && gone > 0, "nothing to cut off at \(index)")
        for entry in cache.suffix(gone) { cachedBytes -= entry.block.count }
        cache.removeLast(min(gone, cache.count))
        kept.removeLast(gone)
    }

    /// Removes the entries up to `index`, which a snapshot contains.
    mutating func compact(through index: LogIndex) {
        invariant(index <= lastIndex, "compaction through \(index) past the end \(lastIndex)")
        guard index > base.index else { return }
        while let first = cache.first, first.index <= index {
            cachedBytes -= first.block.count
            cache.removeFirst()
        }
        let newBase = kept[offset(of: index)]
        kept.removeFirst(Int(index - base.index))
        base = newBase
    }

    /// Empties the log and lets it continue after an entry whose state was fetched as a snapshot.
    mutating func reset(to newBase: EntrySummary) {
        kept = EntrySummaries()
        cache.removeAll()
        cachedBytes = 0
        base = newBase
    }

    /// Drops the bytes of the oldest entries, at most up to `index`, while more than `bytes` are in memory.
    mutating func evict(through index: LogIndex, keeping bytes: Int) {
        while cachedBytes > bytes, let first = cache.first, first.index <= index {
            cachedBytes -= first.block.count
            cache.removeFirst()
        }
    }
}
