extension Replica {
    /// Sets a random time, counted from now, at which this node will next start a pre-vote.
    mutating func resetElectionDeadline() {
        election.reset(now: now.monotonic, settings, headroom: headroom)
    }

    /// A leader was heard within an election timeout, and its connection has not been lost since (dissertation, section 4.2.3:
    /// a server that hears a leader does not help to depose it).
    private var hasLiveLeader: Bool {
        if case .leader = role { return true }
        return knownLeader.isHeard(within: settings.electionTimeout, now: now.monotonic)
    }

    /// The leader's process has most likely ended. The followers start their pre-votes one after another, in the order of the
    /// configuration, so that they don't split the vote.
    mutating func leaderConnectionLost() {
        guard knownLeader.lastContact != nil, let own = configuration.voterIndex(of: id) else { return }
        knownLeader.connectionLost()
        let rank = own - (leader.flatMap(configuration.voterIndex(of:)).map { $0 < own ? 1 : 0 } ?? 0)
        // Nodes with enough disk headroom try first.
        let turn = rank + (headroom.isShort ? configuration.voters.count : 0)
        election.hurry(turn: turn, now: now.monotonic, settings)
    }

    /// Asks all peers whether an election would succeed, without changing their state (dissertation, section 9.6).
    mutating func startPreVote(_ outputs: inout [ReplicaOutput]) {
        follow(nil, term: term, &outputs)
        election.retry(now: now.monotonic, settings)
        var granted = VoterSet()
        granted.insert(voterIndex: configuration.voterIndex(of: id)!)
        let wanted = hardState.nextFreeTerm
        role = .preCandidate(granted: VoterBits(set: granted, term: wanted))
        if granted.count >= configuration.majority { return startElection(in: wanted, &outputs) }
        broadcast(.preVote(PreVote(term: wanted, lastIndex: log.lastIndex, lastTerm: log.lastTerm)), &outputs)
    }

    mutating func answer(_ question: PreVote, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        let granted = question.term > term && !hasLiveLeader && isUpToDate(question.lastIndex, question.lastTerm)
        // A node that abstains can still grant the first term in which it may vote.
        let wanted = granted ? max(question.term, hardState.nextFreeTerm) : question.term
        let reply = PreVoteReply(term: term, askedTerm: wanted, granted: granted)
        outputs.append(.send(to: from, .preVoteReply(reply)))
    }

    mutating func count(_ reply: PreVoteReply, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        if reply.term > term { return follow(nil, term: reply.term, &outputs) }
        guard case .preCandidate(var granted) = role, reply.granted, reply.askedTerm > term,
            let voterIndex = configuration.voterIndex(of: from)
        else { return }
        granted.set.insert(voterIndex: voterIndex)
        granted.term = max(granted.term, reply.askedTerm)
        role = .preCandidate(granted: granted)
        if granted.set.count >= configuration.majority { startElection(in: granted.term, &outputs) }
    }

    /// `isLeadershipTransfer`: the leader asked for this election.
    mutating func startElection(in wanted: Term, isLeadershipTransfer: Bool = false, _ outputs: inout [ReplicaOutput]) {
        precondition(wanted >= hardState.nextFreeTerm, "node \(id) stands in term \(wanted), in which it may have voted")
        hardState = hardState.entering(wanted, vote: id)
        matchedThrough = 0
        setLeader(nil, because: isLeadershipTransfer ? .transfer : leaderLoss, &outputs)
        role = .candidate(Candidacy())
        // Our own vote counts once it is durable, like any other. RequestVote is also held until then: if a voter loses the
        // record of its answer, it finds our term here when it asks all peers during its repair (`PeerLogEnds`).
        persist(hardState: hardState, &outputs)
        let question = RequestVote(
            term: term, lastIndex: log.lastIndex, lastTerm: log.lastTerm, isLeadershipTransfer: isLeadershipTransfer)
        for peer in peers { sendWhenDurable(.requestVote(question), to: peer, &outputs) }
    }

    /// Counts our own vote once no write is pending, since it is durable then.
    mutating func countOwnVote(_ candidacy: Candidacy, _ outputs: inout [ReplicaOutput]) {
        guard disk.isIdle else { return }
        var candidacy = candidacy
        candidacy.granted.insert(voterIndex: configuration.voterIndex(of: id)!)
        decide(candidacy, &outputs)
    }

    mutating func answer(_ question: RequestVote, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        let upToDate = isUpToDate(question.lastIndex, question.lastTerm)
        if question.term > term {
            // Ignore the request while we hear a leader: a node that was partitioned would otherwise depose it with a higher
            // term. A leadership transfer is exempt.
            guard question.isLeadershipTransfer || !hasLiveLeader else { return }
            follow(
                nil, term: question.term, vote: upToDate ? from : nil, because: question.isLeadershipTransfer ? .transfer : nil,
                &outputs)
        }
        let free = (hardState.vote == nil && hardState.abstainsThrough < term) || hardState.vote == from
        guard question.term == term, free, leader == nil, upToDate else {
            outputs.append(.send(to: from, .requestVoteReply(RequestVoteReply(term: term, granted: false, wall: now.wall))))
            return
        }
        if hardState.vote == nil {
            hardState = hardState.entering(term, vote: from)
            persist(hardState: hardState, &outputs)
        }
        resetElectionDeadline()
        sendWhenDurable(.requestVoteReply(RequestVoteReply(term: term, granted: true, wall: now.wall)), to: from, &outputs)
    }

    mutating func count(_ reply: RequestVoteReply, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        if reply.term > term { return follow(nil, term: reply.term, &outputs) }
        guard case .candidate(var candidacy) = role, reply.term == term, reply.granted,
            let voterIndex = configuration.voterIndex(of: from)
        else { return }
        let counted = candidacy.granted.count
        candidacy.granted.insert(voterIndex: voterIndex)
        if candidacy.granted.count > counted { candidacy.clockOffsets.append(clockOffset(of: reply.wall)) }
        decide(candidacy, &outputs)
    }

    private mutating func decide(_ candidacy: Candidacy, _ outputs: inout [ReplicaOutput]) {
        role = .candidate(candidacy)
        if candidacy.granted.count >= configuration.majority { lead(after: candidacy, &outputs) }
    }

    /// Raft paper, section 5.4.1: the log with the later last term, or else the longer one, is more up to date.
    private func isUpToDate(_ lastIndex: LogIndex, _ lastTerm: Term) -> Bool {
        lastTerm > log.lastTerm || (lastTerm == log.lastTerm && lastIndex >= log.lastIndex)
    }

    /// How far another node's wall clock is ahead of ours, in milliseconds. The time that the message took is neglected.
    func clockOffset(of wall: UInt64) -> Int64 {
        Int64(clamping: wall) - Int64(clamping: now.wall)
    }
}
