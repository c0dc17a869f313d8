import BoardState
import Consensus
import WireFormat

/// Bulk operations: the leader proposes one step after another.
extension Engine {
    /// Proposes the next step if an operation runs and it is time for one. Called once a turn, after the clients' writes.
    mutating func proposeBulkStep() {
        guard leader.term > 0, state.machine.runningBulkOperations > 0 else { return }
        let isAlone = state.index == leader[.bulk]
        guard mayPropose(for: .bulk),
            let changes = leader.bulk.nextChanges(isAlone: isAlone, at: turn.now.monotonic, state.machine.limits),
            let operation = state.machine.nextBulk(
                after: leader.bulk.last, at: JobTimestamp(milliseconds: Int64(clamping: replica.stamp())),
                hasRoom: { room.memory.hasRoom(for: UInt64($0) * UInt64(changes), hasHeavyPins: hasHeavyPins($1)) })
        else { return }
        leader.bulk.proposed(operation, isAlone: replica.log.lastIndex == leader[.bulk], at: turn.now.monotonic)
        propose([.stepBulk(operation, changes: changes)], for: .bulk)
    }

    /// Why a caller that is limited to `boards` can't cancel an operation. Other nodes than the leader only redirect, and the
    /// leader logs no cancellation of an operation that its state lacks.
    func refusal(of request: Request, outside boards: [String]) -> JobboardError? {
        guard replica.isLeader, case .write(let call, let sending) = request, case .cancelBulk(let id) = call.command else {
            return nil
        }
        guard replica.isTermStartCommitted else {
            // The write would wait for a state that may have more operations.
            let outcome: JobboardError.Outcome = sending.isRepeated ? .unknown : .notApplied
            return JobboardError(.unavailable, "the new leader is still catching up; try again shortly", outcome: outcome)
        }
        let isOthers = state.machine.bulkOperations.contains { $0.id == id && !boards.contains($0.request.board) }
        return isOthers ? BulkOperation.forgotten(id) : nil
    }

    func preview(_ want: BulkRequest, from cursor: BulkPreview.Cursor?) -> Response {
        do {
            return .bulkPreview(
                try state.machine.preview(want, from: cursor, at: time))
        } catch {
            return .failed(error)
        }
    }
}
