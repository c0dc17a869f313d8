package import Consensus
package import WireFormat

/// Finds the peers that belong to another history, and decides whether this node is on the wrong side and must stop. Only for
/// peers that have proved their identity. `Docs/Design/Histories.md` gives the reasons for the rules.
package struct Rivals: Sendable {
    /// Why a node must stop.
    package enum Reason: String, Sendable, CaseIterable {
        /// A restore has replaced its cluster.
        case restored
        /// Its folder was emptied, and then founded a cluster beside the real one.
        case secondCluster = "second-cluster"
        /// It is the only voter, and its folder is an old copy.
        case oldCopy = "old-copy"
    }

    package enum Verdict: Sendable, Equatable {
        /// Both have the same history, or one has none yet.
        case isFine
        /// The peer is refused, and both continue.
        case rival
        /// `rival`: names the peer's history.
        case stop(Reason, rival: String)
    }

    /// What a handshake has shown besides the peer's facts.
    package struct Encounter: Sendable {
        /// This node's cluster file names the peer's address.
        package var isDialled: Bool
        /// The peer has met another folder, or a later state of this one, under this node's id.
        package var knowsBetter: Bool

        package init(isDialled: Bool, knowsBetter: Bool) { (self.isDialled, self.knowsBetter) = (isDialled, knowsBetter) }
    }

    private struct Seen: Sendable {
        var history: String
        var isServing: Bool
        /// It would stop this node if a second one agreed.
        var isWitness = false
        var at: UInt64
    }

    /// Peers dial at least once a second.
    private static let keptMilliseconds: UInt64 = 5000
    private static let most = 16

    private let node: NodeID
    /// Its order is random, and must not matter.
    private var seen: [NodeID: Seen] = [:]
    /// The histories that an operator has overruled: they no longer stop this node.
    package var overruled: Set<String> = []

    package init(of node: NodeID) { self.node = node }

    /// `now`: in milliseconds.
    package func all(now: UInt64) -> [Rival] {
        seen.filter { now < $0.value.at + Self.keptMilliseconds }.map { Rival(node: $0.rawValue, isServing: $1.isServing) }
            .sorted { $0.node < $1.node }
    }

    /// `ours`: the facts in this node's hello, with its history at this moment.
    package mutating func meet(_ peer: NodeID, _ theirs: PeerFacts, ours: PeerFacts, _ encounter: Encounter, now: UInt64)
        -> Verdict
    {
        guard let own = ours.nodeHistory, !theirs.isCheck else { return .isFine }
        let other = theirs.nodeHistory ?? Self.unknown(theirs, beside: own)
        let (isAlone, isRelated) = (own.voters == [node], own.history.isRelated(to: other.history))
        let isSame = isRelated && theirs.membership == ours.membership
        // A sole voter has every configuration of its cluster.
        let isOldCopy = isSame && isAlone && (encounter.knowsBetter || other.history.configuration > own.latest)
        seen = seen.filter { $0.key != peer && now < $0.value.at + Self.keptMilliseconds }
        guard !theirs.isEmpty, !isSame || isOldCopy || Self.isOldCopy(other, of: peer, beside: own) else { return .isFine }
        let key = "\(String(other.history.mark, radix: 16))-\(other.history.generation)"
        var rival = Seen(history: key, isServing: other.hasLeader, at: now)
        defer { if seen.count < Self.most { seen[peer] = rival } }
        guard !overruled.contains(key), other.history.generation >= own.history.generation else { return .rival }
        if isSame { return isOldCopy ? .stop(.oldCopy, rival: key) : .rival }
        let hasSecond = seen.values.contains { $0.isWitness && $0.history == key }
        if isRelated, other.history.generation > own.history.generation {
            // A rehearsal's folder that is started with this cluster's file lists this node, and finds no leader.
            rival.isWitness = other.history.voters > 1 && other.hasCommitted && (other.hasLeader || theirs.isReceiverUnlisted)
            // A cluster that was founded after the restore can't be what the restore replaced.
            if own.history.began <= other.history.birth || own.history.mark == other.history.mark {
                return rival.isWitness && (encounter.isDialled || hasSecond) ? .stop(.restored, rival: key) : .rival
            }
        }
        let isOlder = other.history.began <= own.history.began
        rival.isWitness = encounter.knowsBetter && (isAlone || isOlder && other.hasLeader)
        let speaksForMany = other.hasLeader && other.history.voters > 1
        return rival.isWitness && (hasSecond || isAlone && isOlder && speaksForMany) ? .stop(.secondCluster, rival: key) : .rival
    }

    /// The same test from the other side.
    private static func isOldCopy(_ other: NodeHistory, of peer: NodeID, beside own: NodeHistory) -> Bool {
        other.voters == [peer] && own.history.configuration > other.latest
    }

    /// For a peer of an earlier version, or one whose log is damaged. It never counts as serving.
    private static func unknown(_ facts: PeerFacts, beside own: NodeHistory) -> NodeHistory {
        var history = own.history
        (history.began, history.mark, history.generation, history.configuration) = (0, 0, facts.generation, 0)
        return NodeHistory(history: history, latest: 0, voters: [])
    }
}
