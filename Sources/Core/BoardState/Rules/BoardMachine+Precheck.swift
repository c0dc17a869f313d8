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
        switch call.command {
        case .openSession(let key, _):
            if let error = refusalToOpen(call) { return .none(.refused(error)) }
            return sessions.slot(of: key).map { .none(.sessionOpened(sessions[$0].id)) } ?? .effect
        case .expireSession(let number):
            return owningSessions.slot(of: number) == nil ? .none(.refused(Self.owningSessionExpired)) : .effect
        case .stepBulk(let id, _): return bulk[id]?.isRunning ?? false ? .effect : .none(.done)
        case .stepSchedule(let step): return schedule(of: step) == nil ? .none(.done) : .effect
        default: break
        }
        guard let slot = sessions.slot(of: call.session) else { return .none(.refused(Self.sessionExpired(call.session))) }
        if !sessions.isNew(slot, call) {
            switch admission(slot, RepeatedRequest(call)) {
            case .new: break
            case .answered: return .answered
            case .refused(let error): return .none(.refused(error))
            }
        }
        do throws(JobboardError) {
            if call.key != nil, try outcomeToRepeat(RepeatedRequest(call)) != nil { return .answered }
            let noOp = try noOpOutcome(call.command)
            // A key is remembered only through the log. So an answer that uses it up, such as to a post of jobs that exist,
            // needs an entry, too.
            if call.key != nil, noOp?.retained != nil { return .effect }
            return noOp.map { .none($0) } ?? .effect
        } catch {
            return .none(.refused(error))
        }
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

    private func noOpOutcome(_ command: Command) throws(JobboardError) -> Outcome? {
        try check(command)
        switch command {
        case .openSession, .closeSession, .expireSession, .stepBulk, .stepSchedule: break
        case .post(let board, let jobs): return try noOpPost(jobs, on: board)
        case .claim(let board, let id, _, _, let session):
            _ = try sessionToOwn(session)
            _ = try claimable(id, on: board)
        case .claimNext(let want):
            _ = try sessionToOwn(want.session)
            return mayClaim(want) ? nil : .claimed([])
        case .extend(let credential, _, _, _), .abandon(let credential, _, _): _ = try held(credential)
        case .trash(let credential, _): _ = try trashable(credential)
        case .restore(let board, let id): _ = try restorable(id, on: board)
        case .purge(let board, let id): _ = try purgeable(id, on: board)
        case .set(let board, let id, _): _ = try changeable(id, on: board)
        case .release(let board, let id, _, _): _ = try claimed(id, on: board)
        case .pause(let want): try checkPausable(want)
        case .flow(let board, let command): return try hasEffect(command, on: board) ? nil : .done
        case .resume(let board, let name, let flow): return try resumable(board, name: name, flow) == nil ? .done : nil
        case .configure(let board, let settings, let resets):
            return try settingsToBe(of: board, settings, resets: resets) == currentSettings(of: board) ? .done : nil
        case .consume(let credential, _, let followUps):
            if let job = consumedBefore(credential, followUps) { return .changed(job) }
            let slot = try held(credential)
            _ = try plan(followUps, on: boardName(of: slot), leaving: slot)
        case .startBulk(let want): _ = try boardForBulk(want)
        case .cancelBulk(let id):
            let operation = try knownBulk(id)
            return operation.isRunning ? nil : .bulk(operation)
        case .openOwningSession(let key, _, _):
            try checkSessionCapacity(for: key)
            return owningSessions.slot(of: key).map { .sessionOpened(owningSessions[$0].number) }
        case .closeOwningSession(let key): return owningSessions.slot(of: key) == nil ? .sessionClosed : nil
        case .register(let entity, let key): return try noOpRegister(entity, key)
        }
        return nil
    }
}
