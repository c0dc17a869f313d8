/// The expected result of a command that was not applied yet.
package enum Prospect: Sendable, Equatable {
    /// The command has an effect and must go through the log.
    case effect
    /// The command has no effect: it is refused, or its jobs exist already, or there is nothing to claim.
    case none(Outcome)
    /// The request was applied before. `answeredBefore` reconstructs the answer, which may contain thousands of jobs.
    case answered
}

extension BoardMachine {
    /// Predicts the result of a command.
    ///
    /// Unless the result is `effect`, `apply` on the same state would return the same outcome without any event, and change only
    /// the session's state. So a leader with up-to-date state can answer at once and save a log entry.
    package func precheck(_ call: SessionCommand) -> Prospect {
        do throws(JobboardError) {
            if call.command.needsSession, try isRepeated(call) { return .answered }
            guard case .exchange(let operations) = call.command else { return prospect(of: call) }
            try validator.check(call.command)
            return prospect(of: operations, key: call.key)
        } catch {
            return .none(.refused(error))
        }
    }

    /// The same for a new command that is not an exchange, whatever its session.
    package func prospect(of call: SessionCommand) -> Prospect {
        do throws(JobboardError) {
            switch try plan(call, isChecked: false) {
            case .noOp(let outcome):
                // A key is remembered only through the log. So an answer that uses it up, such as to a post of jobs that exist,
                // needs an entry, too.
                return call.key != nil && call.command.needsSession && outcome.retained != nil ? .effect : .none(outcome)
            case .claimNext(let want, _, _) where !mayClaim(want): return .none(.claimed([]))
            case .renewSession(let slot): return .none(.sessionOpened(sessions[slot].id))
            default: return .effect
            }
        } catch {
            return .none(.refused(error))
        }
    }

    /// Whether the request's session or idempotency key has its answer. Throws if either refuses it.
    private func isRepeated(_ call: SessionCommand) throws(JobboardError) -> Bool {
        let slot = try sessionSlot(of: call.session)
        if !sessions.isNew(slot, call) {
            switch admission(slot, RepeatedRequest(call)) {
            case .new: break
            case .answered: return true
            case .refused(let error): throw error
            }
        }
        guard call.key != nil else { return false }
        return try outcomeToRepeat(RepeatedRequest(call)) != nil
    }

    /// Whether the request was applied or acknowledged before, or its idempotency key was used.
    package func wasAnswered(_ call: SessionCommand) -> Bool {
        guard let slot = sessions.slot(of: call.session) else { return false }
        return !sessions.isNew(slot, call) || call.key.map { idempotencyKeys[$0.name] != nil } ?? false
    }

    /// The answer to a request that was applied or acknowledged before, or whose idempotency key was used; nil if it is new. The
    /// cost depends on the number of jobs in the answer, even for a short request.
    package func answeredBefore(_ request: RepeatedRequest) -> Outcome? {
        sessions.slot(of: request.session).flatMap { answeredBefore(request, $0) }
    }

    func answeredBefore(_ request: RepeatedRequest, _ slot: SessionSlot) -> Outcome? {
        switch admission(slot, request) {
        case .new: answerToKey(of: request)
        case .answered(let retained): answer(retained, again: request)
        case .refused(let error): .refused(error)
        }
    }
}
