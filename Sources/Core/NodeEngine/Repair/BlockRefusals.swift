import Consensus

/// Remembers which peers can't provide which missing blocks.
package struct BlockRefusals: Sendable {
    /// Milliseconds until a block counts as unavailable by itself, if one peer has compacted it and the others don't answer.
    private static let refusalTimeout: UInt64 = 3000

    private struct Refusal: Sendable {
        /// Peers that never had the block.
        var neverHad: Set<NodeID> = []
        var all: Set<NodeID> = []
        /// The time of the first refusal.
        var since: UInt64
    }

    /// The number of peers.
    private let peers: Int
    /// Only looked up and counted.
    private var known: [MissingBlock: Refusal] = [:]

    init(peers: Int) {
        self.peers = peers
    }

    /// The last answer of a peer counts, since it may receive the block later.
    mutating func add(_ block: MissingBlock, by peer: NodeID, neverHad: Bool, now: UInt64) {
        var refusal = known[block] ?? Refusal(since: now)
        refusal.all.insert(peer)
        if neverHad { refusal.neverHad.insert(peer) } else { refusal.neverHad.remove(peer) }
        known[block] = refusal
    }

    /// Forgets all refusals, so that all peers are asked again.
    package mutating func forget() { known = [:] }

    /// Forgets the refusals of other blocks.
    mutating func keep(_ missing: [MissingBlock]) {
        guard !known.isEmpty else { return }
        let missing = Set(missing)
        known = known.filter { missing.contains($0.key) }
    }

    func isRefusedByAll(_ block: MissingBlock) -> Bool { known[block]?.all.count == peers }

    /// Whether no peer that answers has an intact copy of the block, while some may have a corrupt one. Silent peers may be
    /// down.
    func isOnlyCorrupt(_ block: MissingBlock, now: UInt64) -> Bool {
        guard let refusal = known[block], refusal.neverHad.count < refusal.all.count else { return false }
        return refusal.all.count == peers || now >= refusal.since + Self.refusalTimeout
    }

    /// The number of blocks that all peers have refused.
    package var refusedByAll: Int { known.values.count { $0.all.count == peers } }

    /// The number of blocks that no peer ever had.
    package var neverHadByAll: Int { known.values.count { $0.neverHad.count == peers } }

    /// Whether a snapshot should be fetched instead of single blocks: all peers have refused some block, or one peer has
    /// compacted it and the others don't answer.
    package func areForSnapshot(now: UInt64) -> Bool {
        known.values.contains { refusal in
            let isCompacted = refusal.neverHad.count < refusal.all.count
            return refusal.all.count == peers || (isCompacted && now >= refusal.since + Self.refusalTimeout)
        }
    }
}
