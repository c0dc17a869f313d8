package import Consensus
package import PeerProtocol
import WireFormat

/// Asks every other member for its term and last entry. From the answers it derives a log end and a term with which a node can
/// safely rejoin after it has lost the end of its log or its vote.
///
/// The log: every entry that the node helped to commit is on the disks of a majority. If the nodes that have lost their log
/// ends, this one included, are no majority, at least one of the others still has the entry. By leader completeness (Raft
/// paper, section 5.4.3), the most up-to-date log of the others has it. So a log that continues from that log's end lacks
/// nothing.
///
/// The vote: a candidate that got this node's vote had its term on disk before it asked, and reports at least that term now. A
/// candidate that has lost its data since was restarted, so it is no candidate of that term any more. This needs an answer from
/// *each* of the others, given since this repair began. The node then continues in the highest term reported, where it can
/// follow the leader. It neither votes nor becomes a candidate until a much later term, so it never votes twice in a term, and
/// never repeats a RequestVote that it sent before it lost its data.
///
/// Until then the node takes no part. What the others decide meanwhile is decided by majorities that share a voter with every
/// majority that this node was ever in.
///
/// The members: the node no longer knows them, so each answer names its sender's configurations. The node takes the newest
/// committed one and all later ones, and waits for *all* their members. `Docs/Design/Membership.md` says why that is enough.
package struct PeerLogEnds: Sendable {
    private struct LogEnd: Sendable {
        var term: Term
        /// The last entry; nil if the peer has lost the end of its own log.
        var last: EntrySummary?
        var members: MembersInLog
    }

    private let node: NodeID
    private let founders: Configuration
    private let nonce: UInt32
    /// Its order is random, and must not matter.
    private var known: [NodeID: LogEnd] = [:]
    /// The newest committed configuration in any answer, then all later ones.
    private var configurations: [Configuration]
    /// The other members of these configurations.
    package private(set) var peers: [NodeID]
    private var nextQuestion: UInt64 = 0

    /// `nonce`: a random number, so that replies to requests of an earlier repair are ignored.
    package init(of node: NodeID, founders: Configuration, nonce: UInt32) {
        self.node = node
        self.founders = founders
        self.nonce = nonce
        configurations = [founders]
        peers = founders.members.filter { $0 != node }
    }

    /// Whether a committed configuration names this node.
    var isMember: Bool { configurations[0].members.contains(node) }

    /// Whether an answer has brought a committed configuration.
    var knowsMembers: Bool { configurations[0].index > 0 }

    /// Whether the node was added during this repair, so it has never promised anything. An uncommitted configuration does not
    /// prove that: its leader may be deposed and not know that the node has been a voter.
    package var isNewLearner: Bool { configurations[0].learners.contains(Configuration.Learner(id: node, nonce: nonce)) }

    /// A new cluster needs an odd number of voters; a cluster file may list any number.
    var mayFoundCluster: Bool { Configuration.allows(voters: founders.voters.count) }

    /// The peers whose answers are awaited: those that have not answered, or, if too few know their log ends, those that don't.
    var awaitedPeers: [NodeID] {
        guard isMember else { return [] }
        guard unansweredPeers.isEmpty, verdict == nil else { return unansweredPeers }
        return peers.filter { !isWitness($0) }
    }

    /// Whether the cluster has any history: true as soon as one peer reports some, false once all have answered and none has
    /// any, nil until then. A peer that has lost everything counts as having none, since all others are asked too.
    var hasHistory: Bool? {
        if known.values.contains(where: { $0.term > 0 || ($0.last?.index ?? 0) > 0 }) { return true }
        return unansweredPeers.isEmpty ? false : nil
    }

    /// The peers that don't know yet, as far as they have told, that their empty logs are those of a new cluster.
    var peersToLearnOfBeginning: [NodeID] { hasHistory == true ? [] : peers.filter { known[$0]?.last == nil } }

    func hasAnswered(_ peer: NodeID) -> Bool { known[peer] != nil }

    var unansweredPeers: [NodeID] { peers.filter { !hasAnswered($0) } }

    /// All peers have answered, but too many have lost the ends of their logs to tell what was acknowledged.
    var isHopeless: Bool { isMember && unansweredPeers.isEmpty && !meetsEveryQuorum { known[$0]?.last != nil } }

    /// The request that is due now for all peers; nil if none is. They are asked again, since their logs grow: every 200 ms, or
    /// every 50 while a cluster begins.
    mutating func question(now: UInt64, isBeginning: Bool = false) -> Transfer? {
        guard now >= nextQuestion else { return nil }
        nextQuestion = now + (isBeginning ? 50 : 200)
        return .askLogEnd(nonce: nonce)
    }

    /// The answers are out of date: all peers are asked again at once.
    mutating func askAgain() { nextQuestion = 0 }

    package mutating func answered(
        _ peer: NodeID, nonce: UInt32, term: Term, last: EntrySummary?, members: MembersInLog = .founders
    ) {
        guard nonce == self.nonce, peer != node else { return }
        known[peer] = LogEnd(term: term, last: last, members: members)
        let logs = known.values.compactMap(\.members.logged)
        let committed = logs.reduce(configurations[0]) { $1.committed.index > $0.index ? $1.committed : $0 }
        configurations = [committed] + logs.compactMap(\.pending).filter { $0.index > committed.index }
        peers = Set(configurations.flatMap(\.members)).subtracting([node]).sorted()
    }

    /// The peer knows its log end and its configurations.
    private func isWitness(_ peer: NodeID) -> Bool { known[peer].map { $0.last != nil && $0.members != .unknown } ?? false }

    /// Whether every majority of each set of voters contains one of these nodes.
    private func meetsEveryQuorum(_ counts: (NodeID) -> Bool) -> Bool {
        configurations.flatMap(\.voterSets).allSatisfy { voters in voters.count { !counts($0) } <= voters.count / 2 }
    }

    /// The highest term, and the end of the most up-to-date log; nil until all have answered and enough of them know their log
    /// ends.
    package var verdict: (term: Term, last: EntrySummary)? {
        guard isMember, unansweredPeers.isEmpty, meetsEveryQuorum(isWitness) else { return nil }
        let logEnds = peers.compactMap { known[$0] }
        guard let last = logEnds.compactMap(\.last).max(by: { ($0.term, $0.index) < ($1.term, $1.index) }) else { return nil }
        return (logEnds.map(\.term).max() ?? 0, last)
    }

    /// The hard state with which a node continues after the verdict if its vote is lost; `known` is what is left of the old
    /// one.
    ///
    /// A candidate that got this node's vote was in that term and has reported it. So the node has voted for no other node in
    /// later terms, and may follow their leaders. But it may have requested votes for itself in later terms, and these requests
    /// or their replies may still arrive. It must not request votes there again, so it abstains for more terms than it can have
    /// used.
    package static func hardState(known: HardState, reportedTerm: Term, termSkip: Term) -> HardState {
        let lastKnown = max(known.term, known.abstainsThrough, reportedTerm)
        return HardState(term: max(known.term, reportedTerm), vote: nil, abstainsThrough: lastKnown + termSkip)
    }
}
