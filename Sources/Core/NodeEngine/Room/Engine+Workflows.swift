import BoardState
import Primitives
import WireFormat

// Keeps workflows from filling the memory that they need to end. See `Docs/Design/Workflows.md`.
extension Engine {
    private var throttle: WorkflowThrottle {
        get { leader.claims.parked.throttle }
        set { leader.claims.parked.throttle = newValue }
    }

    /// The lowest rank of job that claims may get on this board now; 0 if the board isn't throttled.
    private func minRank(on board: String) -> UInt8 {
        guard room.memory.isTight else { return 0 }
        let bytes = throttle.bytes(ofWorkflowsOn: board, in: state.machine)
        let growth = bytes - (throttle.earlierBytes[board] ?? bytes)
        let awaited = state.machine.awaitedJobs(on: throttle.boards(calledFrom: board))
        return room.memory.minRank(besideWorkflowsOf: bytes, growth: growth, awaited: awaited)
    }

    /// Restricts the command's claims to the ranks that their boards' throttles allow.
    @inline(__always)
    mutating func throttleNewWork(for command: inout Command) {
        if case .claimNext(let want) = command, want.minRank > 0 || want.prefersRanks { return applyThrottle(to: &command) }
        if room.memory.isTight { applyThrottle(to: &command) }
    }

    private mutating func applyThrottle(to command: inout Command) {
        command.changeOperations { operation in
            if case .workflow(.record(let want)) = operation, let board = want.childBoard,
                case let own = state.machine.rankedBytes(on: want.claim.board), own > 0,
                room.memory.areHeavy(workflows: own + throttle.bytes(ofWorkflowsOn: board, in: state.machine))
            {
                throttle.noteCall(from: want.claim.board, to: board)
            }
            guard case .claimNext(var want) = operation else { return }
            let bytes = throttle.bytes(ofWorkflowsOn: want.board, in: state.machine)
            let prefersRanks = room.memory.mayBeFilled(byWorkflowsOf: bytes)
            if prefersRanks, room.memory.isNearlyFull, throttle.earlierBytes[want.board] == nil {
                throttle.earlierBytes[want.board] = bytes
            }
            reviewThrottle(on: want.board)
            guard want.minRank != throttle.minRanks[want.board] ?? 0 || want.prefersRanks != prefersRanks else { return }
            want.prefersRanks = prefersRanks
            operation = .claimNext(throttle.applied(to: want))
        }
    }

    /// Adjusts the boards' throttles to the memory in use. Called at the beginning of each turn.
    mutating func reviewThrottle() {
        if !room.memory.isTight, !throttle.childBoards.isEmpty { throttle.childBoards = [:] }
        if !throttle.earlierBytes.isEmpty, !room.memory.isNearlyFull { throttle.earlierBytes = [:] }
        guard !throttle.minRanks.isEmpty else { return }
        for board in throttle.minRanks.keys.sorted() { reviewThrottle(on: board) }
    }

    private mutating func reviewThrottle(on board: String) {
        let old = throttle.minRanks[board] ?? 0
        let new = minRank(on: board)
        guard new != old else { return }
        throttle.minRanks[board] = new == 0 ? nil : new
        if new < old { leader.claims.parked.boardReopened(board) }
    }

    /// For `explain`: the reason why a job waits, if the throttle keeps it from being claimed.
    func throttleReason(for job: Job) -> WaitReason? {
        let isIdle = job.state == .unclaimed && job.suspension == nil
        guard isIdle, job.workflow?.values.rank ?? 0 < minRank(on: job.board) else { return nil }
        return WaitReason(.memory, text: "memory is short, so the board's workflows that have begun end before more jobs start")
    }

    /// Refuses steps and unread signals that would use the last of the memory reserve, which results and other boards need.
    mutating func refusalToSpareReserve(_ command: Command, growth: UInt64) -> JobboardError? {
        let (thousandths, board, what): (UInt64, String, String)
        switch command {
        case .workflow(.send(let want)):
            guard case .existing(let target) = want.recipient else { return nil }
            let signal = WorkflowCommand.signal(board: want.board, to: target, name: want.name, value: want.value)
            return refusalToSpareReserve(.workflow(signal), growth: growth)
        case .workflow(.signal(let name, let target, let signal, let value)):
            guard let unread = state.machine.unreadSignals(before: signal, to: target, on: name) else { return nil }
            let isModest = unread == 0 && value.count <= 1024 || state.machine.isSmall(board: name)
            thousandths = isModest ? 950 : 900
            board = name
            what = "signals that no job waits for yet"
        case .workflow(.record(let want)) where !want.steps.isEmpty:
            guard room.memory.areHeavy(workflows: throttle.bytes(ofWorkflowsOn: want.claim.board, in: state.machine)) else {
                return nil
            }
            // Each level of calls gets room that the levels above can't take, and waits get room that results can't.
            let level = state.machine.callDepth(of: want.claim.job, on: want.claim.board)
            let hasResult = want.steps.contains { !$0.value.isEmpty }
            thousandths = 990 - 20 >> UInt64(hasResult ? level : level + 1)
            board = want.claim.board
            what = "this job's steps"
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
