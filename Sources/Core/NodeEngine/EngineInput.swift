package import Consensus
import BoardRules
package import PeerProtocol
package import WireFormat

/// An event that the engine reacts to.
///
/// Large cases are `indirect`, here and in effects, requests and responses: each value is as large as the largest case, and most
/// values are small writes or their answers.
package enum EngineInput: Sendable {
    /// Time passed; nothing else.
    case tick
    case request(ClientReference, Request)
    /// A write that names no board, from a caller that may touch only these.
    indirect case confinedRequest(ClientReference, Request, boards: [String])
    /// Comes before the first request of a connection.
    case connectionOpened(UInt64)
    case connectionClosed(UInt64)
    /// The client of this connection does not read its answers, so no large ones are made for it until `connectionWritable`.
    case connectionBlocked(UInt64)
    /// The client reads again.
    case connectionWritable(UInt64)
    indirect case peer(PeerFrame, via: PeerChannel)
    /// The newest format that the peer has offered in a handshake. Comes before any message of the peer's current run.
    case peerOffers(NodeID, DataFormat)
    /// The cluster file was read again: "host:port" for clients, by node.
    case addresses([NodeID: String])
    /// The hashes of the principals that can log in now; nil without an access file.
    case principals(Set<UInt64>?)
    /// A stream to or from this peer broke.
    case peerStreamLost(NodeID)
    /// A part of a large message from this peer has arrived.
    case peerStreamFlows(NodeID)
    /// The node has sent and received this many bytes since it last said so.
    case traffic(bytes: UInt64)
    /// The process has not run for longer than `EngineSettings.stallTime`. Comes first in its turn.
    case stalled
    /// Every write up to this number is on stable storage.
    case persisted(upTo: UInt64)
    /// The answer to `.load`; empty if the entries are unreadable.
    case loaded(for: NodeID, entries: [Entry])
    /// Figures about the log's files, for `status`.
    indirect case diskReport(DiskReport)
    indirect case transfer(from: NodeID, Transfer)
    /// The answer to `.takeSnapshot`: the durable snapshot, or nil if it could not be written.
    indirect case snapshotTaken(SnapshotReference?, storedBytes: UInt64)
    /// The state up to this entry was written as a snapshot, and can't be read from it. The file was removed.
    case snapshotUnreadable(LogIndex, reason: String)
    /// The answer to `.openSnapshot`: these of its `count` chunks are missing.
    indirect case snapshotOpened(SnapshotReference, missing: [UInt32], count: Int)
    /// The answer to `.storeChunk`.
    indirect case chunkStored(SnapshotReference, number: UInt32, isRight: Bool)
    /// The answer to `.finishSnapshot`: the snapshot is durable, and this is its state. Indirect, since every input would
    /// otherwise be as large as a state.
    indirect case snapshotReady(SnapshotReference, AppliedState, storedBytes: UInt64)
    /// The same if the state need not be read.
    indirect case snapshotRepaired(SnapshotReference)
    /// This node's snapshot up to this entry is corrupt. The reference is nil if it is unreadable, too.
    indirect case snapshotCorrupted(LogIndex, SnapshotReference?)
    /// The snapshot can't be stored, because of the disk or of the bytes received.
    indirect case snapshotFailed(SnapshotReference)
    /// The corrupt blocks of the log: all that are missing now.
    case blocksMissing([MissingBlock])
    /// The answer to `.combine`. A block that was combined is stored in the log at once, and `blocksMissing` follows.
    case blockCombined(MissingBlock, succeeded: Bool)
    /// The answer to `.release`: the log begins after this entry.
    case released(LogIndex)
    /// The answer to `.eraseLog`.
    case logErased(through: LogIndex)
    /// The disk's headroom, when it has changed.
    case headroom(DiskHeadroom)
    /// This node's data folder has grown older, durably. The peers must remember that, to recognise an older copy.
    case grewOlder(OpeningMark)
    /// The answer to `.computeDigest`.
    case digestComputed(LogIndex, UInt64)
    /// The node's archive files have something to tell, or answer `EngineEffect.archive`.
    indirect case archive(ArchiveWorkResult)
    /// The details files answer `.details`, or have something to tell.
    indirect case details(DetailsWorkResult)
    /// The process is about to end, so a leader should transfer its leadership.
    case shutdown
}

/// An action that the engine asks for.
package enum EngineEffect: Sendable {
    case reply(ClientReference, Response)
    indirect case send(to: NodeID, PeerFrame, via: PeerChannel)
    indirect case persist(LogWrite)
    case load(for: NodeID, from: LogIndex, maxBytes: Int)
    indirect case notice(Notice)
    /// By stream.
    indirect case transfer(to: NodeID, Transfer)
    /// Answer a peer's request for snapshots and blocks from the disk.
    indirect case answer(to: NodeID, Transfer)
    /// Write this state as a snapshot, off the event loop; `snapshotTaken` answers. Indirect, as `snapshotReady` is.
    indirect case takeSnapshot(AppliedState, upTo: EntrySummary)
    /// Compute the digest of this state's boards, off the event loop; `digestComputed` answers.
    indirect case computeDigest(AppliedState)
    /// Answer a client's request about a backup. `stored`: the last entry that is both committed and on this node's disk; nil
    /// while a snapshot is being installed.
    indirect case backup(ClientReference, BackupStep, stored: EntrySummary?)
    /// Work for the node's archive files, off the event loop. Only a state that has a journal asks for it.
    indirect case archive(ArchiveWork)
    /// Work for the node's details files, off the event loop.
    indirect case details(DetailsWork)
    /// Prepare to store the chunks that this table lists; `snapshotOpened` or `snapshotFailed` answers.
    indirect case openSnapshot(SnapshotReference, table: [UInt8])
    indirect case storeChunk(SnapshotReference, number: UInt32, [UInt8])
    /// A peer sent this block: store it if it is missing; `blocksMissing` answers.
    case repair(block: [UInt8])
    /// No node has an intact copy of the block. Combine these corrupt copies with the log's own, on a separate thread, and
    /// store the resulting block; `blockCombined` answers.
    case combine(MissingBlock, [BlockCopy])
    /// All chunks are stored. `snapshotReady`, `snapshotRepaired` (if the state need not be read) or `snapshotFailed` answers.
    indirect case finishSnapshot(SnapshotReference, readingState: Bool)
    /// The log up to this entry is no longer needed, nor are snapshots other than the newest two; `released` answers.
    case release(through: LogIndex)
    /// Leave nothing of the entries so far in any file, once they are released; `logErased` answers. It is repeated.
    case eraseLog
    /// Record durably that the folder has this format, before any later write.
    case raiseFolder(to: DataFormat)
    /// A peer's data folder has grown older: remember that, durably.
    case meet(NodeID, grownTo: OpeningMark)
    /// An invariant is violated: stop the node and log the reason.
    case halt(String)
}
