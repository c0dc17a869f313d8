/// The rules for sessions that own claims. Heartbeats are not among them: the leader hears them and proposes the end of a session
/// that was silent for too long (`Heartbeats` in `NodeEngine`).
extension BoardMachine {
    /// The error for a session that has ended, or was never opened.
    package static let owningSessionExpired = JobboardError(
        .sessionExpired, "the session that is to own this is gone; open a new one", reason: .owningSession)

    /// The slot of a session. Throws `session_expired`.
    func owningSession(_ key: SessionKey) throws(JobboardError) -> OwningSlot {
        guard let slot = owningSessions.slot(of: key) else { throw Self.owningSessionExpired }
        return slot
    }

    /// The slot of the session that will own a claim; nil if the claim has a lease. Throws `session_expired`, or `overloaded` if
    /// the session owns too much already.
    func sessionToOwn(_ key: SessionKey?) throws(JobboardError) -> OwningSlot? {
        guard let key else { return nil }
        let slot = try owningSession(key)
        guard owningSessions[slot].claims.count < limits.sessionClaims else {
            throw JobboardError(
                .overloaded, "session \(owningSessions[slot].number) owns \(limits.sessionClaims) claims, which is the limit")
        }
        return slot
    }

    /// How many jobs a claim may take.
    func claimLimit(_ want: ClaimNext, _ owner: OwningSlot?) -> Int {
        let count =
            want.names.isEmpty ? Int(want.count) : min(Int(want.count), max(1, limits.claimNameLookups / want.namesEffort))
        return owner.map { min(count, limits.sessionClaims - owningSessions[$0].claims.count) } ?? count
    }

    /// Whether the session that is to own a claim can. True for a claim with a lease.
    package func canOwn(_ want: ClaimNext) -> Bool {
        guard let key = want.session else { return true }
        return owningSessions.slot(of: key).map { owningSessions[$0].claims.count < limits.sessionClaims } ?? false
    }

    /// A session with this key may exist already. Throws `overloaded`.
    func planOwningSession(
        _ key: SessionKey, who: String, ttlMilliseconds: UInt32, principal: UInt64
    ) throws(JobboardError) -> Plan {
        if let slot = owningSessions.slot(of: key) { return .noOp(.sessionOpened(owningSessions[slot].number)) }
        guard owningSessions.count < limits.owningSessions else {
            throw JobboardError(.overloaded, "\(owningSessions.count) sessions own claims, which is the limit; try again later")
        }
        return .openOwningSession(key, who: who, ttlMilliseconds: ttlMilliseconds, principal: principal)
    }

    mutating func openOwningSession(_ key: SessionKey, who: String, ttlMilliseconds: UInt32, principal: UInt64) -> Outcome {
        sessions.lastID += 1
        owningSessions.add(
            OwningSession(
                number: sessions.lastID, key: key, who: who, ttlMilliseconds: ttlMilliseconds, openedOn: now,
                principal: principal))
        return .sessionOpened(sessions.lastID)
    }

    /// Gives all claims of a session back, as if each was abandoned, and ends it.
    mutating func closeOwningSession(_ slot: OwningSlot, events: inout [JobEvent]) -> Outcome {
        for claim in owningSessions[slot].claims {
            _ = abandon(claim.slot, delayMilliseconds: nil, failure: nil, events: &events)
        }
        owningSessions.remove(slot)
        return .sessionClosed
    }

    /// Ends a session that was silent for its time to live. Each of its claims counts as lost, as if its lease had expired.
    mutating func expireOwningSession(_ slot: OwningSlot, events: inout [JobEvent]) -> Outcome {
        for claim in owningSessions[slot].claims { endLease(claim.slot, into: &events) }
        owningSessions.remove(slot)
        return .sessionClosed
    }

    /// The entity as it would be registered, and its session's slot. Throws `session_expired` or `overloaded`.
    func registrable(_ new: NewEntity, _ key: SessionKey) throws(JobboardError) -> (slot: OwningSlot, old: Entity?) {
        let slot = try owningSession(key)
        let old = owningSessions[slot].entity(new.kind, new.name)
        let bytes = owningSessions.entityBytes + new.textBytes - (old?.content.textBytes ?? 0)
        guard
            old != nil
                || owningSessions[slot].entities.count < limits.sessionEntities && owningSessions.entityCount < limits.entities,
            bytes <= limits.entityBytes
        else { throw JobboardError(.overloaded, "no more entities can be registered") }
        return (slot, old)
    }

    mutating func register(_ new: NewEntity, in slot: OwningSlot) -> Outcome {
        let number = owningSessions[slot].number
        let who = owningSessions[slot].who
        owningSessions.register(Entity(new, session: number, worker: who, registeredOn: now), in: slot)
        return .sessionOpened(number)
    }
}

// What the leader needs to know of the sessions whose heartbeats it counts.
extension BoardMachine {
    /// A session, by the slot that it has on this node.
    package struct LiveSession: Sendable {
        package let number: UInt64
        package let ttlMilliseconds: UInt32
        package let claims: Int
        package let principal: UInt64
    }

    /// The number of sessions that own claims or can.
    package var owningSessionCount: Int { owningSessions.count }
    /// The number of slots that their sessions may have.
    package var owningSessionSlots: Int { owningSessions.capacity }
    package var entityCount: Int { owningSessions.entityCount }
    package var entityBytes: Int { owningSessions.entityBytes }
    /// The accounted size of these sessions, their claims and their entities.
    package var owningSessionBytes: Int { owningSessions.bytes }

    /// The session in a slot, which may be vacant.
    package func liveSession(in slot: Int) -> LiveSession? {
        let session = owningSessions[OwningSlot(slot)]
        guard session.number > 0 else { return nil }
        return LiveSession(
            number: session.number, ttlMilliseconds: session.ttlMilliseconds, claims: session.claims.count,
            principal: session.principal)
    }

    /// The fences of the claims that the session in a slot owns, in order.
    package func fences(ofSessionIn slot: Int) -> [UInt64] { owningSessions[OwningSlot(slot)].claims.map(\.fence) }

    /// The jobs of those claims, in the same order.
    package func jobs(ofSessionIn slot: Int) -> [ClaimedJob] {
        owningSessions[OwningSlot(slot)].claims.map { ClaimedJob(board: boardName(of: $0.slot), id: slots[$0.slot].id) }
    }

    /// The keys of the sessions that ended in the current block.
    package var endedSessions: [SessionKey] { owningSessions.ended }

    /// The shortest time to live of any of them; nil if there is none. Looks at all.
    package var shortestOwningTTL: UInt32? {
        (0..<owningSessionSlots).compactMap { liveSession(in: $0)?.ttlMilliseconds }.min()
    }

    package func owningSessionSlot(of number: UInt64) -> Int? { owningSessions.slot(of: number)?.offset }

    /// The slot of the session with this key; nil if there is none.
    package func owningSessionSlot(of key: SessionKey) -> Int? { owningSessions.slot(of: key)?.offset }
}
