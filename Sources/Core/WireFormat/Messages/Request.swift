package import Primitives
package import BoardRules

/// A client's request to a node. The client gives each request a number, which is unique among the open requests of the
/// connection. Every response carries the number of its request.
package enum Request: Sendable, Equatable {
    /// Gives a session the number `local` on this connection, which the session's commands use from then on. The token proves
    /// that the session belongs to the client. Answered with `.outcome(.sessionOpened)` and the session's number in the
    /// cluster.
    ///
    /// A session that does not exist is opened, unless `resumed` is true. Then the request is refused with `session_expired`,
    /// since a new session would not remember what was done in the old one.
    case session(local: UInt64, SessionToken, ttlMilliseconds: UInt32, resumed: Bool)
    /// A command, which goes through the log. Its session is a number that was given on this connection.
    case write(SessionCommand, Sending)
    /// `fresh`: the read is linearizable; otherwise the node answers from its present state.
    indirect case read(Query, fresh: Bool)
    /// Waits until a claimable job is on the board. Answered with `.ready(true)`, or with `.ready(false)` when the time is up.
    case waitForClaimable(board: String, milliseconds: UInt32)
    /// Waits until the job is COMPLETE or TRASHED, or until the time is up. Answered with `.job`.
    case waitForEnd(board: String, job: JobID, milliseconds: UInt32)
    /// Waits until a job has output after a position or has ended, or until the time is up. Answered with `.output`.
    indirect case follow(OutputQuery, milliseconds: UInt32)
    /// Waits until a request to a job is no longer pending, or until the time is up. Answered with `.request`.
    indirect case waitForAnswer(board: String, request: String, milliseconds: UInt32)
    /// Sends every event after a cursor (nil: from now on) that meets the filter, of one board or of all (nil). Answered with
    /// `.watching`, then with any number of `.events` under the same request number, until `.cancel` or an error.
    indirect case watch(board: String?, after: JobEvent.Cursor?, filter: JobFilter = JobFilter())
    /// A sign of life of a session that owns claims. Only the leader hears it, and answers with `.alive` once it has confirmed
    /// that it leads, or with `session_expired`. Nothing is logged.
    case heartbeat(SessionToken)
    /// Asks the leader of this term to transfer its leadership to a node (nil: to the best follower). Answered with
    /// `.ready(true)` when the transfer has begun, and with `.ready(false)` by the leader of another term, so that a repeated
    /// request does not move the leadership twice.
    case transferLeadership(term: Term, to: UInt64?)
    /// Asks the leader to raise the cluster's format to this number. Answered with `.ready(true)` if the cluster has it, and with
    /// `.ready(false)` while that is not committed yet.
    case raiseFormat(UInt16)
    /// Asks the leader to change the voters. Answered with `.ready(true)` once the request is in its log, or would be in a dry
    /// run, and with `.ready(false)` if it must be repeated in a moment.
    indirect case changeMembers(MemberChange)
    /// Ends the watch or wait with this request number. There is no response.
    case cancel(UInt64)
}

/// How a client sends one copy of a write.
package struct Sending: Sendable, Equatable {
    /// The term of the leader to which the copy is addressed. Other leaders don't accept it, and none accepts 0. See
    /// `AddressedTerm`.
    package var term: UInt64
    /// An earlier copy may still be in transit, or its answer was lost.
    package var isRepeated: Bool
    /// For `claimNext`: how long to wait at the server for a job.
    package var waitMilliseconds: UInt32
    /// The session of a gateway's caller, who may use it through any gateway. It replaces the session's number on the
    /// connection, and is opened and closed by such writes too.
    package var session: SessionToken?
    /// The ids of new jobs that the leader must look for in the archive.
    package var chosenIDs: [JobID]

    package init(
        term: UInt64, isRepeated: Bool = false, waitMilliseconds: UInt32 = 0, session: SessionToken? = nil,
        chosenIDs: [JobID] = []
    ) {
        self.chosenIDs = chosenIDs
        self.session = session
        self.term = term
        self.isRepeated = isRepeated
        self.waitMilliseconds = waitMilliseconds
    }
}

/// A request that changes no job.
package enum Query: Sendable, Equatable {
    /// `board`: nil if the client does not know it. Then a cluster with very many boards refuses to look for the job.
    case job(board: String?, JobID)
    case owner(board: String, JobID)
    case jobs(JobsQuery)
    case count(board: String, state: JobState?)
    /// Why a job is not running. Only the leader can answer, since claims wait there.
    case explain(board: String, JobID)
    /// What this claim would get now, and if nothing, why. Only the leader can answer.
    case explainClaim(ClaimNext)
    /// The boards from a name on, in order of their names.
    case boards(from: String, limit: UInt32)
    /// One board with its counters, pauses and settings.
    case board(String)
    /// The sessions that own claims, after a number.
    case sessions(after: UInt64, limit: UInt32)
    /// The entities on a board, or on any if it is nil, of the sessions after a number.
    case entities(board: String?, after: UInt64, limit: UInt32)
    /// The bulk operations that run, and those that ended last.
    case bulkOperations
    /// What a bulk operation would do, as far as the next part of the jobs tells.
    case bulkPreview(BulkRequest, from: BulkPreview.Cursor?)
    /// The events of one job, from the newest back.
    case history(HistoryQuery)
    case status
    /// The digest of all boards and sessions as the asked node has them, with the index of the last entry applied. `fresh`
    /// makes no difference. The digest covers every job, so a node computes one at a time, and uses it for all requests within
    /// a second.
    case digest
    /// Who the caller is to this node. Answered with `.caller`.
    case caller
    case backup(BackupStep)
    case maintenance(MaintenanceStep)
    /// Answered with `.flow`.
    case flow(board: String, FlowQuery)
}

/// A node's response to a client.
package enum Response: Sendable, Equatable {
    case outcome(Outcome)
    /// The outcome of an earlier request with the same idempotency key.
    case replayed(Outcome)
    indirect case job(Job)
    case owner(String?)
    indirect case jobs(JobsPage)
    case count(UInt64)
    indirect case boards(BoardsPage)
    indirect case board(BoardStatus)
    indirect case explanation(JobExplanation)
    indirect case claimExplanation(ClaimExplanation)
    indirect case sessions(SessionsPage)
    indirect case entities(EntitiesPage)
    /// The session lives, may be silent for this long from now on, and owns the claims with these fences. `jobs` has one job
    /// for each fence.
    indirect case alive(session: UInt64, milliseconds: UInt32, fences: [UInt64], jobs: [ClaimedJob])
    indirect case history(HistoryPage)
    /// The newest operation first, and the position that the node had reached.
    case bulkOperations([BulkOperation], position: UInt64)
    indirect case bulkPreview(BulkPreview)
    /// Indirect, since it is rare and would make every response nearly two thirds larger.
    indirect case status(NodeStatus)
    /// Equal on all nodes that have applied the same entries.
    case digest(index: LogIndex, UInt64)
    indirect case caller(Grant)
    /// The next piece of a backup; empty if it is not ready yet.
    case backup([UInt8])
    indirect case flow(FlowAnswer)
    indirect case output(OutputPage)
    indirect case request(RequestStatus)
    case ready(Bool)
    /// The watch has begun. The events after this cursor will follow.
    case watching(after: JobEvent.Cursor)
    indirect case events(EventBatch)
    indirect case failed(JobboardError)
    /// This node can't do it, but others may.
    indirect case elsewhere(Elsewhere)
    /// This node leads in the given term, but the write was addressed to another term. This copy of it has no effect.
    case otherTerm(UInt64)
}

extension Response {
    /// The answer to a write, whose outcome may be that of an earlier request with the same idempotency key. A refusal is always
    /// this request's own, even if it says that the earlier outcome is forgotten.
    package static func answer(_ outcome: Outcome, isReplayed: Bool) -> Response {
        if case .refused = outcome { return .outcome(outcome) }
        return isReplayed ? .replayed(outcome) : .outcome(outcome)
    }

    /// The outcome of a write, whether it is that of this request or an earlier one.
    package var commandOutcome: Outcome? {
        switch self {
        case .outcome(let outcome), .replayed(let outcome): outcome
        default: nil
        }
    }
}

/// Events of a watch. Each batch begins where the one before it ended, or events were lost on the way.
package struct EventBatch: Sendable, Equatable {
    package var after: JobEvent.Cursor
    package var events: [JobEvent]
    /// Where the watch continues after this batch.
    package var through: JobEvent.Cursor

    package init(after: JobEvent.Cursor, events: [JobEvent], through: JobEvent.Cursor) {
        self.after = after
        self.events = events
        self.through = through
    }
}

/// Says that a request had no effect at the node that was asked, and which nodes to ask instead.
package struct Elsewhere: Sendable, Equatable {
    package enum Reason: UInt8, Sendable {
        /// Only the leader can do this.
        case notLeader = 1
        /// Another part of the cluster has the board. Also read for reasons that this version does not know.
        case notHere = 2
        /// The board was here and has moved.
        case moved = 3
        /// The board is about to move, and can be used again in a moment.
        case frozen = 4
    }

    package var reason: Reason
    /// How long to wait before the next attempt.
    package var retryMilliseconds: UInt32
    /// Client addresses as "host:port", the most likely first. Empty if the node knows none.
    package var addresses: [String]

    /// The maximum number of addresses.
    package static let maximumCount = 8

    package init(_ reason: Reason, addresses: [String], retryMilliseconds: UInt32 = 0) {
        self.reason = reason
        self.addresses = addresses
        self.retryMilliseconds = retryMilliseconds
    }

    /// The answer of a node that does not lead. `leader`: the leader's client address, when known.
    package static func notLeader(leader: String?) -> Elsewhere {
        Elsewhere(.notLeader, addresses: leader.map { [$0] } ?? [])
    }
}

/// The first frame that each side sends on a client connection. Other protocols are recognised by it at once.
package struct ClientHello: Sendable, Equatable {
    /// The formats that the sender speaks.
    package var formats: FormatRange
    /// The cluster's name; empty from a client that accepts any cluster.
    package var cluster: String
    /// The node's id; 0 from a client.
    package var node: UInt64
    /// The leader's client address, "host:port", if the node knows it; nil from a client.
    package var leader: String?
    /// The term that the node leads; 0 if it does not lead, and from a client.
    package var term: UInt64
    package var extensions: [GreetingExtension]

    /// The formats that this version speaks.
    package static let formats = FormatRange(1, 1)

    package init(
        formats: FormatRange = ClientHello.formats, cluster: String, node: UInt64, leader: String?, term: UInt64 = 0,
        extensions: [GreetingExtension] = []
    ) {
        self.formats = formats
        self.cluster = cluster
        self.node = node
        self.leader = leader
        self.term = term
        self.extensions = extensions
    }
}
