import Consensus
import WireFormat

/// The part of a repair that finds out where the log ends and in which term the node may continue, if it no longer knows that
/// itself.
struct LogEndSearch: Sendable {
    var peers: PeerLogEnds
    /// The node may have voted without having a record of it.
    var isVoteLost: Bool
    /// The log end that follows from the peers' answers, while it is being written.
    private(set) var adopting: EntrySummary?
    /// The log end that follows from the peers' answers, once it is durable. The log must then be opened again.
    private(set) var adopted: EntrySummary?
    /// A node that has lost its vote abstains for this many terms past the highest known one. That is more than the terms in
    /// which it can have requested votes without any peer hearing of it. Random, so that a second repair can't reuse a term
    /// that an earlier, unheard repair already used.
    private let termSkip: Term

    init(of node: NodeID, founders: Configuration, isVoteLost: Bool, random: inout SplitMix64) {
        termSkip = 1000 + random.below(1 << 32)
        // Not the number of the opening: an emptied folder counts from the start again.
        peers = PeerLogEnds(of: node, founders: founders, nonce: UInt32(truncatingIfNeeded: random.next()))
        self.isVoteLost = isVoteLost
    }

    /// The log is about to end with the last entry of the verdict. Returns a hard state with which this node can't vote twice in
    /// the same term.
    mutating func adopt(_ verdict: (term: Term, last: EntrySummary), known: HardState) -> HardState {
        adopting = verdict.last
        guard isVoteLost else { return known.term >= verdict.last.term ? known : known.entering(verdict.last.term, vote: nil) }
        return PeerLogEnds.hardState(known: known, reportedTerm: verdict.term, termSkip: termSkip)
    }

    /// The log's new end is durable.
    mutating func finish() { adopted = adopting }

    /// The log's new end was not written.
    mutating func cancel() { adopting = nil }
}
