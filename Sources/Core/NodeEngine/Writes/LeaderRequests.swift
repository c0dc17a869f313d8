import BoardRules
import Consensus

/// The requests that a node handles as leader: the writes and claims that it has accepted, and those that it has answered without
/// a log entry. Empty while the node does not lead.
struct LeaderRequests: Sendable {
    /// What a leader logs of its own accord. Each duty has one entry in flight at a time.
    enum Duty: Int, CaseIterable, Sendable {
        case bulk, storedPurge, schedules, archivePlan, resultMoves, holds, sessionExpiry, testClock
    }

    /// The term that this node leads; 0 while it does not.
    private(set) var term: Term = 0
    var writes: PendingWrites
    var claims: ClaimQueue
    var noOpAnswers = NoOpAnswers()
    var heartbeats = Heartbeats()
    var bulk = BulkSteps()
    var storedPurges = StoredPurgeSteps()
    var schedules = ScheduleSteps()
    var moves = ResultMoves()
    /// By duty: the last entry that was proposed for it.
    private var entries: [LogIndex] = Duty.allCases.map { _ in 0 }

    /// Whose requests ended with the leadership, in the order in which they are told.
    struct Ended {
        /// The next leader can take these requests: they were not proposed.
        var unproposed: [ClientReference] = []
        /// The next leader may commit these requests, so their outcome is unknown.
        var proposed: [ClientReference] = []
        /// Claims that were parked or awaited an index. They were not proposed either.
        var waiting: [ClientReference] = []
    }

    init(_ settings: EngineSettings) {
        writes = PendingWrites(settings)
        claims = ClaimQueue(settings)
    }

    subscript(duty: Duty) -> LogIndex {
        get { entries[duty.rawValue] }
        set { entries[duty.rawValue] = newValue }
    }

    mutating func lead(_ term: Term) { self.term = term }

    /// This node does not lead, or no longer.
    mutating func loseLeadership() -> Ended {
        term = 0
        noOpAnswers.removeAll()
        heartbeats = Heartbeats()
        bulk = BulkSteps()
        storedPurges = StoredPurgeSteps()
        schedules = ScheduleSteps()
        moves = ResultMoves()
        for duty in Duty.allCases { self[duty] = 0 }
        let (unproposed, proposed) = writes.loseLeadership()
        var ended = Ended()
        for write in unproposed { ended.unproposed += clients(of: write) }
        for write in proposed { ended.proposed += clients(of: write) }
        ended.waiting = claims.loseLeadership().map(\.client)
        return ended
    }

    /// The client of a write, and those whose copies of it wait for its outcome.
    private mutating func clients(of write: Write) -> [ClientReference] {
        guard case .claimNext = write.call.command else { return [write.client] }
        return [write.client] + claims.removeCopies(of: write).map(\.client)
    }

    /// `leads`: the term that the replica leads; 0 while it does not. `applied`: the last entry that the state contains.
    func checkInvariants(leads: Term, applied: LogIndex) {
        invariant(term == leads, "term \(term) is led, and not term \(leads)")
        writes.checkInvariants(leads: term > 0, term: term, applied: applied)
        claims.checkInvariants(leads: term > 0)
        invariant(term > 0 || noOpAnswers.isEmpty, "only a leader answers writes")
    }
}
