package import Consensus

/// A snapshot of this node that is so corrupt that even its identity is unreadable, with the peers' answers about theirs.
///
/// The identity contains a digest of the bytes, and nodes with the same log write the same bytes. One peer's answer is not
/// enough, though: if that peer's state differs from the others', this node would adopt the fault unnoticed.
package struct UnidentifiedSnapshot: Sendable {
    /// Milliseconds until all peers are asked again.
    private static let requestTimeout: UInt64 = 1000

    /// The last entry that the snapshot contains.
    package let index: LogIndex
    /// The identities that peers have answered; nil for a peer without such a snapshot.
    private var answers: [NodeID: SnapshotReference?] = [:]
    private var askedAt: UInt64?

    package init(_ index: LogIndex) {
        self.index = index
    }

    /// Whether the peers must be asked now. If so, the caller asks them.
    package mutating func asksNow(_ now: UInt64) -> Bool {
        if let askedAt, now - askedAt < Self.requestTimeout { return false }
        askedAt = now
        return true
    }

    /// The last answer of each peer counts.
    package mutating func answered(_ peer: NodeID, _ snapshot: SnapshotReference?) {
        answers[peer] = .some(snapshot)
    }

    /// The identity and a peer that has this snapshot: the identity that a quorum agrees on, or all other voters that
    /// have such a snapshot, once each of them has answered.
    package func name(among members: [NodeID], in configuration: Configuration) -> (SnapshotReference, giver: NodeID)? {
        let peers = members.filter(configuration.isVoter)
        let named = peers.compactMap { peer in (answers[peer] ?? nil).map { (peer, $0) } }
        for (peer, name) in named {
            let isUnanimous = named.allSatisfy { $0.1 == name } && peers.allSatisfy { answers[$0] != nil }
            if isUnanimous || configuration.isQuorum({ answers[$0] == name }) { return (name, peer) }
        }
        return nil
    }
}
