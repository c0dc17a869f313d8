import BoardState

/// When this leader last heard of each session that owns claims, and which of them it has proposed to end.
///
/// Only the leader's memory has this, so heartbeats cost no log entry. Silence counts only while clients could be heard: it
/// starts again when the node begins to lead, when it hears a quorum again, and after its ticks had a gap, as when the machine
/// was suspended. So every session then has its full time to live once more.
struct Heartbeats: Sendable {
    private struct Record: Sendable {
        /// The session's number; 0 for none.
        var session: UInt64 = 0
        var heard: UInt64 = 0
        /// Its end is proposed and not applied yet. It must not be told that it lives.
        var isExpiring = false
    }

    /// By the slots that sessions have on this node.
    private var records: [Record] = []
    /// Silence before this time doesn't count, in monotonic milliseconds.
    private var countsFrom: UInt64 = 0
    private var lastTick: UInt64?
    /// The slot with which the next tick begins.
    private var next = 0

    /// Clients can't be heard at present.
    mutating func interrupt() { lastTick = nil }

    /// To be called with each tick of a leader that can hear its clients.
    mutating func tick(at now: UInt64, in machine: borrowing BoardMachine) {
        defer { lastTick = now }
        guard let lastTick else {
            countsFrom = now
            return
        }
        // No time to live is shorter than a second.
        guard now - lastTick > 250, let shortest = machine.shortestOwningTTL, now - lastTick > UInt64(shortest) / 4 else {
            return
        }
        countsFrom = now
    }

    mutating func heard(_ session: BoardMachine.LiveSession, in slot: Int, at now: UInt64) {
        while records.count <= slot { records.append(Record()) }
        if records[slot].session != session.number { records[slot] = Record(session: session.number) }
        records[slot].heard = max(records[slot].heard, now)
    }

    func isExpiring(_ session: UInt64, in slot: Int) -> Bool {
        slot < records.count && records[slot].session == session && records[slot].isExpiring
    }

    /// How long the session has been silent; nil if it is not known yet.
    func silence(of session: UInt64, in slot: Int, at now: UInt64) -> UInt64? {
        guard slot < records.count, records[slot].session == session else { return nil }
        return now - min(now, records[slot].heard)
    }

    /// The sessions that were silent for their time to live. Looks at no more than `slots` of them, and those that it returns own
    /// about `claims` claims at most; later calls return the others.
    ///
    /// A session whose principal is not among `principals` can't send another heartbeat, so its time is up at once.
    mutating func silentSessions(
        at now: UInt64, in machine: borrowing BoardMachine, slots: Int, claims: Int, principals: Set<UInt64>? = nil
    ) -> [UInt64] {
        guard machine.owningSessionCount > 0 else { return [] }
        var silent: [UInt64] = []
        var owned = 0
        for _ in 0..<min(slots, machine.owningSessionSlots) where owned < claims {
            if next >= machine.owningSessionSlots { next = 0 }
            defer { next += 1 }
            guard let session = machine.liveSession(in: next) else { continue }
            guard next < records.count, records[next].session == session.number else {
                heard(session, in: next, at: now)
                continue
            }
            let since = max(records[next].heard, countsFrom)
            let isRevoked = session.principal != 0 && principals?.contains(session.principal) == false
            guard !records[next].isExpiring, isRevoked || now >= since + UInt64(session.ttlMilliseconds) else { continue }
            records[next].isExpiring = true
            silent.append(session.number)
            owned += session.claims
        }
        return silent
    }
}
