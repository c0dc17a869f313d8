import BoardState
import Primitives
import WireFormat

// Keeps workflows from filling the memory that they need to end. See `Docs/Design/Workflows.md`.
extension Engine {
    private var holds: BoardHolds {
        get { leader.claims.parked.holds }
        set { leader.claims.parked.holds = newValue }
    }

    private func minRank(on board: String) -> UInt8 {
        guard room.memory.isTight else { return 0 }
        let bytes = holds.bytes(ofWorkflowsOn: board, in: state.machine)
        let growth = bytes - (holds.earlierBytes[board] ?? bytes)
        let awaited = state.machine.awaitedJobs(on: holds.boards(calledFrom: board))
        return room.memory.minRank(besideWorkflowsOf: bytes, growth: growth, awaited: awaited)
    }

    /// Gives the claims of a command the least rank of their boards.
    @inline(__always)
    mutating func holdBackNewWork(for command: inout Command) {
        if case .claimNext(let want) = command, want.minRank > 0 || want.prefersRanks { return applyHolds(to: &command) }
        if room.memory.isTight { applyHolds(to: &command) }
    }

    private mutating func applyHolds(to command: inout Command) {
        command.changeOperations { operation in
            if case .workflow(.record(let want)) = operation, let board = want.childBoard,
                case let own = state.machine.rankedBytes(on: want.claim.board), own > 0,
                room.memory.areHeavy(workflows: own + holds.bytes(ofWorkflowsOn: board, in: state.machine))
            {
                holds.noteCall(from: want.claim.board, to: board)
            }
            guard case .claimNext(var want) = operation else { return }
            let bytes = holds.bytes(ofWorkflowsOn: want.board, in: state.machine)
            let prefersRanks = room.memory.mayBeFilled(byWorkflowsOf: bytes)
            if prefersRanks, room.memory.isNearlyFull, holds.earlierBytes[want.board] == nil {
                holds.earlierBytes[want.board] = bytes
            }
            reviewHold(on: want.board)
            guard want.minRank != holds.minRanks[want.board] ?? 0 || want.prefersRanks != prefersRanks else { return }
            want.prefersRanks = prefersRanks
            operation = .claimNext(holds.applied(to: want))
        }
    }

    /// Called at the beginning of each turn.
    mutating func reviewHolds() {
        if !room.memory.isTight, !holds.childBoards.isEmpty { holds.childBoards = [:] }
        if !holds.earlierBytes.isEmpty, !room.memory.isNearlyFull { holds.earlierBytes = [:] }
        guard !holds.minRanks.isEmpty else { return }
        for board in holds.minRanks.keys.sorted() { reviewHold(on: board) }
    }

    private mutating func reviewHold(on board: String) {
        let (old, new) = (holds.minRanks[board] ?? 0, minRank(on: board))
        guard new != old else { return }
        holds.minRanks[board] = new == 0 ? nil : new
        if new < old { leader.claims.parked.boardReopened(board) }
    }

    func holdReason(for job: Job) -> WaitReason? {
        let isIdle = job.state == .unclaimed && job.suspension == nil
        guard isIdle, job.workflow?.values.rank ?? 0 < minRank(on: job.board) else { return nil }
        return WaitReason(.memory, text: "memory is short, so the board's workflows that have begun end before more jobs start")
    }

    /// Steps and unread signals must leave some of the reserve to results, and to other boards.
    mutating func refusalToSpareReserve(_ command: Command, growth: UInt64) -> JobboardError? {
        let (thousandths, board, what): (UInt64, String, String)
        switch command {
        case .workflow(.signal(let name, let target, let signal, let value)):
            guard let unread = state.machine.unreadSignals(before: signal, to: target, on: name) else { return nil }
            let isModest = unread == 0 && value.count <= 1024 || state.machine.isSmall(board: name)
            (thousandths, board, what) = (isModest ? 950 : 900, name, "signals that no job waits for yet")
        case .workflow(.record(let want)) where !want.steps.isEmpty:
            guard room.memory.areHeavy(workflows: holds.bytes(ofWorkflowsOn: want.claim.board, in: state.machine)) else {
                return nil
            }
            // Each level of calls gets room that the levels above can't take, and waits get room that results can't.
            let level = state.machine.callDepth(of: want.claim.job, on: want.claim.board)
            let hasResult = want.steps.contains { !$0.value.isEmpty }
            (thousandths, board, what) = (990 - 20 >> UInt64(hasResult ? level : level + 1), want.claim.board, "this job's steps")
        default: return nil
        }
        guard let limit = room.memory.limit(ifExceeding: thousandths, by: growth, hasHeavyPins: hasHeavyPins(board)) else {
            return nil
        }
        report.refused(over: .memory)
        if case .workflow(.record) = command { room.memory.refusesWork = true }
        return JobboardError(.readOnly, "jobs use nearly all of the memory limit (\(limit) bytes); \(what) are refused for now")
    }
}
