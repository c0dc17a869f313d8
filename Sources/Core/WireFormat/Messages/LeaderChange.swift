package import Primitives

/// A node has another leader than before.
package struct LeaderChange: Sendable, Equatable {
    /// By this node's clock, in milliseconds since 1970.
    package var at: UInt64
    package var term: Term
    package var leader: UInt64
    package var reason: LeaderChangeReason

    package init(at: UInt64, term: Term, leader: UInt64, reason: LeaderChangeReason) {
        self.at = at
        self.term = term
        self.leader = leader
        self.reason = reason
    }
}

/// How often a node had another leader since its process began, and why.
package struct LeaderChanges: Sendable, Equatable {
    /// How many of the latest are kept.
    package static let kept = 16

    /// By the reason's number.
    package internal(set) var counts = [UInt64](repeating: 0, count: LeaderChangeReason.allCases.count)
    /// The latest, in their order.
    package internal(set) var latest: [LeaderChange] = []

    package init() {}

    package mutating func add(_ change: LeaderChange) {
        counts[Int(change.reason.rawValue)] += 1
        latest.append(change)
        if latest.count > Self.kept { latest.removeFirst() }
    }

    package func count(_ reason: LeaderChangeReason) -> UInt64 { counts[Int(reason.rawValue)] }

    /// The changes that any of several nodes has seen, in the order of their terms. Nodes see a change differently: the leader
    /// that steps down knows why, the others only miss it. So the reason that tells most counts.
    package static func merged(_ nodes: [LeaderChanges]) -> [LeaderChange] {
        var changes: [LeaderChange] = []
        for change in nodes.flatMap(\.latest).sorted(by: { ($0.term, $0.reason.rawValue) < ($1.term, $1.reason.rawValue) })
        where changes.last?.term != change.term {
            changes.append(change)
        }
        return changes.suffix(kept)
    }
}
