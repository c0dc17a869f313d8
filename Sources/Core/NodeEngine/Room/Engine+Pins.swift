import BoardState
import Consensus
import Primitives
import WireFormat

// What pinned results mean for the memory limit. See `Docs/Design/Results.md`.
extension Engine {
    /// The size of a large result.
    private static let resultBytes: UInt64 = 1 << 20

    /// Whether a board has too many pinned bytes to get an overdraft.
    func hasHeavyPins(_ board: String) -> Bool {
        room.memory.overdraft > 0 && room.memory.isHeavy(state.machine.pinnedBytes(on: board))
    }

    /// Why an unfinished job, or the child that it waits for, can't store its result; nil if pins are not the cause.
    func pinnedResultsReason(for job: Job) -> WaitReason? {
        guard job.state == .unclaimed || job.state == .claimed, room.memory.refusesPinnedResult(of: Self.resultBytes),
            let board = [job.board, job.suspension?.step.child?.board ?? job.board].first(where: { hasHeavyPins($0) })
        else { return nil }
        var text = "memory is full, and board \(board) can't store more results, since unfinished jobs pin its earlier ones. "
        text += "Raise memory_bytes"
        var reason = WaitReason(.pinnedResults)
        if let pinner = state.machine.jobThatPinsMost(on: board) {
            let target = "\(pinner.id) \(ShellWord.option("--board", pinner.board))"
            text += ", or give up the job that pins the most: jobboard cancel \(target) && jobboard purge \(target)"
            reason.waitsFor = [pinner.id]
        }
        reason.text = text
        return reason
    }
}
