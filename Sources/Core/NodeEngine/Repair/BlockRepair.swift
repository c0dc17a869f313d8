package import Consensus
package import PeerProtocol
import WireFormat

/// Decides which corrupt blocks to request from which peer, one peer after the other, until no block is missing. If no peer has
/// an intact copy of a block, it is combined from the corrupt copies of all.
package struct BlockRepair: Sendable {
    package enum Action: Sendable {
        case ask(NodeID, Transfer)
        /// Combine these copies of the block with the log's own, off the event loop; then call `ended`.
        case combine(MissingBlock, [BlockCopy])
    }

    /// Requests at a time.
    private static let window = 16
    /// Milliseconds until the next peer is asked.
    private static let requestTimeout: UInt64 = 300

    private var peers: [NodeID]
    private var missing: [MissingBlock] = []
    private var askedAt: UInt64?
    private var turn = 0
    package private(set) var refusals: BlockRefusals
    private var combined: CombinedRepair

    package init(peers: [NodeID]) {
        self.peers = peers
        refusals = BlockRefusals(peers: peers.count)
        combined = CombinedRepair(peers: peers)
    }

    /// The members have changed, so all of them are asked again.
    package mutating func setPeers(_ new: [NodeID]) {
        guard new != peers else { return }
        let wanted = missing
        self = BlockRepair(peers: new)
        missing = wanted
    }

    package var isWanting: Bool { !missing.isEmpty }

    /// The blocks that are missing now. New ones are requested at once.
    package mutating func set(_ now: [MissingBlock]) {
        if now != missing { askedAt = nil }
        missing = now
        refusals.keep(now)
    }

    /// All peers are asked again before anything counts as refused.
    package mutating func forgetRefusals() { refusals.forget() }

    /// The peer can't give the block.
    package mutating func refused(_ block: MissingBlock, by peer: NodeID, neverHad: Bool, now: UInt64) {
        guard missing.contains(block), peers.contains(peer) else { return }
        refusals.add(block, by: peer, neverHad: neverHad, now: now)
    }

    /// The peer's corrupt copy of the block; nil if it has none.
    package mutating func received(_ copy: BlockCopy?, of block: MissingBlock, from peer: NodeID, now: UInt64) -> [Action] {
        combined.received(copy, of: block, from: peer, now: now).map(Self.action)
    }

    /// The attempt to combine copies of the block has ended.
    package mutating func ended(_ block: MissingBlock, succeeded: Bool, lacksSpace: Bool = false, now: UInt64) {
        combined.ended(block, succeeded: succeeded, lacksSpace: lacksSpace, now: now)
    }

    /// Returns what is due at this time.
    package mutating func tick(now: UInt64) -> [Action] {
        guard !missing.isEmpty, !peers.isEmpty else {
            // Drop the copies of blocks that were repaired meanwhile.
            combined.set([])
            return []
        }
        combined.set(missing.filter { refusals.isOnlyCorrupt($0, now: now) })
        return questions(now: now) + combined.tick(now: now).map(Self.action)
    }

    /// The next requests. Blocks that some peer may have come first, then those that all peers have refused: a different part
    /// of these in each round, since a peer may have repaired its copy.
    private mutating func questions(now: UInt64) -> [Action] {
        if let askedAt {
            guard now - askedAt >= Self.requestTimeout else { return [] }
            turn += 1
        }
        askedAt = now
        let peer = peers[turn % peers.count]
        let hopeful = missing.filter { !refusals.isRefusedByAll($0) }
        let refused = missing.filter(refusals.isRefusedByAll)
        let capacity = max(0, Self.window - hopeful.count)
        let first = refused.isEmpty ? 0 : turn / peers.count * capacity % refused.count
        return (hopeful + refused[first...] + refused[..<first]).prefix(Self.window).map {
            .ask(peer, .askBlock(index: $0.index, digest: $0.digest))
        }
    }

    private static func action(_ action: CombinedRepair.Action) -> Action {
        switch action {
        case .ask(let peer, let block): .ask(peer, .askCorruptBlock(index: block.index, digest: block.digest))
        case .combine(let block, let copies): .combine(block, copies)
        }
    }
}
