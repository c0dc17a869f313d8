extension BoardMachine {
    /// Throws `session_expired`.
    @inline(__always)
    func sessionSlot(of id: UInt64) throws(JobboardError) -> SessionSlot {
        guard let slot = sessions.slot(of: id) else { throw Self.sessionExpired(id) }
        return slot
    }

    static func sessionExpired(_ id: UInt64) -> JobboardError {
        JobboardError(.sessionExpired, "session \(id) is gone; open a new one")
    }

    /// If the table is full, new sessions are refused: existing ones are never evicted.
    func planSession(_ key: SessionKey, ttlMilliseconds: UInt32, in session: UInt64) throws(JobboardError) -> Plan {
        guard session == 0 else { throw JobboardError(.invalidArgument, "a session can't be opened under another session") }
        try validator.check(.openSession(key, ttlMilliseconds: ttlMilliseconds))
        if let slot = sessions.slot(of: key) { return .renewSession(slot) }
        guard sessions.count < limits.sessions else {
            throw JobboardError(.overloaded, "the cluster has \(sessions.count) sessions, which is the limit; try again later")
        }
        return .openSession(key, ttlMilliseconds: ttlMilliseconds)
    }

    /// Returns the id of the new session.
    mutating func openSession(_ key: SessionKey, ttlMilliseconds: UInt32) -> UInt64 {
        let hasRoom = !hasManySessions
        let slot = sessions.open(key, ttlMilliseconds: ttlMilliseconds, now: now)
        sessions[slot].hasFullLife = hasRoom
        armSession(slot)
        return sessions[slot].id
    }

    mutating func closeSession(_ slot: SessionSlot) {
        sessions.timers.remove(sessionTimer(slot))
        sessions.close(slot)
    }

    /// When the session expires if it gets no further command; nil if there is no such session.
    package func sessionDeadline(_ id: UInt64) -> JobTimestamp? {
        sessions.slot(of: id).map { sessions[$0].deadline }
    }

    /// The id of the session with this key.
    package func session(with key: SessionKey) -> UInt64? { sessions.slot(of: key).map { sessions[$0].id } }

    package func hasSession(_ id: UInt64) -> Bool { sessions.slot(of: id) != nil }

    /// Whether the sessions, or the answers that they keep, take more than half of the room for them.
    var hasManySessions: Bool {
        sessions.count > limits.sessions / 2 || sessions.keptBytes > limits.retainedBytes / 2
    }

    /// The number of live sessions.
    package var sessionCount: Int { sessions.count }
}
