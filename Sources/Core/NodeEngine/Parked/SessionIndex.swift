import BoardState
import Consensus
import DequeModule

/// Finds the parked claims of a session that owns claims, so that its end can answer them. A session can have very many, so
/// they are handed out one at a time.
struct SessionIndex: Sendable {
    /// Only looked up, never walked.
    private var tickets = SplitDictionary<SessionKey, SortedPages<UInt64>>()
    /// Tickets of sessions that have ended. The claims of some may have ended since.
    private var orphaned: Deque<SortedPages<UInt64>> = []

    var isEmpty: Bool { tickets.isEmpty }
    var hasOrphaned: Bool { !orphaned.isEmpty }

    mutating func insert(_ ticket: UInt64, for session: SessionKey) { tickets[session, default: SortedPages()].insert(ticket) }

    mutating func remove(_ ticket: UInt64, of session: SessionKey) {
        guard tickets[session]?.removeIfPresent(ticket) == true else { return }
        if tickets[session]?.isEmpty == true { tickets[session] = nil }
    }

    mutating func ended(_ session: SessionKey) {
        if let ended = tickets.removeValue(forKey: session) { orphaned.append(ended) }
    }

    mutating func popOrphaned() -> UInt64? {
        guard let ticket = orphaned.first?.first else { return nil }
        orphaned[0].removeFirst()
        if orphaned[0].isEmpty { orphaned.removeFirst() }
        return ticket
    }

    func checkInvariants(_ machine: BoardMachine) {
        tickets.forEach { session, _ in
            invariant(machine.owningSessionSlot(of: session) != nil, "a claim waits for a session that has ended")
        }
    }
}
