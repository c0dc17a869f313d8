extension BoardMachine {
    /// The next time that must be logged, even if there is nothing else to log. A session that numbers requests ends with any
    /// later entry, since no client waits for that, unless the sessions take much room. So an idle cluster writes nothing for
    /// idle clients.
    package var nextDeadline: JobTimestamp? {
        guard deferred.isEmpty else { return now }
        return firstTimer(withSessions: hasManySessions).map { JobTimestamp(milliseconds: $0.deadline) }
    }

    private func firstTimer(withSessions: Bool) -> Timer? {
        guard withSessions, let session = sessions.timers.first else { return timers.first }
        return timers.first.map { min($0, session) } ?? session
    }

    /// Fires due timers, ordered by deadline, then kind, then posting position, which is the same order on every node.
    mutating func fireTimers(into events: inout [JobEvent]) {
        var left = limits.timersPerBlock
        let endsSessions = now >= sessions.noneEndsBefore || hasManySessions
        while left > 0, let first = firstTimer(withSessions: endsSessions), first.deadline <= now.milliseconds {
            left -= fire(first, into: &events)
        }
    }

    /// To be called before the log time advances. If the log was idle, only its leader knows which clients still use their
    /// sessions: those that wait for a job write nothing. So the first job after a pause must not end their sessions; they get a
    /// minute to use them.
    mutating func spareSessions(until time: JobTimestamp) {
        guard now.milliseconds > 0, time > now.adding(milliseconds: Self.idleLog) else { return }
        sessions.noneEndsBefore = time.adding(milliseconds: Self.sparedTime)
    }

    /// The log was idle if it has no entry for this long, in milliseconds.
    private static let idleLog: Int64 = 10_000
    private static let sparedTime: Int64 = 60_000

    /// The timer is removed by the change that it causes, as it would be if that happened before the deadline. Returns how many
    /// jobs were looked at, at least 1.
    private mutating func fire(_ timer: Timer, into events: inout [JobEvent]) -> Int {
        switch timer.owner {
        case .job(let slot, .lease): endLease(slot, into: &events)
        case .job(let slot, .delay):
            disarmDelay(slot)
            if slots[slot].extras?.values.turn != nil, !slots[slot].has(.keepsTurn) {
                // The event gives the job a position behind all that were posted during its backoff.
                sendToBack(slot)
                if slots[slot].turn > lastPosition { emit(.changed, slot, into: &events) }
            }
            becomeReadyAfterOlderVersions(slot)
        case .job(let slot, .expiry):
            disarmExpiry(slot)
            if slots[slot].state == .unclaimed { expire(slot, into: &events) }
        case .job(let slot, .run):
            _ = abandon(slot, delayMilliseconds: nil, failure: Self.ranTooLong, isByOwner: false, events: &events)
        case .job(let slot, .step): return max(1, settleDueSteps(of: slot, into: &events))
        case .session(let slot): closeSession(slot)
        case .board(let board, .pause): endPause(timer, of: board, into: &events)
        case .board(let board, .memory): return max(1, tendMemory(of: board))
        case .board(let board, .trash): return max(1, sweepTrash(of: board, into: &events))
        case .board(let board, .key): endKey(timer, on: board)
        case .board(let board, .sharedRate): endSharedWait(timer, on: board)
        case .group(let index):
            let isOver = groups[index].limits.pause?.until.map { $0 <= now } ?? false
            if isOver { resume(group: index, into: &events) } else { reconsider(group: index) }
        }
        return 1
    }

    /// A timer of a job. It must be removed before the job's field with the deadline changes.
    @inline(__always)
    func timer(_ kind: Timer.OfJob, _ deadline: JobTimestamp, of slot: Slot) -> Timer {
        Timer(deadline: deadline.milliseconds, position: slots[slot].position, owner: .job(slot, kind))
    }

    /// Removes the timer of a claim, or the claim from the session that owns it. To be called before the claim ends, or its lease
    /// changes.
    @inline(__always)
    mutating func disarmLease(_ slot: Slot) {
        switch slots[slot].claimEnd {
        case .lease(let end): timers.remove(timer(.lease, end, of: slot))
        case .session(let number): owningSessions.released(fence: slots[slot].fence ?? 0, of: number)
        case nil: break
        }
    }

    /// Removes the timer of an unclaimed job that is not ready.
    @inline(__always)
    mutating func disarmDelay(_ slot: Slot) {
        if let end = slots[slot].notBefore, !slots[slot].isBlocked { timers.remove(timer(.delay, end, of: slot)) }
    }

    /// Arms the timer of a job that has an expiry time.
    @inline(__always)
    mutating func armExpiry(_ slot: Slot) {
        guard let moment = slots[slot].expiresOn else { return }
        slots[slot].expiryArmed = true
        timers.insert(timer(.expiry, moment, of: slot))
    }

    /// Removes the expiry timer of a job, if it has one.
    @inline(__always)
    mutating func disarmExpiry(_ slot: Slot) {
        guard slots[slot].expiryArmed, let end = slots[slot].expiresOn else { return }
        slots[slot].expiryArmed = false
        timers.remove(timer(.expiry, end, of: slot))
    }

    /// Moves the timer of a session that was used, if its deadline has changed.
    @inline(__always)
    mutating func rearmSession(_ slot: SessionSlot) {
        guard sessions[slot].deadline.milliseconds != sessions[slot].armed else { return }
        sessions.timers.remove(sessionTimer(slot))
        armSession(slot)
    }

    /// Arms the timer of a session that has none.
    mutating func armSession(_ slot: SessionSlot) {
        sessions[slot].armed = sessions[slot].deadline.milliseconds
        sessions.timers.insert(sessionTimer(slot))
    }

    func sessionTimer(_ slot: SessionSlot) -> Timer {
        Timer(deadline: sessions[slot].armed, position: sessions[slot].id, owner: .session(slot))
    }
}
