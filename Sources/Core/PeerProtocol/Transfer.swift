package import Consensus

/// The messages by which nodes fetch snapshots, in pieces, and single blocks from each other. The receiver checks all data
/// against the digest that it requested, so it does not have to trust the sender.
package enum Transfer: Sendable, Equatable {
    /// Requests the table of contents of a snapshot; nil: of the newest one.
    case askContents(SnapshotReference?)
    /// Requests the table of contents of the snapshot that ends with this entry. Used if the node's own snapshot is so damaged
    /// that its digest is unknown. Answered with `contents`, or with `noSnapshot(nil)`.
    case askContentsAt(LogIndex)
    /// The table of contents, as `EventLog.SnapshotContents` encodes it.
    case contents(SnapshotReference, table: [UInt8])
    case askChunk(SnapshotReference, number: UInt32)
    /// A chunk as it is stored.
    case chunk(SnapshotReference, number: UInt32, stored: [UInt8])
    /// The requested snapshot is not here, or it is corrupt.
    case noSnapshot(SnapshotReference?)
    case askBlock(index: LogIndex, digest: Digest)
    /// Header and body.
    case block(index: LogIndex, digest: Digest, bytes: [UInt8])
    /// The block is not here. `neverHad`: it certainly never was, since the node's log is intact and has another entry at this
    /// index, or ends before it. Otherwise the block may have been compacted or lost.
    case noBlock(index: LogIndex, digest: Digest, neverHad: Bool)
    /// Requests what is left of a block on the node's disk, if no node has it intact. Answered with `corruptBlock`, or with
    /// `block` if the node has it intact by now.
    case askCorruptBlock(index: LogIndex, digest: Digest)
    /// Untrusted data; nil if nothing was found.
    case corruptBlock(index: LogIndex, digest: Digest, BlockCopy?)
    /// The sender has taken this snapshot. Snapshots at the same index must be equal on all nodes.
    case tookSnapshot(SnapshotReference)

    /// Requests the node's term and last entry. Sent by a node that has lost its vote or entries that it had acknowledged. The
    /// answer contains the same `nonce`, so that answers to an earlier run of the asking node are ignored.
    case askLogEnd(nonce: UInt32)
    /// The node's term and last entry. Neither is older than anything that the node has ever sent or granted. `last` is nil if
    /// the node has lost the end of its log itself.
    case logEnd(nonce: UInt32, term: Term, last: EntrySummary?, members: MembersInLog = .founders)

    /// The sender's data folder has changed since it was opened, or since the last such message. The receiver remembers that, so
    /// that it recognises a copy of the folder that was made before.
    case grewOlder(OpeningMark)

    /// An `ArchiveMessage`, which the engine decodes. Only from format 4 on.
    case archive([UInt8])
    /// A `DetailsMessage`, which the engine decodes. Only from format 6 on.
    case details([UInt8])

    /// Whether this is a request for a block, which the log answers.
    package var isAboutBlock: Bool {
        switch self {
        case .askBlock, .askCorruptBlock: true
        default: false
        }
    }

    /// Whether this is a request, as opposed to an answer or a notification.
    package var isQuestion: Bool {
        switch self {
        case .askContents, .askContentsAt, .askChunk, .askBlock, .askCorruptBlock, .askLogEnd: true
        case .contents, .chunk, .noSnapshot, .block, .noBlock, .corruptBlock, .tookSnapshot, .logEnd, .grewOlder: false
        case .archive, .details: false
        }
    }
}
