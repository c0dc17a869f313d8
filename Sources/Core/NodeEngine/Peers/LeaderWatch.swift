import Consensus
import WireFormat

/// Notes which leaders this node has had, and why it lost them.
struct LeaderWatch: Sendable {
    private(set) var changes = LeaderChanges()
    /// The term of the last known leader.
    private var term: Term?
    /// Why there is no leader at present; nil while there is one.
    private var loss: LeaderChangeReason? = .start

    /// - Parameter wall: milliseconds since 1970.
    /// - Returns: why the leader before is gone.
    mutating func note(_ leader: NodeID?, term: Term, _ reason: LeaderChangeReason, wall: UInt64) -> LeaderChangeReason {
        let reason = loss ?? reason
        guard let leader else {
            loss = reason
            return reason
        }
        loss = nil
        // The same leader was heard again.
        guard term != self.term else { return reason }
        self.term = term
        changes.add(LeaderChange(at: wall, term: term, leader: leader.rawValue, reason: reason))
        return reason
    }
}
