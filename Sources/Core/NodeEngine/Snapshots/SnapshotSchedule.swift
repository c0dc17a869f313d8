import BoardRules
import Consensus

/// Decides when the next snapshot is due, and knows whether this node is writing one.
///
/// The leader logs a *snapshot mark* when the log has grown enough, and every node takes its snapshot where it applies the
/// mark. So all nodes have snapshots of the same entries, with equal bytes.
struct SnapshotSchedule: Sendable {
    private var growth: LogGrowth
    /// The entry of the last mark that this node proposed. No other is proposed until it is applied.
    private var proposedMark: LogIndex = 0
    /// A snapshot is being written.
    private(set) var isTaking = false
    /// The part of `growth.unsavedBytes` that it has.
    private var savingBytes: UInt64 = 0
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

    init(growth: LogGrowth = LogGrowth(), newestBytes: UInt64 = 0) {
        self.growth = growth
        self.newestBytes = newestBytes
    }

    /// Whether a snapshot would free enough of the log, or shorten a restart enough.
    ///
    /// That is so when the log has grown by `minimum` bytes, or by the size of the newest snapshot if that is larger. If it
    /// `mayDefer`, the posts of a backlog of at least `largeBacklog` bytes count as a part of that snapshot instead. One is also
    /// due when most of such a backlog is drained, and sooner if the cluster is short of disk space.
    func isDue(minimum: UInt64, largeBacklog: Int, mayDefer: Bool, isShortOfDisk: Bool) -> Bool {
        guard !isShortOfDisk else { return growth.bytes >= max(1, minimum / 64) }
        let jobs = growth.jobBytes
        if jobs.peak >= max(largeBacklog, Int(clamping: minimum)), jobs.now <= jobs.peak / 16 { return true }
        let backlog = mayDefer && jobs.peak >= largeBacklog ? growth.backlogBytes : 0
        return growth.bytes - backlog >= max(minimum, newestBytes + backlog)
    }

    /// The bytes of a backlog that are only in the log, beyond what it may grow by between two snapshots anyway.
    func deferredBytes(minimum: UInt64, largeBacklog: Int) -> UInt64 {
        let usual = max(minimum, newestBytes)
        // Posts may outrun a snapshot that was not put off.
        guard growth.jobBytes.peak >= largeBacklog, !isTaking || growth.unsavedBytes / 2 >= usual else { return 0 }
        return growth.backlogBytes - min(growth.backlogBytes, usual) + growth.unsavedBytes - min(growth.unsavedBytes, usual)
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
    mutating func applied(_ entry: Entry, events: [JobEvent] = [], jobBytes: Int = 0) -> Bool {
        growth.add(entry, events: events, jobBytes: jobBytes)
        guard entry.kind == .snapshotMark else { return false }
        isMarkWanted = false
        guard !isTaking else { return false }
        (isTaking, savingBytes) = (true, growth.unsavedBytes)
        return true
    }

    /// The snapshot is durable, or could not be written.
    mutating func ended() { isTaking = false }

    /// There is a new newest snapshot, taken here or fetched.
    mutating func kept(storedBytes: UInt64) {
        growth.unsavedBytes -= min(growth.unsavedBytes, savingBytes)
        (newestBytes, savingBytes) = (storedBytes, 0)
    }

    /// The state now comes from a fetched snapshot.
    mutating func installed(jobBytes: Int) { growth = LogGrowth(jobBytes: jobBytes) }
}
