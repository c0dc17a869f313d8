extension BoardMachine {
    static func sessionExpired(_ id: UInt64) -> JobboardError {
        JobboardError(.sessionExpired, "session \(id) is gone; open a new one")
    }

    /// The checks of `openSession`, used by both `precheck` and `apply`.
    func refusalToOpen(_ call: SessionCommand) -> JobboardError? {
        if call.session != 0 {
            return JobboardError(.invalidArgument, "a session can't be opened under another session")
        }
        if let error = validate(call.command) { return error }
        guard case .openSession(let key, _) = call.command else { return nil }
        guard sessions.slot(of: key) != nil || sessions.count < limits.sessions else {
            return JobboardError(.overloaded, "the cluster has \(sessions.count) sessions, which is the limit; try again later")
        }
        return nil
    }

    /// Opens a session, or renews the existing one with this key. If the table is full, new sessions are refused: existing ones
    /// are never evicted.
    mutating func openSession(_ key: SessionKey, ttlMilliseconds: UInt32, _ call: SessionCommand) -> Outcome {
        if let error = refusalToOpen(call) { return .refused(error) }
        if let slot = sessions.slot(of: key) {
            sessions.touch(slot, now: now)
            rearmSession(slot)
            return .sessionOpened(sessions[slot].id)
        }
        let hasRoom = !hasManySessions
        let slot = sessions.open(key, ttlMilliseconds: ttlMilliseconds, now: now)
        sessions[slot].hasFullLife = hasRoom
        armSession(slot)
        return .sessionOpened(sessions[slot].id)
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
