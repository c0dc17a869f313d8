/// A read that waits at the leader for a read round (dissertation, section 6.4).
struct LeaderRead: Sendable, Equatable {
    enum Origin: Sendable, Equatable {
        /// A client of this node sent the read.
        case here(UInt64)
        /// A follower sent ReadIndex.
        case follower(NodeID, nonce: UInt64)
    }

    var origin: Origin
    /// The commit index when the read arrived; nil until the term's first entry is committed.
    var index: LogIndex?
    /// The read may be answered once a majority has answered this round.
    var round: UInt64
}

extension Replica {
    mutating func startRead(_ read: UInt64, _ outputs: inout [ReplicaOutput]) {
        if isLeader { return startRead(.here(read), &outputs) }
        guard let leader, followerReads.count < settings.maxPendingReads else { return outputs.append(.readFailed(read)) }
        let nonce = followerReads.add(read, now: now.monotonic)
        outputs.append(.send(to: leader, .readIndex(ReadIndex(term: term, nonce: nonce))))
    }

    /// On the leader, the read waits for a round that starts after the read arrived.
    private mutating func startRead(_ origin: LeaderRead.Origin, _ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role else { return }
        guard leadership.reads.count < settings.maxPendingReads else {
            if case .here(let read) = origin { outputs.append(.readFailed(read)) }
            return
        }
        let open = commit >= leadership.termStart
        let roundIsInFlight = leadership.reads.contains { $0.round <= leadership.round }
        leadership.reads.append(
            LeaderRead(origin: origin, index: open ? commit : nil, round: leadership.round + 1))
        role = .leader(leadership)
        // One round confirms all reads that arrived before it started. The next round starts when it is complete.
        if !roundIsInFlight { sendHeartbeats(&outputs) }
    }

    /// Once the term's first entry is committed, reads that arrived earlier get the commit index.
    mutating func startParkedReads(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role, commit >= leadership.termStart else { return }
        var found = false
        for offset in leadership.reads.indices where leadership.reads[offset].index == nil {
            leadership.reads[offset].index = commit
            found = true
        }
        guard found else { return }
        role = .leader(leadership)
        finishReads(&outputs)
    }

    mutating func finishReads(_ outputs: inout [ReplicaOutput]) {
        guard case .leader(var leadership) = role, !leadership.reads.isEmpty else { return }
        let answered = members.quorumValue(own: leadership.round) { leadership.followers[$0].round }
        var waiting: [LeaderRead] = []
        for read in leadership.reads {
            guard read.round <= answered, let index = read.index else {
                waiting.append(read)
                continue
            }
            switch read.origin {
            case .here(let number): outputs.append(.readReady(number, index: index))
            case .follower(let peer, let nonce):
                outputs.append(.send(to: peer, .readIndexReply(ReadIndexReply(term: term, nonce: nonce, index: index))))
            }
        }
        let finished = waiting.count < leadership.reads.count
        leadership.reads = waiting
        role = .leader(leadership)
        if finished, waiting.contains(where: { $0.round > leadership.round }) { sendHeartbeats(&outputs) }
    }

    func failReads(of leadership: Leadership, _ outputs: inout [ReplicaOutput]) {
        for read in leadership.reads {
            if case .here(let number) = read.origin { outputs.append(.readFailed(number)) }
        }
    }

    mutating func receive(_ question: ReadIndex, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        if question.term > term { return follow(nil, term: question.term, &outputs) }
        startRead(.follower(from, nonce: question.nonce), &outputs)
    }

    mutating func receive(_ reply: ReadIndexReply, from: NodeID, _ outputs: inout [ReplicaOutput]) {
        guard let read = followerReads.take(nonce: reply.nonce) else { return }
        outputs.append(.readReady(read, index: reply.index))
        // Advance the commit index now: otherwise the read would wait for the leader's next heartbeat.
        if reply.term == term, leader == from { follow(commit: reply.index, &outputs) }
    }

    /// Repeats the ReadIndex requests that got no reply, or fails all reads if no leader is known.
    mutating func repeatFollowerReads(_ outputs: inout [ReplicaOutput]) {
        guard let leader else {
            for read in followerReads.removeAll() { outputs.append(.readFailed(read)) }
            return
        }
        for nonce in followerReads.repeated(after: settings.heartbeat, now: now.monotonic) {
            outputs.append(.send(to: leader, .readIndex(ReadIndex(term: term, nonce: nonce))))
        }
    }
}
