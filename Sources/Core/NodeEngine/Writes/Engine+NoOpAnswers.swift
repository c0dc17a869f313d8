import Consensus
import DequeModule
import BoardState
import WireFormat

extension Engine {
    /// Answers a request that has no effect, and remembers that. The answer is sent once the node has confirmed that it still
    /// leads. If an earlier copy may be in flight, its outcome comes first.
    mutating func answerNoOp(_ write: Write, _ outcome: Outcome) {
        let outcome = countRefusal(outcome, of: write.call)
        // A further copy of an exchange is sent only if this answer is lost, and is then logged.
        if case .exchanged = outcome, !write.isRepeated { return answerSettled(write, outcome) }
        remember(outcome, of: write.call)
        answerSettled(write, write.callerSession == nil ? outcome : Self.openToLateCopies(outcome))
    }

    /// A repeated exchange that a full disk keeps out of the log: another gateway may still bring a copy to another leader.
    private static func openToLateCopies(_ outcome: Outcome) -> Outcome {
        guard case .exchanged(let outcomes) = outcome else { return outcome }
        return .exchanged(
            outcomes.map { outcome in
                guard case .refused(var error) = outcome else { return outcome }
                error.outcome = .unknown
                return .refused(error)
            })
    }

    mutating func remember(_ outcome: Outcome, of call: SessionCommand) {
        leader.noOpAnswers.forgetEnded(in: state.machine)
        leader.noOpAnswers.add(call, outcome, limit: settings.noOpAnswers)
    }

    mutating func answerSettled(_ write: Write, _ outcome: Outcome) {
        var outcome = filledFromCache(outcome)
        // With an idempotency key, an earlier copy may have come in another session.
        let mayHaveCopy = write.isRepeated || write.call.key != nil
        guard mayHaveCopy, leader.writes.lastBatch > leader.writes.finishedBatches else {
            return takeRead(.settled(outcome), write.client)
        }
        // The log keeps no outcomes of commands about owning sessions, so it won't tell whether the earlier copy was applied.
        if case .refused(var error) = outcome, write.call.command.facts.answer == .session {
            error.outcome = .unknown
            outcome = .refused(error)
        }
        let request = write.asSent
        takeRead(.repeated(SettledRepeat(outcome: outcome, request: request, after: leader.writes.lastBatch)), write.client)
    }

    /// Answers a request of which a copy was carried out. The answer is made when a turn has the budget for it, since a copy of
    /// 30 bytes can ask for thousands of jobs.
    mutating func answerAgain(_ write: Write, fresh: Bool = true) {
        // The log may know the key alone, and not this request. Late copies must do nothing even when the key is forgotten.
        if write.call.key != nil { leader.noOpAnswers.add(write.call, .replayed, limit: settings.noOpAnswers) }
        takeRead(.again(write.asSent), write.client, fresh: fresh)
    }

    /// Answers a request that must not be carried out since it was answered before; false if it can be. To be asked only if the
    /// log does not know the request.
    mutating func answeredAsNoOp(_ write: Write, waited: Bool) -> Bool {
        guard let outcome = leader.noOpAnswers.outcome(of: write.call, waited: waited) else { return false }
        answerSettled(write, outcome)
        return true
    }

    /// The answer to a repeated request that has no effect by itself: the outcome of an earlier copy, if there was one.
    func finalAnswer(on settled: SettledRepeat) -> Response {
        // The outcome of an earlier copy is gone with its session.
        guard state.machine.hasSession(settled.request.session) else { return Self.sessionEnded }
        return answerGivenBefore(to: settled.request) ?? .outcome(settled.outcome)
    }

    static let sessionEnded = Response.outcome(
        .refused(JobboardError(.sessionExpired, "the session expired before the response could be resent", outcome: .unknown)))

    /// The answer to a request of which a copy was applied, or another request with the same idempotency key; otherwise nil.
    func answerGivenBefore(to request: RepeatedRequest) -> Response? {
        guard let outcome = state.machine.answeredBefore(request) else { return nil }
        return .answer(outcome, isReplayed: state.machine.repeatsAnother(request))
    }
}
