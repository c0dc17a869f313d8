import BoardState
import Consensus
import WireFormat

// Moves results from memory to the archive, and puts them back into answers. See `Docs/Design/Room.md`.
extension Engine {
    /// Whether the command's result could move to the archive as soon as it is applied.
    func mayMoveResult(of facts: CommandFacts) -> Bool {
        guard facts.onlyAddsResult, let job = facts.job, let board = facts.board,
            !state.machine.isResultAwaited(of: job, on: board)
        else { return false }
        return archive.reliablePositions(archiveContext).contains(state.machine.lastPosition + 1)
    }

    /// Proposes to move results to the archive, if that is due. Called once a turn while memory is crowded.
    mutating func proposeMoveWhenDue() {
        let now = turn.now.monotonic
        guard mayPropose(for: .resultMoves), leader.moves.isDue(now: now, isOverLimit: room.memory.isOverLimit),
            let wanted = room.memory.resultsToMove(used: countedBytes, leastOfResult: settings.leastMovedResult)
        else { return }
        let archived = archive.reliablePositions(archiveContext)
        let jobs = leader.moves.next(wanted, in: state.machine, archived: archived, now: now)
        if !jobs.isEmpty { propose([.moveResults(jobs)], for: .resultMoves) }
    }

    /// Remembers whether any result has moved. To be called whenever the state has changed.
    @inline(__always)
    mutating func noteMovedResults() {
        if state.machine.movedResultBytes > 0 { room.hasMovedResults = true }
    }

    /// Takes the answers with moved results out of `effects`, from this offset on, and looks those results up in the archive. All
    /// answers pass through here, so no path can serve a job as if it had no result.
    mutating func fillAnswers(from start: Int) {
        for (client, answer) in effects.takeAnswers(from: start, awaiting: { UnfilledAnswer($0) }) {
            perform(archiveRequests.fill(answer, client, archiveReadContext))
        }
    }
}
