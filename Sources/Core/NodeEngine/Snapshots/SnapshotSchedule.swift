import BoardRules
import Consensus

/// Decides when the next snapshot is due, and knows whether this node is writing one.
///
/// The leader logs a *snapshot mark* when the log has grown enough, and every node takes its snapshot where it applies the
/// mark. So all nodes have snapshots of the same entries, with equal bytes.
struct SnapshotSchedule: Sendable {
    private let minimum: UInt64
    private let backlog: EngineSettings.Backlog
    private var growth: LogGrowth
    var details = DetailsGrowth()
    var marks = MissedSnapshotMarks()
    /// The entry of the last mark that this node proposed. No other is proposed until it is applied.
    private var proposedMark: LogIndex = 0
    /// A snapshot is being written.
    private(set) var isTaking = false
    /// The bytes that were put off before the last mark, until a snapshot has them: one may fail.
    private var unsavedBytes: UInt64 = 0
    /// What the log and the jobs grew by between the newest snapshot and the last mark.
    private var marked: (logBytes: UInt64, jobBytes: UInt64) = (0, 0)
    /// The newest snapshot's size on disk.
    private(set) var newestBytes: UInt64
    /// One more snapshot would free much space: the one before the newest, and the log between them. Assumed after a start.
    private var isSecondUseful = true
    /// The log before the last mark, if that followed a backlog which had shrunk. The next snapshot releases it.
    private var shrunkBacklogBytes: UInt64 = 0
    /// When this node has last proposed a mark, or done without one, in monotonic milliseconds.
    private var proposedAt: UInt64 = 0
    /// A node needs a snapshot although the log has not grown.
    private(set) var isMarkWanted = false
    /// When such a mark can be asked for again, and the pause after that.
    private var request: (next: UInt64, pause: UInt64) = (0, Self.pauses.lowerBound)

    /// Milliseconds between marks for which the log has not grown. The pause doubles while nodes keep asking: one that can't
    /// write a snapshot must not make all others write theirs again and again.
    private static let pauses: ClosedRange<UInt64> = 5000...3_600_000
    /// The most disk space that a small entry takes.
    private static let pageBytes: UInt64 = 4096

    init(_ settings: EngineSettings, jobBytes: Int = 0, newestBytes: UInt64 = 0) {
        minimum = settings.snapshotBytes
        backlog = settings.backlog
        growth = LogGrowth(jobBytes: jobBytes)
        self.newestBytes = newestBytes
    }

    /// Whether a snapshot would free enough of the log, or shorten a restart enough.
    ///
    /// That is so when the log has grown by the minimum, or by the size of the newest snapshot if that is larger. If it
    /// `mayDefer`, the posts of a large backlog count as a part of that snapshot instead.
    ///
    /// A snapshot costs time for each job, and few large jobs fill the log. So while disks `areAmple`, the details of a large
    /// backlog are weighed against the jobs in memory, or snapshots would follow each other without a pause.
    func isDue(mayDefer: Bool, areAmple: Bool = false) -> Bool {
        let deferred = mayDefer && hasLargeBacklog ? growth.backlogBytes : 0
        let large = areAmple && details.liveBytes >= backlog.bytes ? details.loggedBytes : 0
        return growth.bytes - min(growth.bytes, deferred + large) >= max(minimum, newestBytes + deferred)
            || large >= max(minimum, 3 * UInt64(growth.jobBytes.now))
    }

    /// Whether snapshots would free enough of the details files. `keepsPurged`: a purge may yet be undone, which they would end.
    func wouldFreeDetails(areShort: Bool, keepsPurged: Bool, now: UInt64) -> Bool {
        guard now >= proposedAt + Self.pauses.lowerBound else { return false }
        let dead = details.endedBytes + details.purgedBytes
        let jobBytes = UInt64(growth.jobBytes.now)
        let isQuiet = now >= details.endedAt + 2 * Self.pauses.lowerBound
        let least = max(minimum / 64, isQuiet ? jobBytes / 16 : jobBytes)
        if areShort { return details.isUncounted || dead > least }
        // While a drain goes on, a later snapshot costs less and frees more.
        let isDraining = now < details.endedAt + Self.pauses.lowerBound / 5
        let due = max(2 * minimum, details.liveBytes / 2 * (isDraining ? 16 : 1))
        guard !keepsPurged else { return details.endedBytes >= due }
        return dead >= due
            || isQuiet && (dead > max(least, details.liveBytes / 2) || details.isUncounted && details.liveBytes == 0)
    }

    /// Whether this node's details files are mostly dead, and a further mark may change that. It may have missed one. Or its disk
    /// `isShort`, so that it stored details late, and its files have more to free than the leader's.
    func wouldFreeOwnDetails(fileBytes: UInt64, isShort: Bool, now: UInt64) -> Bool {
        !isTaking && (marks.shouldBeRepeated || isShort && details.marksSinceEnd < 3)
            && now >= details.endedAt + 2 * Self.pauses.lowerBound
            && fileBytes > 2 * details.liveBytes + max(minimum / 64, UInt64(growth.jobBytes.now) / 16)
    }

    /// Whether the last mark is old enough to be repeated for a node that has missed it. The pause doubles once that should have
    /// helped, since slow nodes may keep missing each other's marks.
    func allowsRepeat(now: UInt64) -> Bool {
        now >= proposedAt + min(Self.pauses.lowerBound << min(16, max(0, details.marksSinceEnd - 3)), Self.pauses.upperBound)
    }

    /// Whether jobs have ended whose space results are waiting for.
    func wouldAdmitResults(now: UInt64) -> Bool {
        now >= proposedAt + Self.pauses.lowerBound / 10 && (details.endedBytes > 0 || growth.jobBytes.now < growth.jobBytes.peak)
    }

    /// Whether a follower whose log can't grow needs a snapshot, to release a segment before it has used up its spares.
    func isDueForFullFollower(segmentBytes: UInt64) -> Bool {
        max(growth.bytes, growth.entries * Self.pageBytes) >= max(segmentBytes, newestBytes) / 2
    }

    /// Whether a snapshot would differ from the last one, which isn't too recent.
    func wouldBeNew(now: UInt64) -> Bool { growth.entries > 0 && now >= proposedAt + Self.pauses.lowerBound / 5 }

    /// Most of a large backlog is gone, so a snapshot would be small. The log must have grown too, or a mistaken bulk purge would
    /// release the entries from which it can be undone.
    var isBacklogDrained: Bool {
        hasLargeBacklog && growth.bytes >= minimum && growth.jobBytes.now <= growth.jobBytes.peak / 16
    }

    /// Whether a snapshot is due while the cluster is short of disk space. The log may have stopped growing then, since posts are
    /// refused and the jobs are done, and only two more snapshots free it.
    func isDueForSpace(now: UInt64) -> Bool {
        hasUsedReserve || (isSecondUseful || haveJobsHalved) && now >= proposedAt + Self.pauses.lowerBound
    }

    /// Whether this is the time for one of the two snapshots that free the space of a backlog which has shrunk.
    func wouldMakeRoom(now: UInt64) -> Bool {
        releasableBytes > 0 && now >= proposedAt + Self.pauses.lowerBound
    }

    /// The log that these two snapshots would release.
    private var releasableBytes: UInt64 { shrunkBacklogBytes + (hasBacklogShrunk ? growth.bytes : 0) }

    /// What the log has grown by since the newest snapshot.
    var loggedBytes: UInt64 { marked.logBytes + growth.bytes }

    /// How much the accounted size of the jobs has grown since the newest snapshot.
    var addedJobBytes: UInt64 { marked.jobBytes + UInt64(max(0, growth.jobBytes.now - growth.firstJobBytes)) }

    /// The bytes of a backlog that are only in the log, beyond what it may grow by between two snapshots anyway.
    var deferredBytes: UInt64 { unsavedBytes + deferredSinceMark }

    private var hasLargeBacklog: Bool { growth.jobBytes.peak >= backlog.bytes }
    /// At a quarter, two snapshots take half of what they free. Purged jobs count as present, so that a purge can be undone.
    private var hasBacklogShrunk: Bool { hasLargeBacklog && growth.jobBytes.now + growth.purgedBytes <= growth.jobBytes.peak / 4 }
    private var hasUsedReserve: Bool {
        growth.bytes >= max(1, minimum / 64) || growth.entries * Self.pageBytes >= max(8 << 20, minimum / 8)
    }
    private var haveJobsHalved: Bool { growth.jobBytes.now <= growth.jobBytes.peak / 2 && growth.jobBytes.peak > minimum / 64 }

    /// Posts that outrun a snapshot were not put off.
    private var deferredSinceMark: UInt64 {
        hasLargeBacklog && !isTaking ? growth.backlogBytes - min(growth.backlogBytes, max(minimum, newestBytes)) : 0
    }

    /// No snapshot is being written, unless it may be replaced, and no mark is in flight.
    func allowsMark(applied: LogIndex, mayReplace: Bool = false) -> Bool { (!isTaking || mayReplace) && proposedMark <= applied }

    mutating func wantMark(now: UInt64) {
        guard now >= request.next else { return }
        if now - request.next > Self.pauses.upperBound { request.pause = Self.pauses.lowerBound }
        isMarkWanted = true
        request.next = now + request.pause
        request.pause = min(2 * request.pause, Self.pauses.upperBound)
    }

    /// An operator needs a snapshot now.
    mutating func requestMark() { isMarkWanted = true }

    mutating func markProposed(at index: LogIndex, now: UInt64) {
        proposedMark = index
        proposedAt = now
        isMarkWanted = false
    }

    /// Counts an applied entry; true if the node must take a snapshot of the state now. A mark is skipped if the snapshot of
    /// the one before is still being written.
    mutating func applied(_ entry: Entry, events: [JobEvent] = [], jobBytes: Int = 0) -> Bool {
        guard entry.kind == .snapshotMark else {
            growth.add(entry, events: events, jobBytes: jobBytes, backlog)
            return false
        }
        return begin(jobBytes: jobBytes)
    }

    /// Returns whether the node must take a snapshot now without a mark, since its log is full.
    mutating func beginUnmarked(jobBytes: Int, now: UInt64) -> Bool {
        guard !isTaking, now >= proposedAt + Self.pauses.lowerBound / 5 else { return false }
        proposedAt = now
        return begin(jobBytes: jobBytes)
    }

    private mutating func begin(jobBytes: Int) -> Bool {
        marked = (loggedBytes, addedJobBytes)
        shrunkBacklogBytes = hasBacklogShrunk ? growth.bytes : 0
        unsavedBytes = deferredBytes
        isSecondUseful = hasUsedReserve || haveJobsHalved
        growth = LogGrowth(jobBytes: jobBytes)
        details.marked()
        marks.passed()
        isMarkWanted = false
        return !exchange(&isTaking, with: true)
    }

    /// Counts an entry that a start replays. If it is a mark, its snapshot was not written.
    mutating func replayed(_ entry: Entry, events: [JobEvent], jobBytes: Int) {
        if applied(entry, events: events, jobBytes: jobBytes) {
            isTaking = false
            isSecondUseful = true
        }
    }

    /// The snapshot is durable, or could not be written.
    mutating func ended() { isTaking = false }

    /// There is a new newest snapshot, taken here or fetched.
    mutating func kept(storedBytes: UInt64) {
        newestBytes = storedBytes
        unsavedBytes = 0
        marked = (0, 0)
        marks.kept()
    }

    /// The state now comes from a fetched snapshot.
    mutating func installed(jobBytes: Int, details: DetailsGrowth = DetailsGrowth()) {
        self.details = details
        growth = LogGrowth(jobBytes: jobBytes)
        shrunkBacklogBytes = 0
    }
}
