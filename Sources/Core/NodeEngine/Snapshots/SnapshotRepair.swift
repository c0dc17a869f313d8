import Consensus

/// Corrupt snapshots of this node: which one is being fetched from the peers, which has lost its identity, and which can't be
/// repaired.
struct SnapshotRepair: Sendable {
    /// Milliseconds from a failed attempt to the next. Without the pause, two nodes whose copies are both corrupt would make each
    /// other try again endlessly, and the leader would log a mark each time.
    private static let pause: UInt64 = 5000

    /// The snapshot that is being fetched.
    private var current: SnapshotReference?
    /// In monotonic milliseconds.
    private var nextAttempt: UInt64 = 0
    /// A corrupt snapshot that no peer has.
    private(set) var unrecoverable: SnapshotReference?
    /// A corrupt snapshot whose identity is unreadable, too.
    private var unidentified: UnidentifiedSnapshot?
    /// Snapshots repaired since the node started.
    private(set) var repaired: UInt64 = 0

    func mayStart(now: UInt64) -> Bool { now >= nextAttempt }
    func isRepairing(_ snapshot: SnapshotReference) -> Bool { current == snapshot }

    mutating func start(_ snapshot: SnapshotReference) {
        current = snapshot
        unidentified = nil
    }

    /// The node fetches a newer snapshot to install, which is more urgent.
    mutating func interrupt() { current = nil }

    mutating func finish(_ snapshot: SnapshotReference) {
        current = nil
        if unrecoverable == snapshot { unrecoverable = nil }
        repaired += 1
    }

    /// The attempt failed. `isLost`: because no peer has the snapshot, and not because of this node's disk. Returns the
    /// snapshot if it is now known to be unrecoverable.
    mutating func fail(isLost: Bool, now: UInt64) -> SnapshotReference? {
        guard let snapshot = current else { return nil }
        current = nil
        nextAttempt = now + Self.pause
        guard isLost else { return nil }
        unrecoverable = snapshot
        return snapshot
    }

    /// The leader asks for a new snapshot instead. It does so once: if none can be written, the next peer that asks or the next
    /// scrub finds the corrupt one again.
    mutating func replaceUnrecoverable() { unrecoverable = nil }

    // MARK: Identity

    /// The identity of the snapshot up to `index` must be learnt from the peers.
    mutating func identify(_ index: LogIndex) {
        if unidentified?.index != index { unidentified = UnidentifiedSnapshot(index) }
    }

    /// The snapshot to ask all peers about now; nil if there is none, or if they were asked a moment ago.
    mutating func nextQuestion(now: UInt64) -> LogIndex? {
        guard let index = unidentified?.index, unidentified?.asksNow(now) == true else { return nil }
        return index
    }

    var unidentifiedIndex: LogIndex? { unidentified?.index }

    /// A peer's answer; nil if it has no such snapshot. Returns the identity once enough peers agree on it.
    mutating func answered(
        _ snapshot: SnapshotReference?, by peer: NodeID, among peers: [NodeID], in configuration: Configuration
    ) -> (SnapshotReference, giver: NodeID)? {
        unidentified?.answered(peer, snapshot)
        return unidentified?.name(among: peers, in: configuration)
    }

    /// Snapshots before `index` are no longer kept.
    mutating func released(before index: LogIndex) {
        if let unidentified, unidentified.index < index { self.unidentified = nil }
    }
}
