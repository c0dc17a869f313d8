extension Replica {
    /// Sets a random time, counted from now, at which this node will next start a pre-vote.
    mutating func resetElectionDeadline() {
        election.reset(now: now.monotonic, settings, headroom: headroom)
        if isSick { election.postpone(until: election.deadline + settings.electionTimeout) }
    }

    /// A leader was heard within an election timeout, and its connection has not been lost since (dissertation, section 4.2.3:
    /// a server that hears a leader does not help to depose it).
    private var hasLiveLeader: Bool {
        if case .leader = role { return true }
        if isInGrace, knownLeader.lastContact != nil { return true }
        return knownLeader.isHeard(within: settings.electionTimeout, now: now.monotonic)
    }

    /// The leader's process has most likely ended. The followers start their pre-votes one after another, in the order of the
    /// configuration, so that they don't split the vote.
    mutating func leaderConnectionLost() {
        guard knownLeader.lastContact != nil, let own = members.offset(of: id) else { return knownLeader.connectionLost() }
        knownLeader.connectionLost()
        let rank = members.voterOffsets.count { $0 < own && members.all[$0] != leader }
        // Healthy nodes with enough disk headroom try first.
        let turn = rank + (headroom.isShort || isSick ? members.voterOffsets.count : 0)
        election.hurry(turn: turn, now: now.monotonic, settings)
    }

    /// Asks all peers whether an election would succeed, without changing their state (dissertation, section 9.6).
    mutating func startPreVote(_ outputs: inout [ReplicaOutput]) {
        follow(nil, term: term, &outputs)
        election.retry(now: now.monotonic, settings)
        guard members.mayStand else { return }
        let wanted = hardState.nextFreeTerm
        role = .preCandidate(granted: PreVotes(nodes: [id], term: wanted))
        if members.isOnlyVoter { return startElection(in: wanted, &outputs) }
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
        guard case .preCandidate(var granted) = role, reply.granted, reply.askedTerm > term, configuration.isVoter(from)
        else { return }
        granted.nodes.insert(from)
        granted.term = max(granted.term, reply.askedTerm)
        role = .preCandidate(granted: granted)
        if configuration.isQuorum(granted.nodes.contains) { startElection(in: granted.term, &outputs) }
    }

    /// `isLeadershipTransfer`: the leader asked for this election.
    mutating func startElection(in wanted: Term, isLeadershipTransfer: Bool = false, _ outputs: inout [ReplicaOutput]) {
        precondition(wanted >= hardState.nextFreeTerm, "node \(id) stands in term \(wanted), in which it may have voted")
        hardState = hardState.entering(wanted, vote: id)
        matchedThrough = 0
        setLeader(nil, because: isLeadershipTransfer ? .transfer : leaderLoss, &outputs)
        role = .candidate(Candidacy())
        // Our own vote counts once it is durable, like any other. RequestVote is also deferred until then: if a voter loses the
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
        candidacy.granted.insert(id)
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
        guard case .candidate(var candidacy) = role, reply.term == term, reply.granted, configuration.isVoter(from)
        else { return }
        if candidacy.granted.insert(from).inserted { candidacy.clockOffsets.append(clockOffset(of: reply.wall)) }
        decide(candidacy, &outputs)
    }

    private mutating func decide(_ candidacy: Candidacy, _ outputs: inout [ReplicaOutput]) {
        role = .candidate(candidacy)
        if configuration.isQuorum(candidacy.granted.contains) { lead(after: candidacy, &outputs) }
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
