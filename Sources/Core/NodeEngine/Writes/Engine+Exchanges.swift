import BoardState
import Consensus
import WireFormat

// What `takeWrite` does for a command, for each operation of an exchange. See `Docs/Design/Exchanges.md`.
extension Engine {
    mutating func takeExchange(_ write: consuming Write) {
        var growth = 0
        var bodyBytes = 0
        var haveDependencies = false
        write.call.command.operations.lendEach { operation in
            let facts = operation.facts
            growth += facts.growth
            bodyBytes += facts.bodyBytes
            haveDependencies = haveDependencies || facts.newJobs.haveDependencies
        }
        if refusesForQueueLimit(write, bodyBytes: bodyBytes, waited: false) { return }
        if haveDependencies, !state.machine.wasAnswered(write.call) {
            write.call.command.changeOperations { operation in
                let facts = operation.facts
                resolveCompleteParents(of: &operation, facts)
            }
            if looksUpJobs(of: write) { return }
            growth = write.call.command.facts.growth
        }
        guard needsEntry(write), !answeredAsNoOp(write, waited: false) else { return }
        if !room.disk.isShort, !archive.refusesWrites, !state.machine.hasUnbuiltNames, !details.isBehind,
            !room.pacing.checksCommands, !room.backlog.checksCommands, room.memory.hasRoomForAnyPost(of: UInt64(growth))
        {
            room.memory.reserve(UInt64(growth))
            return queue(write, growth: UInt64(growth))
        }
        if write.original == nil { write.original = Write.Original(write.call) }
        var isStateKnown = true
        write.call.command.changeOperations { [key = write.call.key] operation in
            let call = SessionCommand(operation: operation, key: key)
            let prospect = state.machine.prospect(of: call)
            if let refusal = refusal(of: call, prospect, isStateKnown: isStateKnown) { operation = .refusing(refusal) }
            if prospect == .effect { isStateKnown = false }
        }
        let reserved = UInt64(write.call.command.facts.growth)
        if needsEntry(write) { queue(write, growth: reserved) } else { room.memory.settled(reserved) }
    }

    /// Answers the exchange unless it must go through the log. A repeated one does even without an effect: its copies may come
    /// through different gateways, so only the log can keep a late one from contradicting the answer.
    private mutating func needsEntry(_ write: Write) -> Bool {
        switch state.machine.precheck(write.call) {
        case .effect: return true
        case .none(.exchanged) where write.isRepeated && room.disk > .exhausted: return true
        case .none(let outcome): answerNoOp(write, outcome)
        case .answered: answerAgain(write)
        }
        return false
    }

    /// Why the node can't take the operation now. If it can, its growth counts as in flight. `isStateKnown`: no operation before
    /// it has an effect, so the prospect is certain.
    private mutating func refusal(of call: SessionCommand, _ prospect: Prospect, isStateKnown: Bool) -> JobboardError? {
        let operation = call.command
        let facts = operation.facts
        let growth = UInt64(facts.growth)
        if case .claimNext(let want) = operation, state.machine.isBuildingIndex(for: want) {
            return BoardMachine.buildingNameIndex(of: want.board)
        }
        var delay = details.isBehind ? delay(of: facts) : nil
        if archive.refusesWrites, operation.feedsArchive { delay = (Self.archiveIsBehind, .journalQueueBytes) }
        if delay == nil, room.pacing.checksCommands { delay = delayForRoom(of: operation, facts) }
        guard let refusal = delay?.error ?? reserveRoom(for: operation, facts, growth: growth) else { return nil }
        // Alone, an operation without an effect would have been answered before these limits applied.
        switch prospect {
        case .none(.refused(let error)) where isStateKnown: return countRefusal(error, of: SessionCommand(operation: operation))
        case .none(.refused) where state.machine.validator.validate(operation) != nil:
            return state.machine.validator.validate(operation)
        case .none(.posted), .none(.changed), .none(.claimed):
            room.memory.reserve(growth)
            return nil
        default: return delay.map { counted(refusal, over: $0.budget) } ?? refusal
        }
    }

    /// Counts the refusals by the rules that are due to a budget, and names it.
    mutating func countRefusals(_ outcomes: consuming [Outcome], of operations: [Command]) -> [Outcome] {
        var outcomes = outcomes
        for offset in outcomes.indices {
            guard case .refused(let error) = outcomes[offset], error.code == .overloaded, offset < operations.count else {
                continue
            }
            if case .refuse = operations[offset] { continue }
            if error.reason == .exchangeFull {
                report.refused(over: .exchangeAnswerBytes)
            } else if error.stored == nil {
                outcomes[offset] = .refused(countRefusal(error, of: SessionCommand(operation: operations[offset])))
            }
        }
        return outcomes
    }

    /// Replaces the tokens of owning sessions by their hashes.
    mutating func hashTokens(in command: inout Command) {
        var hasTokens = !command.isExchange
        if !hasTokens { command.operations.lendEach { if $0.owningSession != nil { hasTokens = true } } }
        guard hasTokens else { return }
        var last: (secret: SessionKey, key: SessionKey)?
        command.changeOperations { operation in
            guard let secret = operation.owningSession else { return }
            if last?.secret != secret { last = (secret, settings.sessionKey(SessionToken(high: secret.high, low: secret.low))) }
            operation.owningSession = last?.key
        }
    }

    /// Puts the cluster's number of a caller's session into the command, or its key if the command opens it.
    mutating func identify(_ call: inout SessionCommand, inCallerSession key: SessionKey) -> JobboardError? {
        let number = state.machine.session(with: key)
        if case .openSession(_, let ttl) = call.command {
            call = SessionCommand(operation: .openSession(key, ttlMilliseconds: ttl))
            guard number == nil, state.machine.sessionCount >= state.machine.limits.sessions / 2 else { return nil }
            let error = JobboardError(.overloaded, "the cluster has too many sessions; use an idempotency key instead")
            return counted(error, over: .httpSessions)
        }
        guard let number else { return JobboardError(.sessionExpired, "the session has expired or was closed; open a new one") }
        call.session = number
        return nil
    }
}

extension Command {
    /// Changes each of its `operations` in place.
    @inline(__always)
    mutating func changeOperations(_ change: (inout Command) -> Void) {
        guard case .exchange(var operations) = self else { return change(&self) }
        self = .closeSession
        for offset in operations.indices { change(&operations[offset]) }
        self = .exchange(operations)
    }
}
