/// One node's Raft state machine (Ongaro's dissertation), as a value.
///
/// `step` takes one input and appends the resulting actions to `outputs`. It reads no clock, does no I/O, and takes random
/// numbers only from its seed. Invalid messages are ignored; an impossible state halts the node.
///
/// Votes and acknowledgements wait for the disk inside the replica: each is deferred with the number of the write that it depends
/// on, and sent when `persisted(upTo:)` reports that write.
package struct Replica: Sendable {
    package internal(set) var members: Members
    package let settings: ReplicaSettings
    let blockEncoder: BlockEncoder

    // Persistent state.
    package internal(set) var hardState: HardState
    package internal(set) var log: ReplicaLog

    // Volatile state.
    package internal(set) var commit: LogIndex
    package internal(set) var applied: LogIndex
    package internal(set) var role: Role
    package internal(set) var knownLeader = KnownLeader()
    package internal(set) var snapshots: KnownSnapshots
    package internal(set) var fitness = LeaderFitness()
    var election: ElectionTimer
    var followerReads: FollowerReads
    var clock: LogClock
    var disk: DiskOrder

    package enum Role: Sendable, Equatable {
        case follower
        /// Asking whether an election would succeed.
        case preCandidate(granted: PreVotes)
        case candidate(Candidacy)
        case leader(Leadership)
    }

    package struct PreVotes: Sendable, Equatable {
        var nodes: Set<NodeID>
        /// The term for the election: the first in which all nodes that have granted the pre-vote may vote.
        var term: Term
    }

    /// An election in which this node is the candidate.
    package struct Candidacy: Sendable, Equatable {
        var granted: Set<NodeID> = []
        /// The clock offsets of the voters that granted their vote, in milliseconds.
        var clockOffsets: [Int64] = []
    }

    /// Starts from what recovery found. `commit`: the log is known to be committed at least up to here.
    /// `configuration`: the one in force at that entry. Later ones are read from the log.
    package init(
        id: NodeID, configuration: Configuration, settings: ReplicaSettings = ReplicaSettings(), blockEncoder: BlockEncoder,
        hardState: HardState = HardState(term: 0, vote: nil), log: ReplicaLog = ReplicaLog(), commit: LogIndex = 0,
        snapshot: SnapshotReference? = nil, seed: UInt64, now: Moment
    ) {
        invariant(commit <= log.lastIndex, "the log ends at \(log.lastIndex), before its commit index \(commit)")
        invariant(commit >= log.base.index, "the log begins after its commit index \(commit)")
        invariant(hardState.term >= log.lastTerm, "term \(hardState.term) is older than the log's \(log.lastTerm)")
        let later = (commit..<log.lastIndex).compactMap { log.entry(at: $0 + 1)?.configuration }
        members = Members(id, later.reduce(LoggedConfigurations(committed: configuration)) { $0.appending($1) })
        self.settings = settings
        self.blockEncoder = blockEncoder
        self.hardState = hardState
        self.log = log
        self.commit = commit
        snapshots = KnownSnapshots(newest: snapshot)
        applied = commit
        role = .follower
        clock = LogClock(openedAt: now)
        disk = DiskOrder(durableIndex: log.lastIndex)
        var random = SplitMix64(seed: seed)
        followerReads = FollowerReads(firstNonce: random.next() >> 1)
        election = ElectionTimer(random, deadline: now.monotonic)
        resetElectionDeadline()
        if members.isOnlyVoter { election.end(now: now.monotonic) }
    }

    @inlinable package var id: NodeID { members.id }
    /// The configuration in force.
    @inlinable package var configuration: Configuration { members.logged.latest }
    /// All other members.
    @inlinable package var peers: [NodeID] { members.peers }
    /// The leader of this term, if it is known.
    @inlinable package var leader: NodeID? { knownLeader.node }
    /// The newest snapshot that this node has.
    @inlinable package var snapshot: SnapshotReference? { snapshots.newest }
    /// The headroom of this node's disk.
    @inlinable package var headroom: DiskHeadroom { fitness.headroom }
    /// This log is known to equal that of this term's leader up to here.
    var matchedThrough: LogIndex {
        get { knownLeader.matchedThrough }
        set { knownLeader.matchedThrough = newValue }
    }
    var now: Moment { clock.now }

    package var term: Term { hardState.term }

    package var isLeader: Bool {
        if case .leader = role { return true }
        return false
    }

    /// Processes one input at the time `moment`, and appends the resulting actions to `outputs`.
    package mutating func step(_ input: ReplicaInput, at moment: Moment, into outputs: inout [ReplicaOutput]) {
        clock.advance(to: moment)
        if clock.wall < moment.wall { followJump(to: moment.wall) }
        switch input {
        case .tick: tick(&outputs)
        case .message(let from, let message): receive(message, from: from, &outputs)
        case .propose(let kind, let payload, let count): propose(kind, payload: payload, commandCount: count, &outputs)
        case .persisted(let number): persisted(upTo: number, &outputs)
        case .loaded(let peer, let entries): loaded(entries, for: peer, &outputs)
        case .connectionLost(let peer): connectionLost(to: peer, &outputs)
        case .streamFlows(let peer): streamFlows(from: peer)
        case .stalled: stalled()
        case .sick(let nodes): fitness.sick = nodes
        case .leaderChoice(let choice): fitness.choice = choice
        case .probeDisk: probeDisk(&outputs)
        case .read(let read): startRead(read, &outputs)
        case .applied(let index): applied(through: index)
        case .snapshotTaken(let taken): tookSnapshot(taken)
        case .snapshotPieces(let pieces): snapshots.arrived(pieces: pieces)
        case .snapshotFetched(let fetched, let configuration): install(fetched, configuration, &outputs)
        case .snapshotFetchFailed(let failed): fetchFailed(failed)
        case .released(let index): log.compact(through: min(index, applied))
        case .headroom(let new):
            fitness.headroom = new
            considerLeadershipTransfer(&outputs)
        case .reconfigure(let next): reconfigure(next, &outputs)
        case .neededMemory(let bytes): fitness.neededMemory = bytes
        case .lackingArchive(let nodes): fitness.lackingArchive = nodes
        case .shutdown:
            fitness.isShuttingDown = true
            considerLeadershipTransfer(&outputs)
        case .transferLeadership(let wanted):
            if let transferee = try? transferee(wanted: wanted) { beginLeadershipTransfer(to: transferee, &outputs) }
        }
    }

    private mutating func receive(_ message: Message, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        // The sender need not be a member: this node's configuration may be out of date.
        guard from != id else { return }
        switch message {
        case .preVote(let question): answer(question, from: from, &outputs)
        case .preVoteReply(let reply): count(reply, from: from, &outputs)
        case .requestVote(let question): answer(question, from: from, &outputs)
        case .requestVoteReply(let reply): count(reply, from: from, &outputs)
        case .appendEntries(let append): receive(append, from: from, &outputs)
        case .appendEntriesReply(let reply): receive(reply, from: from, &outputs)
        case .heartbeat(let heartbeat): receive(heartbeat, from: from, &outputs)
        case .heartbeatReply(let reply): receive(reply, from: from, &outputs)
        case .readIndex(let question): receive(question, from: from, &outputs)
        case .readIndexReply(let reply): receive(reply, from: from, &outputs)
        case .snapshotOffer(let offer): receive(offer, from: from, &outputs)
        case .timeoutNow(let order): receive(order, from: from, &outputs)
        case .health(let report): receive(report, from: from)
        }
    }

    private mutating func tick(_ outputs: inout [ReplicaOutput]) {
        switch role {
        case .leader:
            // Reads from its time as a follower would wait for the former leader as long as this node leads.
            for read in followerReads.removeAll() { startRead(read, &outputs) }
            leaderTick(&outputs)
        case .follower, .preCandidate, .candidate:
            if now.monotonic >= election.deadline, !isInGrace, !disk.hasPendingVote { startPreVote(&outputs) }
            repeatFollowerReads(&outputs)
        }
    }

    private mutating func connectionLost(to peer: NodeID, _ outputs: inout [ReplicaOutput]) {
        if case .leader(var leadership) = role, let slot = members.offset(of: peer) {
            leadership.followers[slot].startProbing(from: leadership.followers[slot].match + 1)
            role = .leader(leadership)
        } else if leader == peer {
            leaderConnectionLost()
        }
    }

    private mutating func applied(through index: LogIndex) {
        invariant(index <= commit, "entry \(index) was applied before it was committed (\(commit))")
        applied = max(applied, index)
        log.evict(through: min(applied, disk.durableIndex), keeping: settings.cacheBytes)
    }

    /// Enters `term`, or stays in it, as a follower of `newLeader`. If the term is new, it is written to disk together with
    /// `vote`.
    /// - Parameter reason: why the last leader is given up; nil: as `leaderLoss` finds.
    mutating func follow(
        _ newLeader: NodeID?, term: Term, vote: NodeID? = nil, because reason: LeaderChangeReason? = nil,
        _ outputs: inout [ReplicaOutput]
    ) {
        let reason = reason ?? leaderLoss
        invariant(term >= hardState.term, "terms never fall")
        let wasLeader = isLeader
        if case .leader(let leadership) = role { failReads(of: leadership, &outputs) }
        role = .follower
        if term > hardState.term {
            hardState = hardState.entering(term, vote: vote)
            matchedThrough = 0
            persist(hardState: hardState, &outputs)
            setLeader(newLeader, because: reason, &outputs)
        } else if leader != newLeader {
            invariant(newLeader == nil || leader == nil, "two leaders, \(leader!) and \(newLeader!), in term \(term)")
            setLeader(newLeader, because: reason, &outputs)
        }
        if wasLeader { resetElectionDeadline() }
    }

    /// Why the leader known so far is gone, as far as this node can tell from when it last heard it.
    var leaderLoss: LeaderChangeReason {
        guard !isLeader else { return isTransferringLeadership ? .transfer : .newerTerm }
        guard knownLeader.lastContact != nil else { return .disconnected }
        return knownLeader.isHeard(within: settings.electionTimeout, now: now.monotonic) ? .newerTerm : .silence
    }

    mutating func setLeader(_ node: NodeID?, because reason: LeaderChangeReason, _ outputs: inout [ReplicaOutput]) {
        knownLeader.node = node
        if node == nil {
            knownLeader.connectionLost()
        } else {
            election.leaderFound()
        }
        outputs.append(.leader(node, term: term, because: reason))
    }

    func broadcast(_ message: Message, _ outputs: inout [ReplicaOutput]) {
        for peer in peers { outputs.append(.send(to: peer, message)) }
    }
}
