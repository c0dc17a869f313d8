import BoardRules
import Consensus
import WireFormat

/// Decides what the cluster's disks and the nodes' memory admit. See `Docs/Design/Room.md`.
struct Room: Sendable {
    /// Asked of the replica once a turn.
    var disk = DiskHeadroom.ample
    var intake = DiskIntake()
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
        let fullDisk = own == disk ? "the leader's disk is" : "too many nodes are down, or their disks are"
        if disk == .exhausted {
            return JobboardError(
                .readOnly, "\(fullDisk) full and the reserve is used up; all writes are refused until space is freed")
        }
        guard !command.newJobs.isEmpty else { return nil }
        return JobboardError(.readOnly, "\(fullDisk) full, so posts are refused; \(DiskHeadroom.remedy(on: command.board))")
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
