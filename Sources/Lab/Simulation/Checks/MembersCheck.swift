import Consensus

/// Follows the configurations in all logs from outside, without the replica's rules.
struct MembersCheck: Sendable {
    let founders: Configuration
    /// The last committed one.
    private(set) var committed: Configuration
    /// That one, and all later ones that any node has written.
    private(set) var current: [Configuration]
    /// The one in force after each entry that any node has written, unless it is the founders'. Only looked up.
    private var inForce: [Digest: Configuration] = [:]

    init(founders: [NodeID]) {
        self.founders = Configuration(voters: founders)
        committed = self.founders
        current = [self.founders]
    }

    mutating func written(_ entry: Entry) {
        if let configuration = entry.configuration ?? inForce[entry.parent] { inForce[entry.digest] = configuration }
        if let new = entry.configuration, new.index > committed.index, !current.contains(new) { current.append(new) }
    }

    /// A node's configuration is the last one in its snapshot and log.
    func check(_ replica: Replica) throws(Violation) {
        guard !inForce.isEmpty else { return }
        let expected = inForce[replica.log.lastDigest] ?? founders
        guard replica.configuration != expected else { return }
        throw Violation(
            "node \(replica.id) uses configuration \(replica.configuration.index), but its log has \(expected.index)")
    }

    mutating func commit(_ next: Configuration) throws(Violation) {
        try Self.check(next, follows: committed)
        committed = next
        current = [next] + current.filter { $0.index > next.index }
    }

    /// Committed configurations take the steps of a change in order, and no removed id returns.
    static func check(_ new: Configuration, follows old: Configuration) throws(Violation) {
        let gone = Set(old.members).subtracting(new.members)
        let isInOrder =
            switch (old.phase, new.phase) {
            case (.stable, .stable), (.stable, .catchingUp), (.catchingUp, .stable), (.leaving, .stable): new.voters == old.voters
            case (.catchingUp, .joint): new.oldVoters == old.voters && new.voters == old.wanted
            case (.joint, .leaving), (.joint, .stable): new.voters == old.voters && gone.isEmpty
            default: false
            }
        guard isInOrder, Set(new.removed) == gone.union(old.removed), !new.members.contains(where: old.removed.contains) else {
            throw Violation("configuration \(new.index) can't follow configuration \(old.index)")
        }
    }

    /// Whether these nodes are a majority of the voters, and of the old voters if there are any.
    static func isQuorum(of configuration: Configuration, _ counts: (NodeID) -> Bool) -> Bool {
        [configuration.voters, configuration.oldVoters].allSatisfy { $0.isEmpty || 2 * $0.count(where: counts) > $0.count }
    }
}
