/// The state that only a leader has.
package struct Leadership: Sendable, Equatable {
    struct RecentCommit: Sendable, Equatable {
        var index: LogIndex = 0
        var since: UInt64 = 0
    }

    /// In the order of `Members.all`. The leader's own element is not used.
    package var followers: [Progress]
    /// The index of the first entry of this leader's term. Reads wait until it is committed.
    package let termStart: LogIndex
    /// The last read round sent.
    var round: UInt64 = 0
    var lastHeartbeat: UInt64
    /// Reads waiting for a round, in the order of their rounds.
    var reads: [LeaderRead] = []
    /// The median of the offsets of the voters' known wall clocks to the leader's, in milliseconds.
    var medianClockOffset: Int64
    var leadershipTransfer: LeadershipTransfer?
    /// No leadership transfer begins before this time.
    var nextLeadershipTransfer: UInt64 = 0
    /// While learners catch up: the commit index up to an election timeout ago. A learner that has it is keeping up.
    var recentCommit = RecentCommit()
}

extension Replica {
    /// Whether a write proposed now is likely to be committed: a majority answered within an election timeout. This is the
    /// first stage of check-quorum; in the second, the leader steps down (dissertation, section 6.2).
    package var acceptsWrites: Bool {
        guard case .leader(let leadership) = role else { return false }
        return now.monotonic - lastQuorum(leadership) <= settings.electionTimeout
    }

    /// Whether this leader's first entry is committed, so that its state is up to date.
    package var isTermStartCommitted: Bool {
        guard case .leader(let leadership) = role else { return false }
        return commit >= leadership.termStart
    }

    mutating func lead(after candidacy: Candidacy, _ outputs: inout [ReplicaOutput]) {
        invariant(leader == nil, "a leader of term \(term) is known already")
        let progress = Progress(next: log.lastIndex + 1, now: now.monotonic)
        let offset = Self.median(candidacy.clockOffsets + (configuration.isVoter(id) ? [0] : []))
        role = .leader(
            Leadership(
                followers: members.all.map { _ in progress }, termStart: log.lastIndex + 1,
                lastHeartbeat: now.monotonic, medianClockOffset: offset))
        setLeader(id, because: .newerTerm, &outputs)
        matchedThrough = log.lastIndex
        append(.termStart, payload: [], commandCount: 0, &outputs)
        sendHeartbeats(&outputs)
    }

    mutating func propose(_ kind: EntryKind, payload: [UInt8], commandCount: UInt32, _ outputs: inout [ReplicaOutput]) {
        invariant(isLeader, "only a leader is asked to append")
        append(kind, payload: payload, commandCount: commandCount, &outputs)
    }

    private mutating func append(
        _ kind: EntryKind, payload: [UInt8], commandCount: UInt32, _ outputs: inout [ReplicaOutput]
    ) {
        let entry = blockEncoder.seal(
            EntryDraft(
                kind: kind, term: term, index: log.lastIndex + 1, time: stamp(), firstCommand: log.nextCommand,
                commandCount: commandCount, parent: log.lastDigest, payload: payload))
        log.append(entry)
        clock.stored(at: now.monotonic)
        matchedThrough = log.lastIndex
        persist(entries: [entry], &outputs)
        sendAppends(&outputs)
    }

    /// The log time for the next entry: the median of the known wall clocks. While that is behind the last entry's time, log
    /// time continues from there, more slowly than real time (`LogClock`).
    ///
    /// Because of the median, one node whose clock is set to the year 2100 does not end every lease when it becomes leader. And
    /// because log time continues, it does not stand still after a majority's clocks were ahead and are corrected.
    package func stamp() -> UInt64 {
        guard case .leader(let leadership) = role else { return log.lastTime }
        let agreed = Int64(clamping: now.wall) &+ leadership.medianClockOffset
        guard settings.timePassesWithoutClocks else { return max(log.lastTime, UInt64(max(0, agreed))) }
        return max(clock.earliest(after: log.lastTime, at: now.monotonic), UInt64(max(0, agreed)))
    }

    /// How far the last entry's log time is ahead of the median wall clock, in milliseconds; 0 if this node does not lead.
    package var logTimeAhead: UInt64 {
        guard case .leader(let leadership) = role else { return 0 }
        let agreed = UInt64(max(0, Int64(clamping: now.wall) &+ leadership.medianClockOffset))
        return log.lastTime - min(log.lastTime, agreed)
    }

    /// The lower median: log time that is late only delays deadlines, but log time that is early would end leases too soon.
    static func median(_ offsets: [Int64]) -> Int64 {
        offsets.sorted()[(offsets.count - 1) / 2]
    }

    mutating func leaderTick(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(let leadership) = role else { return }
        if diskHangs(leadership) {
            nameSuccessor(leadership, needing: log.lastIndex, &outputs)
            return follow(nil, term: term, because: .slowDisk, &outputs)
        }
        if now.monotonic - lastQuorum(leadership) > 2 * settings.electionTimeout, !isInGrace {
            // The followers may still hear this leader.
            nameSuccessor(leadership, needing: commit, &outputs)
            return follow(nil, term: term, because: .lostQuorum, &outputs)
        }
        if now.monotonic - leadership.lastHeartbeat >= settings.heartbeat { sendHeartbeats(&outputs) }
        retryStuckFollowers(&outputs)
        sendAppends(&outputs)
        considerLeadershipTransfer(&outputs)
        continueChange(&outputs)
    }

    /// The oldest write has been pending for so long that another node should lead.
    private func diskHangs(_ leadership: Leadership) -> Bool {
        excessWriteAge(leadership) > 2 * settings.electionTimeout && !members.isOnlyVoter
    }

    /// The latest time such that a majority, this node included, was heard then or later.
    private func lastQuorum(_ leadership: Leadership) -> UInt64 {
        members.quorumValue(own: now.monotonic) { leadership.followers[$0].lastContact }
    }

    mutating func sendHeartbeats(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role else { return }
        leadership.round += 1
        leadership.lastHeartbeat = now.monotonic
        role = .leader(leadership)
        let age = UInt32(clamping: excessWriteAge(leadership))
        broadcast(
            .heartbeat(Heartbeat(term: term, round: leadership.round, commit: commit, oldestWriteAge: age)), &outputs)
        finishReads(&outputs)
    }

    /// The leader's state and the follower's index in it, if the reply belongs to this term. A reply of a later term makes this
    /// node step down.
    private mutating func follower(_ from: NodeID, term replyTerm: Term, _ outputs: inout [ReplicaOutput]) -> (Leadership, Int)? {
        if replyTerm > term {
            follow(nil, term: replyTerm, &outputs)
            return nil
        }
        guard replyTerm == term, case .leader(let leadership) = role, let slot = members.offset(of: from) else {
            return nil
        }
        return (leadership, slot)
    }

    mutating func receive(_ reply: AppendEntriesReply, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard case (var leadership, let slot)? = follower(from, term: reply.term, &outputs) else { return }
        // As in `send`.
        role = .follower
        if case .durable = reply.result { leadership.followers[slot].lastContact = now.monotonic }
        switch reply.result {
        case .durable(let index):
            guard acknowledge(index, &leadership.followers[slot], from, &outputs) else {
                role = .leader(leadership)
                return
            }
            switch leadership.followers[slot].mode {
            case .probing, .installing: leadership.followers[slot].mode = .streaming
            case .streaming, .loading: break
            }
        case .installing(let pieces):
            if pieces > leadership.followers[slot].pieces || pieces == 0 {
                leadership.followers[slot].lastProgress = now.monotonic
                leadership.followers[slot].lastContact = now.monotonic
            }
            leadership.followers[slot].pieces = pieces
        case .conflict(let at, let hintIndex, let hintTerm):
            let follower = leadership.followers[slot]
            // Ignore late replies to earlier probes: they don't tell where the logs agree now.
            guard at > follower.match, at < follower.next, hintIndex >= 1, hintIndex <= at + 1 else { break }
            let guess = hintTerm == 0 ? hintIndex : max(hintIndex, log.lastIndex(ofTermAtMost: hintTerm) + 1)
            leadership.followers[slot].startProbing(from: max(follower.match + 1, min(guess, at)))
        }
        role = .leader(leadership)
        advanceCommit(&outputs)
        send(to: from, slot, &outputs)
        finishLeadershipTransfer(&outputs)
    }

    mutating func receive(_ reply: HeartbeatReply, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard case (var leadership, let slot)? = follower(from, term: reply.term, &outputs) else { return }
        var follower = leadership.followers[slot]
        follower.round = max(follower.round, min(reply.round, leadership.round))
        follower.clockOffset = clockOffset(of: reply.wall)
        follower.headroom = reply.headroom
        follower.memory = reply.memory
        guard acknowledge(reply.durable, &follower, from, &outputs) else { return }
        // A follower that answers heartbeats but accepts no entries does not count towards the quorum. So a leader whose UDP
        // works but whose TCP does not steps down.
        if now.monotonic - follower.lastProgress <= progressTimeout(of: follower) { follower.lastContact = now.monotonic }
        // The follower restarted and does not know how far its log equals ours, so it can't advance its commit index. An empty
        // AppendEntries tells it.
        if reply.durable < follower.match, follower.inFlight.isEmpty, follower.match >= log.base.index {
            outputs.append(.send(to: from, append(after: follower.match, [])))
        }
        leadership.followers[slot] = follower
        leadership.medianClockOffset = medianClockOffset(leadership)
        role = .leader(leadership)
        advanceCommit(&outputs)
        finishReads(&outputs)
        send(to: from, slot, &outputs)
    }

    func medianClockOffset(_ leadership: Leadership) -> Int64 {
        let offsets = members.voterOffsets.compactMap { members.all[$0] == id ? 0 : leadership.followers[$0].clockOffset }
        // Until another voter answers a heartbeat, the median from the election is better than this node's clock alone.
        return offsets.count < min(2, members.voterOffsets.count) ? leadership.medianClockOffset : Self.median(offsets)
    }

    private func acknowledge(
        _ index: LogIndex, _ follower: inout Progress, _ from: NodeID, _ outputs: inout [ReplicaOutput]
    ) -> Bool {
        guard index <= log.lastIndex else {
            outputs.append(.halt("node \(from) acknowledges entry \(index), but the log ends at \(log.lastIndex)"))
            return false
        }
        let before = follower.match
        follower.acknowledged(index)
        follower.noteProgress(before: before, last: log.lastIndex, now: now.monotonic)
        return true
    }
}

extension Replica {
    /// The index up to which a peer's log is known to be durable and equal to ours; 0 if this node does not lead.
    package func knownDurable(at peer: NodeID) -> LogIndex {
        guard case .leader(let leadership) = role, let slot = members.offset(of: peer) else { return 0 }
        return leadership.followers[slot].match
    }
}
