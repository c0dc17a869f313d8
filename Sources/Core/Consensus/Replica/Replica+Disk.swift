import DequeModule

/// The writes that were ordered from the disk, how much is durable, and the messages that wait for it.
struct DiskOrder: Sendable {
    struct Pending: Sendable {
        var number: UInt64
        /// The last index of the log once the write is durable.
        var lastIndex: LogIndex
        var orderedAt: UInt64
        /// It changes the term or the vote.
        var isVote: Bool
    }

    struct DeferredMessage: Sendable {
        var number: UInt64
        var to: NodeID
        var message: Message
    }

    /// Everything up to here is on this node's stable storage.
    private(set) var durableIndex: LogIndex
    private(set) var nextNumber: UInt64 = 1
    private(set) var pending: Deque<Pending> = []
    private(set) var deferred: Deque<DeferredMessage> = []
    /// How long the last write took from its order, and when it became durable.
    private(set) var lastWrite: (duration: UInt64, end: UInt64) = (0, 0)

    init(durableIndex: LogIndex) {
        self.durableIndex = durableIndex
    }

    var isIdle: Bool { pending.isEmpty }
    var oldestOrderedAt: UInt64? { pending.first?.orderedAt }

    var hasPendingVote: Bool { pending.contains(where: \.isVote) }

    mutating func order(lastIndex: LogIndex, isVote: Bool, now: UInt64) -> UInt64 {
        defer { nextNumber += 1 }
        pending.append(Pending(number: nextNumber, lastIndex: lastIndex, orderedAt: now, isVote: isVote))
        return nextNumber
    }

    /// Entries from `index` on are being truncated, so no pending write makes them durable any more.
    mutating func truncate(from index: LogIndex) {
        durableIndex = min(durableIndex, index - 1)
        for offset in pending.indices { pending[offset].lastIndex = min(pending[offset].lastIndex, index - 1) }
    }

    /// Keeps a message until every write ordered so far is durable; returns false if no write is pending.
    mutating func deferUntilDurable(_ message: Message, to peer: NodeID) -> Bool {
        guard let last = pending.last else { return false }
        // A leader repeats its question for as long as this disk hangs.
        if let newest = deferred.last, newest.number == last.number, newest.to == peer, newest.message == message { return true }
        deferred.append(DeferredMessage(number: last.number, to: peer, message: message))
        return true
    }

    mutating func persisted(upTo number: UInt64, now: UInt64) -> [DeferredMessage] {
        invariant(number < nextNumber, "write \(number) was never ordered")
        if let first = pending.first, first.number <= number { lastWrite = (now - first.orderedAt, now) }
        while let first = pending.first, first.number <= number {
            durableIndex = max(durableIndex, first.lastIndex)
            pending.removeFirst()
        }
        var freed: [DeferredMessage] = []
        while let first = deferred.first, first.number <= number {
            freed.append(first)
            deferred.removeFirst()
        }
        return freed
    }
}

extension Replica {
    /// Everything up to here is on this node's stable storage.
    package var durableIndex: LogIndex { disk.durableIndex }

    mutating func persist(
        hardState: HardState? = nil, truncateFrom: LogIndex? = nil, reset: EntrySummary? = nil, entries: [Entry] = [],
        _ outputs: inout [ReplicaOutput]
    ) {
        let number = disk.order(lastIndex: log.lastIndex, isVote: hardState != nil, now: now.monotonic)
        outputs.append(
            .persist(
                LogWrite(
                    number: number, hardState: hardState, truncateFrom: truncateFrom, reset: reset, entries: entries,
                    commit: min(commit, log.lastIndex))))
    }

    mutating func probeDisk(_ outputs: inout [ReplicaOutput]) {
        let number = disk.order(lastIndex: log.lastIndex, isVote: false, now: now.monotonic)
        outputs.append(.persist(LogWrite(number: number, hardState: nil, truncateFrom: nil, entries: [], commit: 0)))
    }

    /// Sends a message that depends on the writes ordered so far, once they are durable.
    mutating func sendWhenDurable(_ message: Message, to peer: NodeID, _ outputs: inout [ReplicaOutput]) {
        if !disk.deferUntilDurable(message, to: peer) { outputs.append(.send(to: peer, message)) }
    }

    mutating func persisted(upTo number: UInt64, _ outputs: inout [ReplicaOutput]) {
        let hadPendingVote = disk.hasPendingVote
        for deferred in disk.persisted(upTo: number, now: now.monotonic) where isStillRelevant(deferred.message) {
            outputs.append(.send(to: deferred.to, deferred.message))
        }
        if hadPendingVote { voteWasSynced(after: disk.lastWrite.duration) }
        switch role {
        case .follower, .preCandidate: break
        case .candidate(let candidacy): countOwnVote(candidacy, &outputs)
        case .leader: advanceCommit(&outputs)
        }
    }

    /// Votes and acknowledgements of earlier terms are useless, so they are not sent.
    private func isStillRelevant(_ message: Message) -> Bool {
        switch message {
        case .requestVote(let question): question.term == term
        case .requestVoteReply(let reply): reply.term == term
        case .appendEntriesReply(let reply): reply.term == term
        case .preVote, .preVoteReply, .appendEntries, .heartbeat, .heartbeatReply, .readIndex, .readIndexReply,
            .snapshotOffer, .timeoutNow, .health:
            true
        }
    }
}
