import BoardRules
import Consensus
import WireFormat

/// Decides what the cluster's disks and the nodes' memory admit, and what is freed next: copies of results in memory, and log
/// that a snapshot would replace. See `Docs/Design/Room.md`.
struct Room: Sendable {
    /// What a leader knows of the disks, apart from the cluster's headroom.
    struct Disks: Sendable {
        /// On its own disk; nil until that is known.
        var freeBytes: UInt64?
        var areFollowersAmple: Bool
        var snapshots: SnapshotRoom
        var hasPeers: Bool

        var areAmple: Bool { areFollowersAmple && snapshots.isAmple(freeBytes: freeBytes ?? .max) }
    }

    /// Asked of the replica once a turn.
    var disk = DiskHeadroom.ample
    var memory = MemoryHeadroom()
    var backlog = BacklogHeadroom()
    /// This process has seen a job whose result has moved. An answer that waits may have one long after the job has gone.
    var hasMovedResults = false
    private var reportedReadOnly = false
    private var reportedMemoryIsShort = false
    private var reportedBacklogRefusal = BacklogStatus.Refusal.nothing

    // MARK: Admitting

    /// Why the command can't be written for want of disk space; nil if it can. `own`: the headroom of this node, the leader.
    func diskRefusal(of command: CommandFacts, own: DiskHeadroom) -> JobboardError? {
        guard disk.isShort else { return nil }
        let fullDisk = own == disk ? "the leader's disk is" : "too many nodes' disks are"
        if disk == .exhausted {
            return JobboardError(
                .readOnly, "\(fullDisk) full and the reserve is used up; all writes are refused until space is freed")
        }
        guard !command.newJobs.isEmpty else { return nil }
        return JobboardError(.readOnly, "\(fullDisk) full; posts are refused until space is freed")
    }

    // MARK: Freeing

    /// Whether the log should be replaced by a snapshot now.
    func wantsSnapshot(_ schedule: SnapshotSchedule, _ disks: Disks, now: UInt64, isAnyArchiveShort: () -> Bool) -> Bool {
        let details = schedule.details
        if details.endedBytes + details.purgedBytes > 0 || details.isUncounted {
            let areShort = disk.isShort || backlog.refusal == .disk || isAnyArchiveShort()
            if schedule.wouldFreeDetails(areShort: areShort, now: now) { return true }
        }
        guard !disk.isShort else { return schedule.isDueForSpace(now: now) }
        if schedule.isBacklogDrained { return true }
        if schedule.wouldMakeRoom(now: now), let free = disks.freeBytes, disks.snapshots.fitsTwo(freeBytes: free),
            !disks.areAmple || isAnyArchiveShort()
        {
            return true
        }
        // A single voter has no peer to repair its log from, so it needs the second copy. And snapshots resume while every disk
        // has room for them, so that keeping that room refuses no post.
        return schedule.isDue(mayDefer: disks.hasPeers && disks.areAmple, areAmple: disks.areAmple)
    }

    // MARK: Telling operators

    /// When the leader begins to refuse posts for want of disk space, or accepts them again.
    mutating func readOnlyNotice(leads: Bool) -> Notice? {
        let isReadOnly = leads && disk.isShort
        guard isReadOnly != reportedReadOnly else { return nil }
        reportedReadOnly = isReadOnly
        return .readOnly(isReadOnly, cluster: disk)
    }

    /// The same for large details.
    mutating func backlogNotice(leads: Bool) -> Notice? {
        let refusal = leads ? backlog.refusal : .nothing
        return exchange(&reportedBacklogRefusal, with: refusal) == refusal ? nil : .details(.refusal(refusal))
    }

    /// The same for memory.
    mutating func memoryNotice() -> Notice? {
        guard memory.isShort != reportedMemoryIsShort else { return nil }
        reportedMemoryIsShort = memory.isShort
        return .memoryIsShort(memory.isShort, used: memory.used, limit: memory.limit ?? 0)
    }
}
