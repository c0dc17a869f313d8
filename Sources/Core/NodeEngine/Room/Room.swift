import BoardRules
import Consensus
import WireFormat

/// Decides what the cluster's disks and the nodes' memory admit. See `Docs/Design/Room.md`.
struct Room: Sendable {
    /// The cluster's disk headroom, copied from the replica once a turn.
    var disk = DiskHeadroom.ample
    var pacing = DiskPacing()
    var memory = MemoryHeadroom()
    var backlog = BacklogHeadroom()
    /// This process has seen a moved result. Never reset, since a waiting answer may contain one long after its job is gone.
    var hasMovedResults = false
    private var reportedReadOnly = false
    private var reportedMemoryIsShort = false
    private var reportedBacklogRefusal = BacklogStatus.Refusal.nothing

    // MARK: Admitting

    /// Why the command can't be written for want of disk space; nil if it can. `own`: the headroom of this node, the leader.
    func diskRefusal(of command: CommandFacts, own: DiskHeadroom) -> JobboardError? {
        guard disk.isShort else { return nil }
        let fullDisk = own == disk ? "the leader's disk is" : "too many nodes are down, or their disks are"
        if disk == .exhausted {
            return JobboardError(
                .readOnly, "\(fullDisk) full and the reserve is used up; all writes are refused until space is freed")
        }
        guard !command.newJobs.isEmpty else { return nil }
        return JobboardError(.readOnly, "\(fullDisk) full, so posts are refused; \(DiskHeadroom.remedy(on: command.board))")
    }

    // MARK: Telling operators

    /// A notice if the leader has begun to refuse posts for lack of disk space, or accepts them again.
    mutating func readOnlyNotice(leads: Bool) -> Notice? {
        let isReadOnly = leads && disk.isShort
        guard isReadOnly != reportedReadOnly else { return nil }
        reportedReadOnly = isReadOnly
        return .readOnly(isReadOnly, cluster: disk)
    }

    /// A notice if the leader has begun or ceased to refuse large details, or its reason has changed.
    mutating func backlogNotice(leads: Bool) -> Notice? {
        let refusal = leads ? backlog.refusal : .nothing
        return exchange(&reportedBacklogRefusal, with: refusal) == refusal ? nil : .details(.refusal(refusal))
    }

    /// A notice if memory has become short, or has recovered.
    mutating func memoryNotice() -> Notice? {
        guard memory.isShort != reportedMemoryIsShort else { return nil }
        reportedMemoryIsShort = memory.isShort
        return .memoryIsShort(memory.isShort, used: memory.used, limit: memory.limit ?? 0)
    }
}
