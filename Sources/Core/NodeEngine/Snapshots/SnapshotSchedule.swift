import Consensus

/// Decides when the next snapshot is due, and knows whether this node is writing one.
///
/// The leader logs a *snapshot mark* when the log has grown enough, and every node takes its snapshot where it applies the
/// mark. So all nodes have snapshots of the same entries, with equal bytes.
struct SnapshotSchedule: Sendable {
    /// Bytes of log since the last mark was applied.
    private var bytesSinceMark: UInt64
    /// The entry of the last mark that this node proposed. No other is proposed until it is applied.
    private var proposedMark: LogIndex = 0
    /// A snapshot is being written.
    private(set) var isTaking = false
    /// The newest snapshot's size on disk.
    private var newestBytes: UInt64
    /// A node needs a snapshot although the log has not grown.
    private(set) var isMarkWanted = false
    /// When that can be asked for again, in monotonic milliseconds.
    private var nextWish: UInt64 = 0
    private var wishPause = Self.wishPauses.lowerBound

    /// Milliseconds between such marks. The pause doubles while nodes keep asking: one that can't write a snapshot must not make
    /// all others write theirs again and again.
    private static let wishPauses: ClosedRange<UInt64> = 5000...3_600_000

    init(bytesSinceMark: UInt64 = 0, newestBytes: UInt64 = 0) {
        self.bytesSinceMark = bytesSinceMark
        self.newestBytes = newestBytes
    }

    /// Whether the log has grown enough for a mark: by `minimum` bytes, or by the size of the newest snapshot if that is
    /// larger. A snapshot lets the log be shortened, so they are taken sooner if the cluster is short of disk space.
    func hasGrown(minimum: UInt64, isShortOfDisk: Bool) -> Bool {
        bytesSinceMark >= (isShortOfDisk ? max(1, minimum / 64) : max(minimum, newestBytes))
    }

    /// No snapshot is being written, and no mark is in flight.
    func allowsMark(applied: LogIndex) -> Bool { !isTaking && proposedMark <= applied }

    mutating func wantMark(now: UInt64) {
        guard now >= nextWish else { return }
        if now - nextWish > Self.wishPauses.upperBound { wishPause = Self.wishPauses.lowerBound }
        (isMarkWanted, nextWish) = (true, now + wishPause)
        wishPause = min(2 * wishPause, Self.wishPauses.upperBound)
    }

    /// An operator needs one now.
    mutating func requestMark() { isMarkWanted = true }

    mutating func markProposed(at index: LogIndex) { (proposedMark, isMarkWanted) = (index, false) }

    /// Counts an applied entry; true if the node must take a snapshot of the state now. A mark is skipped if the snapshot of
    /// the one before is still being written.
    mutating func applied(_ entry: Entry) -> Bool {
        bytesSinceMark += UInt64(entry.block.count)
        guard entry.kind == .snapshotMark else { return false }
        (bytesSinceMark, isMarkWanted) = (0, false)
        guard !isTaking else { return false }
        isTaking = true
        return true
    }

    /// The snapshot is durable, or could not be written.
    mutating func ended() { isTaking = false }

    /// There is a new newest snapshot, taken here or fetched.
    mutating func kept(storedBytes: UInt64) { newestBytes = storedBytes }

    /// The state now comes from a fetched snapshot.
    mutating func installed() { bytesSinceMark = 0 }
}
