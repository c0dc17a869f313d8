import BoardRules
import Consensus

/// The requests that a node handles as leader: the writes and claims that it has accepted, and those that it has answered without
/// a log entry. Empty while the node does not lead.
struct LeaderRequests: Sendable {
    /// The term that this node leads; 0 while it does not.
    private(set) var term: Term = 0
    var writes: PendingWrites
    var claims: ClaimQueue
    var noOpAnswers = NoOpAnswers()
    var heartbeats = Heartbeats()
    var bulk = BulkSteps()
    var storedPurges = StoredPurgeSteps()
    var schedules = ScheduleSteps()
    /// The last entry that it has proposed for the archive.
    var archiveEntry: LogIndex = 0

    /// Whose requests ended with the leadership, in the order in which they are told.
    struct Ended {
        /// The next leader can take these requests: they were not proposed.
        var unproposed: [ClientReference] = []
        /// The next leader may commit these requests, so their outcome is unknown.
        var proposed: [ClientReference] = []
        /// Claims that were parked or held. They were not proposed either.
        var waiting: [ClientReference] = []
    }

    init(_ settings: EngineSettings) {
        writes = PendingWrites(settings)
        claims = ClaimQueue(settings)
    }

    mutating func lead(_ term: Term) { self.term = term }

    /// This node does not lead, or no longer.
    mutating func loseLeadership() -> Ended {
        term = 0
        noOpAnswers.removeAll()
        heartbeats = Heartbeats()
        (bulk, storedPurges) = (BulkSteps(), StoredPurgeSteps())
        schedules = ScheduleSteps()
        archiveEntry = 0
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
