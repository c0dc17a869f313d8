/// The messages between replicas. Each carries its sender's term, except `PreVote`, which carries the term that it asks about.
package enum Message: Sendable, Equatable {
    case preVote(PreVote)
    case preVoteReply(PreVoteReply)
    case requestVote(RequestVote)
    case requestVoteReply(RequestVoteReply)
    case appendEntries(AppendEntries)
    case appendEntriesReply(AppendEntriesReply)
    case heartbeat(Heartbeat)
    case heartbeatReply(HeartbeatReply)
    case readIndex(ReadIndex)
    case readIndexReply(ReadIndexReply)
    case snapshotOffer(SnapshotOffer)
    case timeoutNow(TimeoutNow)
    indirect case health(HealthReport)
}

/// Asks whether the receiver would vote for the sender in `term`. Changes nothing at the receiver (dissertation, section 9.6).
package struct PreVote: Sendable, Equatable {
    /// The term of the planned election, which is later than the sender's own.
    package var term: Term
    package var lastIndex: LogIndex
    package var lastTerm: Term

    package init(term: Term, lastIndex: LogIndex, lastTerm: Term) {
        self.term = term
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
    }
}

package struct PreVoteReply: Sendable, Equatable {
    /// The replier's own term.
    package var term: Term
    /// The term that was asked about. If granted, it is raised to the first term in which the replier may vote.
    package var askedTerm: Term
    package var granted: Bool

    package init(term: Term, askedTerm: Term, granted: Bool) {
        self.term = term
        self.askedTerm = askedTerm
        self.granted = granted
    }
}

/// RequestVote (Raft paper, figure 2).
package struct RequestVote: Sendable, Equatable {
    package var term: Term
    package var lastIndex: LogIndex
    package var lastTerm: Term
    /// The leader asked for this election, so voters answer even if they still hear the leader (dissertation, section 4.2.3).
    package var isLeadershipTransfer: Bool

    package init(term: Term, lastIndex: LogIndex, lastTerm: Term, isLeadershipTransfer: Bool = false) {
        self.term = term
        self.lastIndex = lastIndex
        self.lastTerm = lastTerm
        self.isLeadershipTransfer = isLeadershipTransfer
    }
}

/// Tells the transferee to start an election at once (dissertation, section 3.10).
package struct TimeoutNow: Sendable, Equatable {
    package var term: Term
    /// The leader's last entry, which the transferee has.
    package var lastIndex: LogIndex

    package init(term: Term, lastIndex: LogIndex) {
        self.term = term
        self.lastIndex = lastIndex
    }
}

/// A granted vote is sent only once it is durable.
package struct RequestVoteReply: Sendable, Equatable {
    package var term: Term
    package var granted: Bool
    /// The replier's wall clock, in milliseconds since the Unix epoch.
    package var wall: UInt64

    package init(term: Term, granted: Bool, wall: UInt64) {
        self.term = term
        self.granted = granted
        self.wall = wall
    }
}

/// AppendEntries with at least one entry, or a probe with none (Raft paper, figure 2).
package struct AppendEntries: Sendable, Equatable {
    package var term: Term
    package var previousIndex: LogIndex
    package var previousTerm: Term
    package var previousDigest: Digest
    package var commit: LogIndex
    package var entries: [Entry]

    package init(
        term: Term, previousIndex: LogIndex, previousTerm: Term, previousDigest: Digest, commit: LogIndex, entries: [Entry]
    ) {
        self.term = term
        self.previousIndex = previousIndex
        self.previousTerm = previousTerm
        self.previousDigest = previousDigest
        self.commit = commit
        self.entries = entries
    }
}

/// Sent instead of AppendEntries when the leader can't provide the entries from its log. This is InstallSnapshot without the
/// data (Raft paper, section 7): the follower fetches the snapshot in pieces from any peer that has it.
package struct SnapshotOffer: Sendable, Equatable {
    package var term: Term
    package var snapshot: SnapshotReference

    package init(term: Term, snapshot: SnapshotReference) {
        self.term = term
        self.snapshot = snapshot
    }
}

package struct AppendEntriesReply: Sendable, Equatable {
    package enum Result: Sendable, Equatable {
        /// Up to this index, the follower's log is durable and equal to the leader's.
        case durable(LogIndex)
        /// The follower's entry at `at`, before the ones sent, is missing or has another term. `hintTerm` is the term of its
        /// entry there and `hintIndex` the first index of that term; without an entry, `hintTerm` is 0 and `hintIndex` is the
        /// next index after its log. This lets the leader skip a whole term at a time (dissertation, section 3.5, last
        /// paragraphs).
        case conflict(at: LogIndex, hintIndex: LogIndex, hintTerm: Term)
        /// The follower is fetching a snapshot that it was offered, and has this many pieces of it.
        case installing(pieces: UInt64)
    }

    package var term: Term
    package var result: Result

    package init(term: Term, result: Result) {
        self.term = term
        self.result = result
    }
}

/// Tells followers that the leader is alive. Carries no entries; also starts a read round (dissertation, section 6.4).
package struct Heartbeat: Sendable, Equatable {
    package var term: Term
    /// Unique within the term, and increasing.
    package var round: UInt64
    package var commit: LogIndex
    /// How long the leader's oldest pending disk write has been waiting, in milliseconds.
    package var oldestWriteAge: UInt32

    package init(term: Term, round: UInt64, commit: LogIndex, oldestWriteAge: UInt32) {
        self.term = term
        self.round = round
        self.commit = commit
        self.oldestWriteAge = oldestWriteAge
    }
}

package struct HeartbeatReply: Sendable, Equatable {
    package var term: Term
    /// The round of the heartbeat that this answers; 0 if the heartbeat's term was old.
    package var round: UInt64
    /// Up to this index, the replier's log is durable and equal to the leader's.
    package var durable: LogIndex
    /// The replier's wall clock, in milliseconds since the Unix epoch.
    package var wall: UInt64
    /// The headroom of the replier's disk.
    package var headroom: DiskHeadroom
    /// The replier's `ReplicaSettings.memoryBytes`; 0 for no limit.
    package var memory: UInt64

    package init(
        term: Term, round: UInt64, durable: LogIndex, wall: UInt64, headroom: DiskHeadroom = .ample, memory: UInt64 = 0
    ) {
        self.memory = memory
        self.term = term
        self.round = round
        self.durable = durable
        self.wall = wall
        self.headroom = headroom
    }
}

/// A follower asks the leader which index it must have applied to answer a read that has just arrived.
package struct ReadIndex: Sendable, Equatable {
    package var term: Term
    /// Identifies the read. A repeated request has the same nonce; another read never has.
    package var nonce: UInt64

    package init(term: Term, nonce: UInt64) {
        self.term = term
        self.nonce = nonce
    }
}

package struct ReadIndexReply: Sendable, Equatable {
    package var term: Term
    package var nonce: UInt64
    package var index: LogIndex

    package init(term: Term, nonce: UInt64, index: LogIndex) {
        self.term = term
        self.nonce = nonce
        self.index = index
    }
}
