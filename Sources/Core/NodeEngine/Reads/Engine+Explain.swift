import BoardState
import WireFormat

// Answers that need both the boards and the claims that wait at this node, which leads.
extension Engine {
    func explain(_ id: JobID, on board: String) -> Response {
        let found = Explainer(state.machine).explain(id, on: board) { leader.claims.parked.count(on: $0.board, fitting: $0) > 0 }
        guard let job = state.machine.job(id, on: board), var explanation = found else {
            return .failed(BoardMachine.noJob(id, on: board))
        }
        if let reason = pinnedResultsReason(for: job) { explanation.reasons.append(reason) }
        if let reason = throttleReason(for: job) { explanation.reasons.append(reason) }
        explanation.add(waitingClaims: leader.claims.parked.count(on: board, fitting: job))
        return .explanation(explanation)
    }

    func explain(_ want: ClaimNext) -> Response {
        if let refusal = state.machine.validator.validate(.claimNext(want)) { return .failed(refusal) }
        var explanation = Explainer(state.machine).explain(want)
        if let job = explanation.job, let reason = throttleReason(for: job) {
            explanation.job = nil
            explanation.reasons = [reason]
        }
        explanation.waitingClaims = leader.claims.parked.count(on: want.board)
        return .claimExplanation(explanation)
    }
}

extension Query {
    /// Whether only the leader can answer.
    var needsLeader: Bool {
        switch self {
        case .explain, .explainClaim, .maintenance(.snapshot), .maintenance(.declareLost), .maintenance(.acknowledgeLoss),
            .maintenance(.eraseEvents):
            true
        default: false
        }
    }
}
