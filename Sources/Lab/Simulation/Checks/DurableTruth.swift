import Consensus

/// What a node's disk has promised to keep, recorded by the simulator without asking the log's code.
struct DurableTruth {
    private(set) var hardState = HardState(term: 0, vote: nil)
    /// Entries up to here are covered by a snapshot, and their digests are not recorded.
    private var base: LogIndex = 0
    /// The digests of the entries after `base`, including those that were released since.
    private var digests: [Digest] = []
    /// The last entry that must survive. Lower than `last` if a crash may have interrupted a truncation.
    private var sure: LogIndex = 0

    private var last: LogIndex { base + LogIndex(digests.count) }

    /// The disk reported these writes as durable.
    mutating func apply(_ writes: [LogWrite]) {
        for write in writes {
            if let new = write.hardState { hardState = new }
            if let first = write.truncateFrom, first <= last { digests.removeSubrange(Int(first - base - 1)...) }
            if let reset = write.reset {
                base = reset.index
                digests = []
            }
            digests += write.entries.map(\.digest)
        }
        sure = last
    }

    /// The process died during these writes: each of them may have happened or not.
    mutating func attempt(_ writes: [LogWrite]) {
        for write in writes {
            if let first = write.truncateFrom { sure = min(sure, first - 1) }
            if let reset = write.reset { sure = min(sure, reset.index) }
        }
    }

    /// The last committed entry that this disk holds; 0 if there is none.
    func newest(of committed: [Digest]) -> LogIndex {
        let end = min(last, LogIndex(committed.count))
        guard end > base else { return base }
        for index in stride(from: end, to: base, by: -1) where holds(committed[Int(index) - 1], at: index) { return index }
        return base
    }

    /// The node adopted the log end that its peers reported: entries through `index` must survive. If it had lost its vote too,
    /// it continues in a term that is new to its peers, but may be lower than a term that this node alone had reached.
    /// `ClusterChecker` detects a second vote in a term when it is sent.
    mutating func adoptedEnd(keeping index: LogIndex, isVoteLost: Bool) {
        sure = min(sure, index)
        if isVoteLost { hardState = HardState(term: 0, vote: nil) }
    }

    /// What recovery found must include everything that was promised. Entries up to `newBase` are in a snapshot, which recovery
    /// has read.
    mutating func recover(
        _ found: HardState, after newBase: LogIndex, _ entries: [EntrySummary], node: NodeID
    ) throws(Violation) {
        let recovered = entries.map(\.digest)
        let end = newBase + LogIndex(recovered.count)
        guard end >= sure else {
            throw Violation("node \(node) lost entries that its disk had acknowledged: it ends at \(end), not at \(sure)")
        }
        let first = max(base, newBase) + 1
        if first <= sure {
            for index in first...sure where recovered[Int(index - newBase) - 1] != digests[Int(index - base) - 1] {
                throw Violation("node \(node) recovered entry \(index) with other content than its disk had acknowledged")
            }
        }
        guard found.term >= hardState.term else {
            throw Violation("node \(node) fell from term \(hardState.term) to \(found.term) when it started")
        }
        if found.term == hardState.term, let vote = hardState.vote, found.vote != vote {
            throw Violation("node \(node) forgot its vote for \(vote) in term \(found.term)")
        }
        hardState = found
        if newBase > base, newBase <= last {
            digests.removeSubrange(Int(newBase - base)...)
        } else {
            base = newBase
            digests = []
        }
        digests += recovered
        sure = last
    }

    /// Whether the log on disk ends at `index` or later, whatever it holds there.
    func reaches(_ index: LogIndex) -> Bool { index <= last }

    func holds(_ digest: Digest, at index: LogIndex) -> Bool {
        index <= base || (index <= last && digests[Int(index - base) - 1] == digest)
    }
}
