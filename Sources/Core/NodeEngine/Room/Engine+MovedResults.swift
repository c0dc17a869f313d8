import BoardState
import Consensus
import WireFormat

// Moves results from memory to the archive, and puts them back into answers. See `Docs/Design/Room.md`.
extension Engine {
    /// Whether the result that a command brings could leave memory at once.
    func mayMoveResult(of facts: CommandFacts) -> Bool {
        guard facts.onlyAddsResult, let job = facts.job, let board = facts.board,
            !state.machine.isResultAwaited(of: job, on: board)
        else { return false }
        return archive.reliablePositions(archiveContext).contains(state.machine.lastPosition + 1)
    }

    /// Called once a turn while memory is crowded.
    mutating func proposeMoveWhenDue() {
        let now = turn.now.monotonic
        guard mayProposeStep,
            room.moves.isDue(applied: state.index, now: now, isOverLimit: room.memory.isOverLimit),
            let wanted = room.memory.resultsToMove(used: countedBytes, leastOfResult: settings.leastMovedResult)
        else { return }
        let archived = archive.reliablePositions(archiveContext)
        let jobs = room.moves.next(wanted, in: state.machine, archived: archived, now: now)
        guard !jobs.isEmpty else { return }
        room.moves.entry = replica.log.lastIndex + 1
        let call = SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: .moveResults(jobs))
        drive(.propose(kind: .commands, payload: CommandCodec.encode([call]), commandCount: 1))
    }

    /// To be called whenever the state has changed.
    @inline(__always)
    mutating func noteMovedResults() {
        if state.machine.movedResultBytes > 0 { room.hasMovedResults = true }
    }

    /// Takes the answers that lack a result out of the effects from this offset on, and has the archive searched for them. All
    /// answers pass here, so no path can serve a job as if it had no result.
    mutating func fillAnswers(from start: Int) {
        var offset = start
        while offset < effects.count {
            guard case .reply(let client, let response) = effects[offset], let answer = UnfilledAnswer(response) else {
                offset += 1
                continue
            }
            effects.remove(at: offset)
            perform(journal.fill(answer, client, journalContext))
        }
    }
}
