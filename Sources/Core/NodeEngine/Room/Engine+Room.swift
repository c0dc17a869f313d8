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
            used: countedBytes, limit: replica.clusterMemory, pinned: state.machine.pinnedBytes,
            sharedResults: settings.limits.completedBytes, isCurrent: replica.isTermStartCommitted,
            trashed: state.machine.totals(state: .trashed))
        room.backlog.refresh(
            used: state.machine.largeDetailsBytes, limit: settings.details.limit,
            mostInFlight: 2 * settings.waitingBytes + 2 * settings.largestCommand)
    }

    /// What counts against the memory limit.
    package var countedBytes: Int {
        state.machine.accountedBytes + (settings.details.countAsMemory ? state.machine.largeDetailsBytes : 0)
    }

    /// Called twice a second while there are large details. A silent node doesn't count as having free space.
    mutating func reviewDisksForBacklog() {
        let snapshots = snapshotRoom
        let budget = DiskBudget(
            newestBytes: snapshots.newestBytes, deferredBytes: snapshots.deferredBytes, limit: snapshots.limit)
        let needed = budget.forLargePosts(margin: settings.details.freeBytes)
        room.backlog.measure(freeBytes: report.disk.freeBytes, needed: needed)
        let haveSpace = !room.backlog.isNearlyFull && replica.configuration.isQuorum { condition(of: $0)?.isNearlyFull == false }
        room.backlog.areDisksShort = !haveSpace && UInt64(state.machine.largeDetailsBytes) > replica.clusterMemory ?? .max
        if let notice = room.backlogNotice(leads: leader.term > 0) { effects.append(.notice(notice)) }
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
        if room.backlog.isWatchful, let refusal = refusalOfLargeDetails(in: facts) { return refusal }
        guard room.memory.hasRoomForAnyPost(of: growth) else {
            return refusalToSpareReserve(command, growth: growth) ?? reserveScarceMemory(for: facts, growth: growth)
        }
        room.memory.reserve(growth)
        return nil
    }

    private mutating func refusalOfLargeDetails(in facts: CommandFacts) -> JobboardError? {
        guard state.machine.format.has(.detailsOnDisk),
            let refusal = room.backlog.refusal(
                of: facts.detailsBytes(atLeast: settings.limits.largeDetailsBytes), isPost: facts.onlyAddsWork,
                isOfSmallBoard: facts.board.map { state.machine.isSmall(board: $0) } == true,
                inFlight: leader.writes.unappliedBytes)
        else { return nil }
        report.refused(over: .backlog)
        return refusal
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
        if countedBytes > state.machine.accountedBytes {
            refusal.message += "; large details count too, unless the cluster file sets backlog_bytes"
        }
        return refusal
    }

    var memoryStatus: MemoryStatus? {
        room.memory.limit.map { limit in
            let refused: MemoryStatus.Refused = room.memory.refusesWork ? .work : room.memory.isShort ? .posts : .nothing
            let use = state.machine.memoryUse(withLargeDetails: settings.details.countAsMemory)
            return MemoryStatus(refused: refused, limit: limit, use: use)
        }
    }

    // MARK: Snapshots

    var wantsSnapshot: Bool {
        let disks = Room.Disks(
            freeBytes: report.disk.freeBytes, areFollowersAmple: replica.areFollowersDisksAmple, snapshots: snapshotRoom,
            hasPeers: !replica.members.isOnlyVoter)
        return room.wantsSnapshot(snapshots.schedule, disks, now: turn.now.monotonic) { archive.isAnyMemberShort(archiveContext) }
    }

    package var snapshotRoom: SnapshotRoom {
        let schedule = snapshots.schedule
        let cached = min(state.machine.largeDetailsBytes, settings.details.cacheBytes + settings.details.unwrittenBytes)
        let logged = schedule.details.loggedBytes + (snapshots.awaitingDetails == nil ? 0 : schedule.details.markedBytes)
        return SnapshotRoom(
            jobBytes: UInt64(state.machine.jobBytes), stateBytes: UInt64(state.machine.accountedBytes + state.history.bytes),
            newestBytes: schedule.newestBytes, backlogBytes: deferredSnapshotBytes,
            detailsBytes: min(UInt64(cached), logged),
            releasableBytes: schedule.releasableBytes + schedule.details.endedBytes,
            hasLargeDetails: state.machine.largeDetailsBytes >= settings.backlog.bytes, marginBytes: settings.backlog.freeBytes)
    }

    /// The size of the backlog that no snapshot has yet, at its largest.
    var deferredSnapshotBytes: UInt64 { replica.members.isOnlyVoter ? 0 : snapshots.schedule.deferredBytes }
}
