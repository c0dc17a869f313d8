import BoardState
import Consensus
import WireFormat

/// What `ArchiveRequests` asks the engine to do.
enum ArchiveAction: Sendable {
    /// Ask this node's files, under a number.
    case read(UInt64, ArchiveQuestion)
    /// If the peers can't be asked, the reader must be given `unavailable`.
    case askPeers(ArchiveQuestion, for: ArchiveReads.Reader)
    case answerPeer(NodeID, UInt64, ArchiveAnswer)

    /// This many records count against the turn's budget.
    case examined(Int)
    /// It counts against the turn's budget, and is dropped if the connection is closed.
    case reply(Response, to: ClientReference)
    case history(HistoryPage, to: ClientReference)
    /// Unlike a reply, it costs nothing of the turn's budget.
    case fail(ClientReference, JobboardError)
    /// Too many requests wait for the archive.
    case overloaded(ClientReference, JobboardError)

    /// The jobs that the write names have been looked up, for the leader of this term.
    case write(Write, term: Term)
    case continueWatch(ticket: UInt64, ArchiveAnswer)
    /// The watch's client does not read, or its next events are in memory.
    case requeueWatch(ticket: UInt64)
    /// `jobs`: those at these positions that match, and `newest` the newest record of each one's id.
    case purge(operation: UInt64, term: Term, jobs: [FinishedJob], newest: [FinishedJob?], positions: Range<UInt64>)
    /// The positions of a purge's step can't be read now.
    case retryPurge(term: Term)
    case preview([Job], next: UInt64, last: UInt64, lost: [LostRange], limit: Int, to: ClientReference)
}

/// How one request goes on.
enum ArchiveStep: Sendable {
    /// A new request needs the archive. It is refused if too many wait.
    case begin(ArchiveReads.Reader, ClientReference)
    /// A request that was admitted needs a further read.
    case resume(ArchiveReads.Reader)
    case end(ArchiveAction)
    /// The decision took this many records in memory.
    indirect case examined(Int, then: ArchiveStep)

    static func reply(_ response: Response, to client: ClientReference) -> ArchiveStep { .end(.reply(response, to: client)) }
}
