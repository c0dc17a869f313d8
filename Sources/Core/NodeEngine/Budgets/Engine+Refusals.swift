import BoardState
import WireFormat

// `status` and metrics show how often each budget was exceeded, so that an operator sees which limits clients reach. The error
// names the budget, as `Docs/Budgets.md` does.
extension Engine {
    /// Refuses a request because it would exceed a budget, and counts that.
    mutating func refuse(_ client: ClientReference, _ error: JobboardError, over budget: Budget) {
        let error = counted(error, over: budget)
        effects.append(.reply(client, .failed(error)))
    }

    /// Counts a refusal, and returns the error with the budget's name added to its message.
    mutating func counted(_ error: JobboardError, over budget: Budget) -> JobboardError {
        report.refused(over: budget)
        return error.naming(budget)
    }

    /// The board's rules refuse a command as `overloaded` without naming the budget. This finds the budget, counts the refusal
    /// and adds the name, also for each operation of an exchange. Other outcomes are returned unchanged.
    mutating func countRefusal(_ outcome: Outcome, of call: SessionCommand) -> Outcome {
        if case .exchanged(let outcomes) = outcome { return .exchanged(countRefusals(outcomes, of: call.command.operations)) }
        guard case .refused(let error) = outcome else { return outcome }
        return .refused(countRefusal(error, of: call))
    }

    mutating func countRefusal(_ error: JobboardError, of call: SessionCommand) -> JobboardError {
        guard error.code == .overloaded else { return error }
        let lacksRoomForKey = call.key != nil && !state.machine.hasCapacityForKey(of: RepeatedRequest(call))
        let budget = lacksRoomForKey ? .idempotencyKeys : exceededBudget(by: call.command.facts)
        return counted(error, over: budget)
    }

    /// Infers the budget from what the command adds to. Where several apply, the last is assumed if no other is used up.
    private func exceededBudget(by facts: CommandFacts) -> Budget {
        let machine = state.machine
        let limits = state.machine.limits
        switch facts.table {
        case .sessions: return .clusterSessions
        case .owningSessions: return .owningSessions
        case .entities: return .entities
        case .claimsOfSession: return .sessionClaims
        case .bulkOperations: return .bulkOperations
        case .schedules: return machine.scheduleCount >= limits.schedules ? .schedules : .boards
        case .settings: return machine.policyCount >= limits.boardsWithPolicy ? .boardsWithSettings : .rememberedJobs
        case .jobs:
            if machine.jobCount + facts.newJobs.count > limits.jobs { return .jobs }
            if machine.groupCount + facts.newJobs.count(where: { $0.group != nil }) > limits.groups { return .groups }
            return machine.boardCount >= limits.boards ? .boards : .timedKeys
        }
    }
}

extension JobboardError {
    fileprivate func naming(_ budget: Budget) -> JobboardError {
        var error = self
        error.message += " (budget \(budget.name))"
        return error
    }
}
