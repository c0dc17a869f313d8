import Consensus

/// Collects the peers' corrupt copies of a block of which no peer has an intact one, so that the copies can be combined. One
/// block at a time.
struct CombinedRepair: Sendable {
    enum Action: Sendable {
        case ask(NodeID, MissingBlock)
        /// Combine these copies with the node's own; then call `ended`.
        case combine(MissingBlock, [BlockCopy])
    }

    /// Milliseconds until the copies received are combined, although some peers have not answered.
    private static let collectionTimeout: UInt64 = 2000
    /// Milliseconds until silent peers are asked again: they may be starting.
    private static let repetition: UInt64 = 500
    /// Milliseconds until a block is tried again after its copies were not sufficient. Doubles with each attempt.
    private static let pause: UInt64 = 10_000
    private static let longestPause: UInt64 = 600_000
    /// Milliseconds until a block is tried again after the disk had no space for it.
    private static let pauseForSpace: UInt64 = 2000

    private struct Attempt {
        var block: MissingBlock
        var began: UInt64
        var askedAt: UInt64
        /// Ask only the peers that were silent in the last attempt: without their copies, this one would fail as well.
        var isForSilent: Bool
        var answered: Set<NodeID> = []
        /// Read in the order of `peers`.
        var copies: [NodeID: BlockCopy] = [:]
        var isCombining = false
    }

    private struct Failure {
        var count: UInt64 = 0
        var nextAt: UInt64 = 0
        /// The time of the last attempt.
        var triedAt: UInt64 = 0
        /// The peers whose copies were not sufficient. The copies of others may be, once these peers answer.
        var heard: Set<NodeID> = []
    }

    private let peers: [NodeID]
    /// Blocks of which no peer has an intact copy, in the order of attempts.
    private var blocks: [MissingBlock] = []
    private var attempt: Attempt?
    /// Only looked up; its order never matters.
    private var failures: [MissingBlock: Failure] = [:]

    init(peers: [NodeID]) {
        self.peers = peers
    }

    /// The blocks that no peer has intact now.
    mutating func set(_ now: [MissingBlock]) {
        guard now != blocks else { return }
        blocks = now
        for block in failures.keys.filter({ !now.contains($0) }) { failures[block] = nil }
        if let current = attempt, !current.isCombining, !now.contains(current.block) { attempt = nil }
    }

    mutating func tick(now: UInt64) -> [Action] {
        guard let current = attempt else { return begin(now: now) }
        guard !current.isCombining else { return [] }
        if now >= current.began + Self.collectionTimeout { return combine(now: now) }
        guard now >= current.askedAt + Self.repetition else { return [] }
        if current.isForSilent {
            attempt = nil
            failures[current.block]?.triedAt = now
            return []
        }
        return askAll(now: now)
    }

    /// Asks the peers that have not answered yet.
    private mutating func askAll(now: UInt64) -> [Action] {
        guard let current = attempt else { return [] }
        attempt?.askedAt = now
        let known = current.isForSilent ? failures[current.block]?.heard ?? [] : []
        return peers.filter { !current.answered.contains($0) && !known.contains($0) }.map { .ask($0, current.block) }
    }

    /// Starts with the block whose last attempt is longest ago, of those that are due.
    private mutating func begin(now: UInt64) -> [Action] {
        let due = blocks.filter { isDue($0, now: now) }
        guard let block = due.min(by: { failures[$0]?.triedAt ?? 0 < failures[$1]?.triedAt ?? 0 }) else { return [] }
        attempt = Attempt(block: block, began: now, askedAt: now, isForSilent: now < failures[block]?.nextAt ?? 0)
        return askAll(now: now)
    }

    private func isDue(_ block: MissingBlock, now: UInt64) -> Bool {
        guard let failure = failures[block], now < failure.nextAt else { return true }
        return failure.heard.count < peers.count && now >= failure.triedAt + Self.repetition
    }

    /// `copy`: nil if the peer has no copy at all.
    mutating func received(_ copy: BlockCopy?, of block: MissingBlock, from peer: NodeID, now: UInt64) -> [Action] {
        guard attempt?.block == block, attempt?.isCombining == false, peers.contains(peer) else { return [] }
        attempt?.answered.insert(peer)
        attempt?.copies[peer] = copy
        if attempt?.answered.count == peers.count { return combine(now: now) }
        guard attempt?.isForSilent == true else { return [] }
        attempt?.isForSilent = false
        attempt?.began = now
        return askAll(now: now)
    }

    private mutating func combine(now: UInt64) -> [Action] {
        guard let current = attempt else { return [] }
        let copies = peers.compactMap { current.copies[$0] }
        guard !copies.isEmpty else {
            ended(current.block, succeeded: false, now: now)
            return []
        }
        attempt?.isCombining = true
        attempt?.copies = [:]
        return [.combine(current.block, copies)]
    }

    /// The attempt has ended: the block was combined and stored, or the copies were not sufficient, or the disk has no space.
    mutating func ended(_ block: MissingBlock, succeeded: Bool, lacksSpace: Bool = false, now: UInt64) {
        guard let current = attempt, current.block == block else { return }
        attempt = nil
        guard !succeeded else {
            failures[block] = nil
            return
        }
        var failure = failures[block] ?? Failure()
        failure.triedAt = now
        failure.heard = current.answered
        if lacksSpace {
            failure.nextAt = now + Self.pauseForSpace
        } else if !current.isCombining {
            // No peer had a copy, so the attempt cost nothing. The question also makes the leader start a snapshot, which
            // replaces the block; that snapshot may have failed here.
            failure.nextAt = now + Self.pause
        } else {
            failure.nextAt = now + min(Self.pause << min(failure.count, 16), Self.longestPause)
            failure.count += 1
        }
        failures[block] = failure
    }
}
