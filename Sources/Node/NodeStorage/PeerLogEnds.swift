package import Consensus
import PeerProtocol
import WireFormat

/// Asks every other voter for its term and last entry. From the answers it derives a log end and a term with which a node can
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
package struct PeerLogEnds: Sendable {
    private struct LogEnd: Sendable {
        var term: Term
        /// The last entry; nil if the peer has lost the end of its own log.
        var last: EntrySummary?
    }

    private let peers: [NodeID]
    private let nonce: UInt32
    /// Never iterated, since the order is random.
    private var known: [NodeID: LogEnd] = [:]
    private var nextQuestion: UInt64 = 0

    /// `nonce`: a random number, so that replies to requests of an earlier repair are ignored.
    package init(of peers: [NodeID], nonce: UInt32) {
        self.peers = peers
        self.nonce = nonce
    }

    /// The peers whose answers are awaited: those that have not answered, or, if too few know their log ends, those that don't.
    var awaitedPeers: [NodeID] {
        guard unansweredPeers.isEmpty, verdict == nil else { return unansweredPeers }
        return peers.filter { known[$0].map { $0.last == nil } ?? true }
    }

    /// Whether the cluster has any history: true as soon as one peer reports some, false once all have answered and none has
    /// any, nil until then. A peer that has lost everything counts as having none, since all others are asked too.
    var hasHistory: Bool? {
        if peers.contains(where: { known[$0].map { $0.term > 0 || ($0.last?.index ?? 0) > 0 } ?? false }) { return true }
        return unansweredPeers.isEmpty ? false : nil
    }

    /// The peers that don't know yet, as far as they have told, that their empty logs are those of a new cluster.
    var peersToLearnOfBeginning: [NodeID] { hasHistory == true ? [] : peers.filter { known[$0]?.last == nil } }

    /// The peers that have not answered yet.
    var unansweredPeers: [NodeID] { peers.filter { known[$0] == nil } }

    /// All peers have answered, but too many have lost the ends of their logs to tell what was acknowledged.
    var isHopeless: Bool { unansweredPeers.isEmpty && verdict == nil }

    /// The request that is due now for all peers; nil if none is. They are asked again, since their logs grow: every 200 ms, or
    /// every 50 while a cluster begins.
    mutating func question(now: UInt64, isBeginning: Bool = false) -> Transfer? {
        guard now >= nextQuestion else { return nil }
        nextQuestion = now + (isBeginning ? 50 : 200)
        return .askLogEnd(nonce: nonce)
    }

    /// The answers are out of date: all peers are asked again at once.
    mutating func askAgain() { nextQuestion = 0 }

    package mutating func answered(_ peer: NodeID, nonce: UInt32, term: Term, last: EntrySummary?) {
        guard nonce == self.nonce, peers.contains(peer) else { return }
        known[peer] = LogEnd(term: term, last: last)
    }

    /// The highest term, and the end of the most up-to-date log; nil until all have answered and enough of them know their log
    /// ends.
    package var verdict: (term: Term, last: EntrySummary)? {
        let logEnds = peers.compactMap { known[$0] }
        let ends = logEnds.compactMap(\.last)
        // Every majority must contain a voter that knows its log end, so those that don't, this node included, must be fewer
        // than that.
        let lost = peers.count + 1 - ends.count
        guard logEnds.count == peers.count, lost < (peers.count + 1) / 2 + 1 else { return nil }
        guard let last = ends.max(by: { ($0.term, $0.index) < ($1.term, $1.index) }) else { return nil }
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
