import BoardRules
import Consensus

/// What the cluster's disks and the nodes' memory can still take, and what operators were last told about it.
///
/// The last part of a disk is a reserve for commands that work jobs off (claims, extensions, completions) and for the snapshots
/// that let the log be shortened. Posts are refused as soon as the reserve is touched; all commands are refused once it is used
/// up.
struct Headroom: Sendable {
    /// Asked of the replica once a turn.
    var disk = DiskHeadroom.ample
    var memory = MemoryHeadroom()
    private var reportedReadOnly = false
    private var reportedMemoryIsShort = false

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

    /// For operators, when the leader begins to refuse posts for want of disk space, or accepts them again.
    mutating func readOnlyNotice(leads: Bool) -> Notice? {
        let isReadOnly = leads && disk.isShort
        guard isReadOnly != reportedReadOnly else { return nil }
        reportedReadOnly = isReadOnly
        return .readOnly(isReadOnly, cluster: disk)
    }

    /// The same for memory.
    mutating func memoryNotice() -> Notice? {
        guard memory.isShort != reportedMemoryIsShort else { return nil }
        reportedMemoryIsShort = memory.isShort
        return .memoryIsShort(memory.isShort, used: memory.used, limit: memory.limit ?? 0)
    }
}
