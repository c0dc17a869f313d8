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
        /// An operator has given up the restore that its folder comes from.
        case retired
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
        /// The dialler last met its own node of that id at another address, so it may have reached a stranger.
        package var isAtNewAddress = false

        package init(isDialled: Bool, knowsBetter: Bool) {
            self.isDialled = isDialled
            self.knowsBetter = knowsBetter
        }
    }

    private struct Seen: Sendable {
        var history: String
        var isServing: Bool
        /// Until this time, it would stop this node if a second one agreed.
        var witnessUntil: UInt64 = 0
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
    /// The generations that an operator has given up: they stop no node.
    package var retired: Set<UInt64> = []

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
        let isAlone = own.voters == [node]
        let isRelated = own.history.isRelated(to: other.history)
        let isSame = isRelated && theirs.membership == ours.membership
        let before = seen[peer]
        // A sole voter has every configuration of its cluster.
        let isOldCopy = isSame && isAlone && (encounter.knowsBetter || other.history.configuration > own.latest)
        seen = seen.filter { $0.key != peer && now < $0.value.at + Self.keptMilliseconds }
        guard !theirs.isEmpty, !isSame || isOldCopy || Self.isOldCopy(other, of: peer, beside: own) else { return .isFine }
        let key = "\(String(other.history.mark, radix: 16))-\(other.history.generation)"
        var rival = Seen(history: key, isServing: other.hasLeader, at: now)
        // Dialling a rival may prove less than being dialled by it, and both alternate.
        if encounter.isDialled, let before, before.history == key { rival.witnessUntil = before.witnessUntil }
        defer { if seen.count < Self.most { seen[peer] = rival } }
        guard !overruled.contains(key), !retired.contains(other.history.generation) else { return .rival }
        guard other.history.generation >= own.history.generation else {
            return theirs.retired.contains(own.history.generation) ? .stop(.retired, rival: key) : .rival
        }
        if isSame { return isOldCopy ? .stop(.oldCopy, rival: key) : .rival }
        // An entry in the cluster file proves nothing, since any machine can be listed by mistake.
        if encounter.isDialled, encounter.isAtNewAddress || !own.voters.contains(peer) { return .rival }
        let hasSecond = seen.values.contains { now < $0.witnessUntil && $0.history == key }
        // A cluster that was founded after the restore can't be what the restore replaced.
        let mayBeReplaced = own.history.began <= other.history.birth || own.history.mark == other.history.mark
        if isRelated, other.history.generation > own.history.generation, mayBeReplaced {
            // A rehearsal's folder that is started with this cluster's file lists this node, and finds no leader.
            let hasRun = other.history.voters > 1 && other.hasCommitted && (other.hasLeader || theirs.receiverEntry.isMissing)
            let claimsThisNode = other.voters.contains(node) && !encounter.isAtNewAddress && (isAlone || !own.hasLeader)
            guard hasRun, encounter.isDialled || claimsThisNode else { return .rival }
            rival.witnessUntil = now + Self.keptMilliseconds
            return encounter.isDialled || hasSecond ? .stop(.restored, rival: key) : .rival
        }
        let isOlder = other.history.began <= own.history.began
        guard encounter.knowsBetter, isAlone || isOlder && other.hasLeader else { return .rival }
        rival.witnessUntil = now + Self.keptMilliseconds
        let speaksForMany = other.hasLeader && other.history.voters > 1
        return hasSecond || isAlone && isOlder && speaksForMany ? .stop(.secondCluster, rival: key) : .rival
    }

    /// The same test from the other side.
    private static func isOldCopy(_ other: NodeHistory, of peer: NodeID, beside own: NodeHistory) -> Bool {
        other.voters == [peer] && own.history.configuration > other.latest
    }

    /// For a peer of an earlier version, or one whose log is damaged. It never counts as serving.
    private static func unknown(_ facts: PeerFacts, beside own: NodeHistory) -> NodeHistory {
        var history = own.history
        history.began = 0
        history.mark = 0
        history.generation = facts.generation
        history.configuration = 0
        return NodeHistory(history: history, latest: 0, voters: [])
    }
}
