import BoardState
import Consensus
import WireFormat

// Feeds `Room` with the node's state, and asks it whether a command fits.
extension Engine {
    /// Updates `room` with the current sizes and limits. Called at the beginning of each turn.
    mutating func refreshRoom() {
        noteMovedResults()
        room.disk = replica.clusterHeadroom
        room.pacing.checksCommands = leader.term > 0 && (archive.lacksRoom || !replica.areAllDisksAmple)
        if room.pacing.checksCommands { room.pacing.heard(replica.roomRounds, inFlight: leader.writes.unappliedBytes) }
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
        state.machine.accountedBytes - state.machine.conversationBytes
            + (settings.details.countAsMemory ? state.machine.largeDetailsBytes : 0)
    }

    /// Why disks or memory can't take the command. If they can, this returns nil and counts the command's growth as in flight.
    @inline(__always)
    mutating func reserveRoom(for command: Command, _ facts: CommandFacts, growth: UInt64) -> JobboardError? {
        // During a leadership transfer the write waits for the next leader's decision. The rare condition is tested first,
        // since the replica's computed properties copy the replica.
        if room.disk.isShort, !replica.isTransferringLeadership, let refusal = room.diskRefusal(of: facts, own: replica.headroom)
        {
            return refusal
        }
        if room.backlog.checksCommands, let refusal = refusalOfLargeDetails(in: facts) { return refusal }
        guard room.memory.hasRoomForAnyPost(of: growth) else {
            return refusalToSpareReserve(command, growth: growth) ?? reserveScarceMemory(for: facts, growth: growth)
        }
        room.memory.reserve(growth)
        return nil
    }

    private mutating func refusalOfLargeDetails(in facts: CommandFacts) -> JobboardError? {
        guard state.machine.format.has(.detailsOnDisk),
            let refusal = room.backlog.refusal(
                of: facts.detailsBytes(atLeast: settings.limits.largeDetailsBytes), on: facts.board,
                isPost: facts.onlyAddsWork,
                isOfSmallBoard: facts.board.map { state.machine.isSmall(board: $0) } == true,
                inFlight: leader.writes.unappliedBytes)
        else { return nil }
        report.refused(over: .backlog)
        return refusal
    }

    /// Admits or refuses a command when memory is so short that the decision depends on its board.
    private mutating func reserveScarceMemory(for facts: CommandFacts, growth: UInt64) -> JobboardError? {
        let isHeavy = facts.board.map { hasHeavyPins($0) } == true
        let isSmall = facts.board.map { state.machine.isSmall(board: $0) } == true
        guard var refusal = room.memory.refusal(of: facts, growth: growth, isOfSmallBoard: isSmall, hasHeavyPins: isHeavy)
        else { return nil }
        if mayMoveResult(of: facts), room.memory.admitsMovableResult(growth: growth) { return nil }
        report.refused(over: .memory)
        if !facts.onlyAddsWork { room.memory.refusesWork = true }
        if isHeavy { refusal.message += "; this board's pinned results take much of it, see 'jobboard explain'" }
        if settings.details.countAsMemory, state.machine.largeDetailsBytes > 0 {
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
}
