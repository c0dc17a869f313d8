package import Consensus

extension EventLog {
    /// Stores blocks that were fetched from peers in a patch file, durably, and serves them from then on.
    ///
    /// Returns the indexes of the accepted blocks; the others were not needed. Accepting a block may reveal that its parent is
    /// needed, so several can be passed at once, in any order. Throws `noSpace` and `transient`, after which nothing has changed,
    /// and `disk`, after which the log accepts no more writes.
    package func repair(with entries: [Entry]) throws(EventLogError) -> [LogIndex] {
        try refuseIfPoisoned()
        guard var next = missing else { return [] }
        let (taken, changed) = Self.take(entries.filter(isGenuine), into: &next)
        guard let changed else { return [] }
        try raise(for: taken)
        let locations = try writePatch(taken)
        holes.missing = next
        var patched: [Digest: BlockLocation] = [:]
        for (entry, location) in zip(taken, locations) { patched[entry.digest] = location }
        for index in changed { settle(index, next, patched) }
        holes.forgetIfClosed()
        return taken.map(\.index)
    }

    /// Verifies the block itself: peers are not trusted.
    private func isGenuine(_ entry: Entry) -> Bool {
        guard let parsed = try? BlockCodec.parse(entry.block, cluster: cluster) else { return false }
        return parsed.digest == entry.digest && parsed.index == entry.index && parsed.parent == entry.parent
    }

    /// Starts with the highest index, since each block names its parent.
    private static func take(
        _ entries: [Entry], into missing: inout MissingBlocks
    ) -> (taken: [Entry], changed: ClosedRange<LogIndex>?) {
        var taken: [Entry] = []
        var changed: ClosedRange<LogIndex>?
        for entry in entries.sorted(by: { $0.index > $1.index }) {
            guard case .accepted(let range) = missing.take(entry) else { continue }
            taken.append(entry)
            let all = changed ?? range
            changed = min(all.lowerBound, range.lowerBound)...max(all.upperBound, range.upperBound)
        }
        return (taken, changed)
    }

    /// Updates the slot at the index after a repair.
    private func settle(_ index: LogIndex, _ missing: MissingBlocks, _ patched: [Digest: BlockLocation]) {
        guard let old = state.slot(of: index), let digest = missing.digest(at: index) else { return }
        if let location = patched[digest] {
            state.set(index, LogState.Slot(digest: digest, location: location))
            return
        }
        guard old.digest != digest else { return }
        if let was = old.digest, let location = old.location { holes.unplacedBlocks[was] = location }
        let location = missing.isMissing(index) ? nil : holes.unplacedBlocks.removeValue(forKey: digest)
        state.set(index, LogState.Slot(digest: digest, location: location))
    }

    private func writePatch(_ entries: [Entry]) throws(EventLogError) -> [BlockLocation] {
        do {
            return try patches.append(entries, on: disk, cluster: cluster, node: node, maxBytes: options.segmentBytes)
        } catch {
            if error.reason != .noSpace, error.reason != .transient { poison = error.description }
            throw EventLogError(error)
        }
    }

    /// Whether the log has neither entries nor votes.
    package var isEmpty: Bool { state.last.index == 0 && state.hardState == HardState(term: 0, vote: nil) }

    /// Marks the end of the log and the hard state as lost, when other nodes know that this empty log had content. The mark is
    /// durable on return. Throws `disk`.
    package func declareLost() throws(EventLogError) {
        try refuseIfPoisoned()
        invariant(isEmpty, "a log up to entry \(state.last.index) has not lost everything")
        record.isEndLost = true
        record.isHardStateLost = true
        try poisoning { () throws(DiskError) in for _ in 0..<2 { try storeSuperblock() } }
    }

    /// Records that all nodes have said that nothing has happened at any of them, so that this empty log has lost nothing,
    /// whatever happens at other nodes from now on. The record is durable on return. Throws `disk`.
    package func noteNewCluster() throws(EventLogError) {
        try refuseIfPoisoned()
        invariant(isEmpty, "a cluster with entry \(state.last.index) is not new")
        record.isClusterNew = true
        try poisoning { () throws(DiskError) in for _ in 0..<2 { try storeSuperblock() } }
    }

    /// Sets the last entry and the hard state to values derived from the other nodes, after the local ones were lost. Durable on
    /// return. Then the log must be closed and opened again; it reports the entries that it lacks as missing.
    ///
    /// Throws `noSpace` before anything is written, and `disk`.
    package func adopt(end last: EntrySummary, hardState: HardState) throws(EventLogError) {
        try refuseIfPoisoned()
        invariant(last.index >= state.base.index, "the log begins behind entry \(state.base.index)")
        let frames = [HardState.encodedBytes, EntrySummary.encodedBytes].map { UInt64(FramePrefix.byteCount + $0) }
        try reserveSegments(for: frames)
        try raise(to: last.kind.format)
        try poisoning { () throws(DiskError) in
            try add(.hardState, payloadBytes: HardState.encodedBytes, commit: state.commit) { hardState.write(to: $0, at: 0) }
            // The frame of a truncation names the last entry, which need not be in this log.
            try add(.truncate, payloadBytes: EntrySummary.encodedBytes, commit: state.commit) { last.write(to: $0, at: 0) }
            try flush()
            state.hardState = hardState
            state.last = last
            record.isEndLost = false
            record.isHardStateLost = false
            for _ in 0..<2 { try storeSuperblock() }
        }
        poison = "its end was adopted from the other nodes, so it must be reopened"
    }

    /// Moves the log's base back to before entry 1 and marks all entries up to the old base as missing. Used when no node has a
    /// snapshot that covers them. Durable on return. Then the log must be closed and opened again; it reports those entries as
    /// missing.
    ///
    /// Returns false and changes nothing if the log's files could not have held that many entries. Throws `disk`.
    package func rebaseToFirstEntry() throws(EventLogError) -> Bool {
        try refuseIfPoisoned()
        guard state.base.index > 0, LogBounds.canHold(state.last.index, in: segments.files) else { return false }
        try poisoning { () throws(DiskError) in
            state.base = .beforeFirst
            for _ in 0..<2 { try storeSuperblock() }
        }
        poison = "it was rebased to the first entry, so it must be reopened"
        return true
    }

    /// The block with this digest, for a peer that lacks it; nil if the log does not have it at this index or can't read it.
    ///
    /// Verifies the block. If it is corrupt, it is marked as missing here too.
    package func block(index: LogIndex, digest: Digest) throws(EventLogError) -> Entry? {
        guard let slot = state.slot(of: index), slot.digest == digest, slot.location != nil || reclaim(index) else { return nil }
        do {
            return try read(from: index, through: index, maxBytes: 0).first
        } catch {
            guard error.code == .damaged || error.code == .disk else { throw error }
            markMissing(index)
            return nil
        }
    }

    /// Whether the log certainly never contained this block: it has another entry at this index, or ends before it, and lost
    /// nothing there.
    package func neverHad(index: LogIndex, digest: Digest) -> Bool {
        guard !isEndLost, index > state.base.index else { return false }
        guard let slot = state.slot(of: index) else { return true }
        guard let known = slot.digest, known != digest else { return false }
        return missing.map { index >= $0.certainFrom } ?? true
    }

    /// Whether this entry is the base or in the log; its block may be missing.
    package func holds(_ entry: EntrySummary) -> Bool {
        entry.index == state.base.index
            ? state.base.digest == entry.digest : state.slot(of: entry.index)?.digest == entry.digest
    }

    /// To be called after a read from `index` has failed: marks the unreadable blocks as missing.
    package func markUnreadableMissing(from index: LogIndex, through last: LogIndex) throws(EventLogError) {
        var next = max(index, state.base.index + 1)
        var looked = 0
        // One read covers at most this many blocks. Later ones are checked when they are read.
        while next <= min(last, state.last.index), looked < 4096 {
            if let digest = state.slot(of: next)?.digest { _ = try block(index: next, digest: digest) }
            next += 1
            looked += 1
        }
    }

    /// Marks a block that can't be read any more as missing.
    func markMissing(_ index: LogIndex) {
        guard let slot = state.slot(of: index), slot.location != nil else { return }
        var lost = missing ?? MissingBlocks.whole(base: state.base, digests: state.slots.lazy.compactMap(\.digest))
        lost.markMissing(index)
        holes.missing = lost
        if let digest = slot.digest, let location = slot.location { holes.suspects[index] = (digest, location) }
        state.set(index, LogState.Slot(digest: slot.digest, location: nil))
    }

    /// Tries again to read a block that was marked as missing: a read error may be temporary. Returns whether the block is
    /// available again.
    func reclaim(_ index: LogIndex) -> Bool {
        guard let suspect = holes.suspects[index], var next = missing, let slot = state.slot(of: index) else { return false }
        guard slot.location == nil, slot.digest == suspect.digest else {
            holes.suspects[index] = nil
            return false
        }
        let location = suspect.location
        guard let source = try? files.source(of: location),
            let bytes = try? disk.read(source.file, at: UInt64(location.offset), count: Int(location.length)),
            let entry = try? BlockCodec.parse(bytes, cluster: cluster), entry.digest == suspect.digest,
            case .accepted = next.take(entry)
        else { return false }
        holes.suspects[index] = nil
        holes.missing = next
        state.set(index, LogState.Slot(digest: entry.digest, location: location))
        holes.forgetIfClosed()
        return true
    }
}
