import BoardState
import Consensus
import WireFormat

// Gives `Room` what it must know of the node.
extension Engine {
    /// Called at the beginning of each turn.
    mutating func refreshRoom() {
        noteMovedResults()
        room.disk = replica.clusterHeadroom
        room.memory.refresh(
            used: state.machine.accountedBytes, limit: replica.clusterMemory, pinned: state.machine.pinnedBytes,
            sharedResults: settings.limits.completedBytes, isCurrent: replica.isTermStartCommitted,
            trashed: state.machine.totals(state: .trashed))
    }

    /// Why disks or memory can't take the command. If they can, its growth counts as in flight.
    @inline(__always)
    mutating func reserveRoom(for command: Command, _ facts: CommandFacts, growth: UInt64) -> JobboardError? {
        // During a leadership transfer the write waits for the next leader's decision. The rare condition is tested first,
        // since the replica's computed properties copy the replica.
        if room.disk.isShort, !replica.isTransferringLeadership, let refusal = room.diskRefusal(of: facts, own: replica.headroom)
        {
            return refusal
        }
        guard room.memory.hasRoomForAnyPost(of: growth) else {
            return refusalToSpareReserve(command, growth: growth) ?? reserveScarceMemory(for: facts, growth: growth)
        }
        room.memory.reserve(growth)
        return nil
    }

    /// Decides on a command that not every board would have room for.
    private mutating func reserveScarceMemory(for facts: CommandFacts, growth: UInt64) -> JobboardError? {
        let isHeavy = facts.board.map { hasHeavyPins($0) } == true
        let isSmall = facts.board.map { state.machine.isSmall(board: $0) } == true
        guard var refusal = room.memory.refusal(of: facts, growth: growth, isOfSmallBoard: isSmall, hasHeavyPins: isHeavy)
        else { return nil }
        if mayMoveResult(of: facts), room.memory.admitsMovableResult(growth: growth) { return nil }
        report.refused(over: .memory)
        if !facts.onlyAddsWork { room.memory.refusesWork = true }
        if isHeavy { refusal.message += "; this board's pinned results take much of it, see 'jobboard explain'" }
        return refusal
    }

    var memoryStatus: MemoryStatus? {
        room.memory.limit.map { limit in
            let refused: MemoryStatus.Refused = room.memory.refusesWork ? .work : room.memory.isShort ? .posts : .nothing
            return MemoryStatus(refused: refused, limit: limit, use: state.machine.memoryUse)
        }
    }

    // MARK: Snapshots

    var wantsSnapshot: Bool {
        let disks = Room.Disks(
            freeBytes: report.disk.freeBytes, areFollowersAmple: replica.areFollowersDisksAmple, snapshots: snapshotRoom,
            keepRoomForBacklog: state.machine.format.has(.roomForBacklog), hasPeers: !replica.members.isOnlyVoter)
        return room.wantsSnapshot(snapshots.schedule, disks, now: turn.now.monotonic) { archive.isAnyMemberShort(archiveContext) }
    }

    package var snapshotRoom: SnapshotRoom {
        SnapshotRoom(
            jobBytes: UInt64(state.machine.jobBytes), stateBytes: UInt64(state.machine.accountedBytes + state.history.bytes),
            newestBytes: snapshots.schedule.newestBytes, backlogBytes: deferredSnapshotBytes,
            releasableBytes: state.machine.format.has(.roomForBacklog) ? snapshots.schedule.releasableBytes : 0,
            marginBytes: settings.backlog.freeBytes)
    }

    /// The size of the backlog that no snapshot has yet, at its largest.
    var deferredSnapshotBytes: UInt64 {
        state.machine.format.has(.roomForBacklog) && !replica.members.isOnlyVoter ? snapshots.schedule.deferredBytes : 0
    }
}
