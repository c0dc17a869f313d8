import DequeModule

/// The part of a replica's state that the exhaustive search compares: everything that its future depends on, and nothing else.
///
/// Left out are values that change no output while the search decides when time passes: the clocks, the random generator, the
/// election deadline and the attempts, from which it is computed, the times of the last ReadIndex and heartbeat, the clock
/// offsets (all wall clocks are equal in the search) and counters. Times are encoded as age classes, numbers of writes by their
/// order among the pending ones, and rounds by the waiting reads that they would confirm.
extension Replica {
    /// The age classes that the code distinguishes: up to one election timeout, up to two, and more.
    private func ageClass(since moment: UInt64) -> UInt64 {
        let age = now.monotonic - moment
        return age <= settings.electionTimeout ? 0 : age <= 2 * settings.electionTimeout ? 1 : 2
    }

    /// How many of the waiting reads a reply to this round would confirm.
    package func canonicalRound(_ round: UInt64) -> UInt64 {
        guard case .leader(let leadership) = role else { return 0 }
        return UInt64(leadership.reads.count { $0.round <= round })
    }

    /// The ReadIndex requests to which this follower awaits a reply, in order.
    package var askedReads: [(nonce: UInt64, read: UInt64)] {
        followerReads.waiting.map { ($0.nonce, $0.read) }
    }

    private func name(_ node: NodeID?, _ names: CanonicalNames) -> UInt64 {
        node.map { names.label($0) + 1 } ?? 0
    }

    package func encodeCanonically(_ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(hardState.term)
        hash.add(name(hardState.vote, names))
        hash.add(hardState.abstainsThrough)
        hash.add(log.lastIndex)
        hash.add(log.lastDigest.low)
        hash.add(log.cacheStart)
        hash.add(log.base.index)
        hash.add(snapshot?.index ?? 0)
        hash.add(snapshots.fetching?.snapshot.index ?? 0)
        hash.add(now.monotonic >= snapshots.nextFetch)
        hash.add(commit)
        hash.add(members.pendingIndex)
        hash.add(applied)
        hash.add(matchedThrough)
        hash.add(name(leader, names))
        hash.add(knownLeader.isHeard(within: settings.electionTimeout, now: now.monotonic))
        hash.add(UInt64(headroom.rawValue) << 1 | (fitness.isShuttingDown ? 1 : 0))
        hash.add(UInt64(followerReads.count))
        for read in followerReads.waiting { hash.add(names.name(read: read.read)) }
        encodeDisk(names, into: &hash)
        switch role {
        case .follower: hash.add(1)
        case .preCandidate(let granted):
            encode(granted.nodes, tag: 2, names, into: &hash)
            hash.add(granted.term)
        case .candidate(let candidacy): encode(candidacy.granted, tag: 3, names, into: &hash)
        case .leader(let leadership): encode(leadership, names, into: &hash)
        }
    }

    private func encode(_ nodes: Set<NodeID>, tag: UInt64, _ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(tag)
        hash.add(nodes.reduce(UInt64(0)) { $0 + 1 << (8 * names.label($1)) })
    }

    private func encodeDisk(_ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(disk.durableIndex)
        hash.add(UInt64(disk.pending.count))
        for write in disk.pending {
            hash.add(write.lastIndex)
            hash.add(ageClass(since: write.orderedAt))
        }
        hash.add(UInt64(disk.deferred.count))
        // Messages that wait for the same write are sent together, so their order does not matter: sort them by receiver.
        let order = disk.deferred.enumerated().map { (deferred: $1, key: ($1.number, name($1.to, names), $0)) }
        for (deferred, _) in order.sorted(by: { $0.key < $1.key }) {
            hash.add(disk.nextNumber - deferred.number)
            hash.add(name(deferred.to, names))
            deferred.message.encodeCanonically(round: 0, names, staleAge: settings.electionTimeout, into: &hash)
        }
    }

    private func encode(_ leadership: Leadership, _ names: CanonicalNames, into hash: inout CanonicalHash) {
        hash.add(4)
        hash.add(leadership.termStart)
        hash.add(leadership.recentCommit.index)
        hash.add(name(leadership.leadershipTransfer?.transferee, names))
        hash.add(leadership.leadershipTransfer?.isAsked ?? false)
        hash.add(leadership.leadershipTransfer.map { ageClass(since: $0.since) } ?? 0)
        hash.add(now.monotonic >= leadership.nextLeadershipTransfer)
        hash.add(UInt64(leadership.reads.count))
        for read in leadership.reads {
            switch read.origin {
            case .here(let number): hash.add(names.name(read: number) << 8)
            case .follower(let peer, let nonce): hash.add(name(peer, names) << 32 | names.name(nonce: nonce))
            }
            hash.add(read.index)
            hash.add(canonicalRound(read.round))
            hash.add(read.round <= leadership.round)
        }
        var followers = CanonicalHash()
        for (slot, member) in members.all.enumerated() where member != id {
            var follower = CanonicalHash()
            follower.add(names.label(member))
            encode(leadership.followers[slot], into: &follower)
            followers.merge(follower)
        }
        hash.add(followers)
    }

    private func encode(_ follower: Progress, into hash: inout CanonicalHash) {
        hash.add(follower.match)
        hash.add(follower.next)
        switch follower.mode {
        case .probing(let sentAt): hash.add(sentAt == nil ? 1 : 2 as UInt64)
        case .streaming: hash.add(3)
        case .loading: hash.add(4)
        case .installing: hash.add(5)
        }
        hash.add(UInt64(follower.inFlight.count))
        for flight in follower.inFlight {
            hash.add(flight.last)
            hash.add(ageClass(since: flight.sentAt))
        }
        hash.add(ageClass(since: follower.lastContact))
        hash.add(ageClass(since: follower.lastProgress))
        hash.add(follower.isRepeating)
        hash.add(UInt64(follower.headroom?.rawValue ?? 9))
        hash.add(follower.memory)
        hash.add(canonicalRound(follower.round))
    }
}

extension Message {
    /// `round`: the canonical value of the round of a heartbeat or its reply. `staleAge`: the age in milliseconds from which on
    /// the leader's oldest write makes followers stop counting it as alive.
    package func encodeCanonically(
        round: UInt64, _ names: CanonicalNames, staleAge: UInt64, into hash: inout CanonicalHash
    ) {
        switch self {
        case .preVote(let question): hash.add([1, question.term, question.lastIndex, question.lastTerm])
        case .preVoteReply(let reply): hash.add([2, reply.term, reply.askedTerm, reply.granted ? 1 : 0])
        case .requestVote(let question):
            hash.add([3, question.term, question.lastIndex, question.lastTerm, question.isLeadershipTransfer ? 1 : 0])
        case .requestVoteReply(let reply): hash.add([4, reply.term, reply.granted ? 1 : 0])
        case .appendEntries(let append):
            hash.add([5, append.term, append.previousIndex, append.previousTerm, append.previousDigest.low, append.commit])
            hash.add(UInt64(append.entries.count))
            for entry in append.entries { hash.add(entry.digest.low) }
        case .appendEntriesReply(let reply):
            switch reply.result {
            case .durable(let index): hash.add([6, reply.term, index])
            case .conflict(let at, let hintIndex, let hintTerm): hash.add([7, reply.term, at, hintIndex, hintTerm])
            case .installing(let pieces): hash.add([12, reply.term, pieces])
            }
        case .heartbeat(let heartbeat):
            let isStale = UInt64(heartbeat.oldestWriteAge) >= staleAge
            hash.add([8, heartbeat.term, round, heartbeat.commit, isStale ? 1 : 0])
        case .heartbeatReply(let reply):
            hash.add([9, reply.term, round, reply.durable, UInt64(reply.headroom.rawValue), reply.memory])
        case .readIndex(let question): hash.add([10, question.term, names.name(nonce: question.nonce)])
        case .readIndexReply(let reply): hash.add([11, reply.term, names.name(nonce: reply.nonce), reply.index])
        case .snapshotOffer(let offer): hash.add([13, offer.term, offer.snapshot.index, offer.snapshot.digest.low])
        case .timeoutNow(let order): hash.add([14, order.term, order.lastIndex])
        case .health(let report): hash.add([15, report.term, report.number])
        }
    }
}

extension CanonicalHash {
    fileprivate mutating func add(_ values: [UInt64]) {
        for value in values { add(value) }
    }
}
