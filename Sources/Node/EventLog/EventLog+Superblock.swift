package import Consensus

extension EventLog {
    /// Writes the current state to the superblock. Everything appended so far must be durable.
    ///
    /// `tail`: the end of the log as recorded earlier. It is kept while the end is corrupt and no new segment was started.
    func storeSuperblock(tail: SuperblockNotes? = nil) throws(DiskError) {
        var notes = record.notes(state, segments)
        if let tail {
            notes.tailSegment = tail.tailSegment
            notes.tailOffset = tail.tailOffset
            notes.tailBytes = tail.tailBytes
        }
        try record.store(notes, durable: segments.durable, on: disk)
    }

    /// Records in the superblock that everything appended so far is durable.
    ///
    /// The next batch records that this one is durable. Until then, corruption in the last batch looks like a torn tail. Call
    /// this when the log has been idle for a moment and before a clean stop. Throws `disk`.
    package func markDurable() throws(EventLogError) {
        try refuseIfPoisoned()
        guard record.superblock.durable != segments.durable else { return }
        try poisoning { () throws(DiskError) in try storeSuperblock() }
    }

    /// The openings of this folder, the current one last.
    package var history: OpeningHistory { record.superblock.history! }

    /// For each other node, the last opening of its folder that this node knows.
    package var metOpenings: [UInt64: OpeningMark] { record.superblock.met.all }

    /// Remembers an opening of another node's folder, durably. From then on this node recognises an older copy of that folder. So
    /// a node must not rely on the other's votes and acknowledgements before this returns. Writes nothing if the opening is
    /// already known. Throws `disk`.
    package func meet(_ node: UInt64, _ opening: OpeningMark) throws(EventLogError) {
        guard record.superblock.met.all[node] != opening else { return }
        try refuseIfPoisoned()
        record.superblock.met.note(opening, of: node, record.superblock.membership)
        // In both copies, since one may become corrupt.
        try poisoning { () throws(DiskError) in for _ in 0..<2 { try storeSuperblock() } }
    }

    /// The node that owns the folder.
    package var node: UInt64 { record.superblock.identity.node }

    /// Records that the folder was in use since it was opened or since the last call, durably, and returns what other nodes must
    /// remember from then on. So they recognise a copy of the folder that was made before. Everything appended so far must be
    /// durable. Throws `disk`.
    package func growOlder() throws(EventLogError) -> OpeningMark {
        try refuseIfPoisoned()
        record.superblock.history?.age()
        // In both copies: if the newer one became corrupt, the folder would seem to be an old copy.
        try poisoning { () throws(DiskError) in for _ in 0..<2 { try storeSuperblock() } }
        guard let newest = history.newest else { fatalError("the folder was never opened") }
        return newest
    }

    /// Remembers, durably, that another node's folder has grown older. False if that does not continue the opening that is
    /// known: such news may be late, and the node may have started again since. Throws `disk`.
    package func meet(_ node: UInt64, grownTo opening: OpeningMark) throws(EventLogError) -> Bool {
        guard let known = metOpenings[node], opening.continues(known) else { return false }
        try meet(node, opening)
        return true
    }
}
