/// The inputs of a replica.
package enum ReplicaInput: Sendable {
    /// Time has passed.
    case tick
    case message(from: NodeID, Message)
    /// Append an entry. The replica must lead, and must not be transferring the leadership.
    case propose(kind: EntryKind, payload: [UInt8], commandCount: UInt32)
    /// Append this configuration. `mayReconfigure` must be true.
    indirect case reconfigure(Configuration)
    /// The lowest memory limit with which a learner may become a voter.
    case neededMemory(UInt64)
    /// The members that have yet to copy parts of the archive.
    case lackingArchive([NodeID])
    /// Every write up to this number is durable.
    case persisted(upTo: UInt64)
    /// The answer to `.load`: entries from disk, or none if they could not be read.
    case loaded(for: NodeID, entries: [Entry])
    /// The connection to or from this peer was lost, so messages in flight may be lost too.
    case connectionLost(NodeID)
    /// A part of a large message from this peer has arrived.
    case streamFlows(NodeID)
    /// The process has not run for a while.
    case stalled
    /// The sick voters, provided that the others are a majority.
    case sick([NodeID])
    /// The health reports show other leaders to be better or worse.
    indirect case leaderChoice(LeaderChoice)
    /// Order a write without contents, to learn how long the disk takes.
    case probeDisk
    /// A read with this number arrived. `.readReady` or `.readFailed` answers it.
    case read(UInt64)
    /// The state machine has applied all entries up to here.
    case applied(LogIndex)
    /// A snapshot of this node's own state is durable.
    case snapshotTaken(SnapshotReference)
    /// This many pieces of the snapshot that is being fetched have arrived.
    case snapshotPieces(UInt64)
    /// The snapshot that was being fetched is complete and durable. Snapshots of format 1 hold no configuration.
    indirect case snapshotFetched(SnapshotReference, Configuration? = nil)
    /// The snapshot could not be fetched.
    case snapshotFetchFailed(SnapshotReference)
    /// The entries up to this one were removed from the disk.
    case released(LogIndex)
    /// The disk's headroom has changed.
    case headroom(DiskHeadroom)
    /// The process is shutting down. If this node leads, another should take over.
    case shutdown
    /// An operator wants this follower to lead. Ignored unless `transferee(wanted:)` accepts it.
    case transferLeadership(to: NodeID)
}

/// The actions that a replica asks for.
package enum ReplicaOutput: Sendable, Equatable {
    /// Write this to disk, in order; `persisted(upTo:)` answers.
    case persist(LogWrite)
    case send(to: NodeID, Message)
    /// Read entries from disk that a follower needs and that are no longer in memory; `loaded` answers.
    case load(for: NodeID, from: LogIndex, maxBytes: Int)
    /// The entries up to here are committed.
    case committed(LogIndex)
    /// Fetch this snapshot from any peer; `snapshotFetched` or `snapshotFetchFailed` answers.
    case fetchSnapshot(SnapshotReference, from: NodeID)
    /// Replace the state machine's state by this snapshot, which was fetched. Everything up to it counts as applied.
    case install(SnapshotReference)
    /// The read may be answered once the state machine has applied this index.
    case readReady(UInt64, index: LogIndex)
    /// The read can't be confirmed: there is no leader, or it has changed.
    case readFailed(UInt64)
    /// The leader, as far as this node knows, has changed. The reason is that for which it gave up the last one, if it had one.
    case leader(NodeID?, term: Term, because: LeaderChangeReason)
    /// Another configuration is in force.
    case reconfigured
    /// An invariant is broken. The node must stop until an operator has found out why.
    case halt(String)
}
