import BoardRules
import Consensus
import NodeEngine
import WireFormat

/// What clients make of the outcomes of their commands, and how their requests end in the history.
extension SimulatedCluster {
    mutating func take(_ outcome: Outcome, for goal: SimulatedClient.Goal, _ client: Int) throws {
        var outcomes = [outcome]
        switch (goal, outcome) {
        case (.openSession, .sessionOpened(let session)):
            if clients[client].opened(session) { askAgainSoon(client) }
            return
        case (_, .refused(let error)) where error.isOfRequestSession: return loseSession(of: client)
        case (.openSession, .refused(let error)), (.exchange, .refused(let error)):
            return finish(client, refused(client, error))
        case (.exchange(let parts), .exchanged(let all)) where parts.count == all.count:
            outcomes = zip(all, clients[client].command(for: goal)?.operations ?? []).map { $0.expanded(for: $1) }
            try countExchange(parts, outcomes, of: client)
        default: break
        }
        guard outcomes.count == clients[client].operations.count else {
            throw Violation("client \(client) got \(outcome) for \(goal)")
        }
        for (offset, var part) in goal.parts.enumerated() {
            let answer = try answer(to: &part, outcomes[offset], client)
            record(clients[client].operations[offset], of: part, answer, client)
        }
        clients[client].endRequest()
    }

    private mutating func countExchange(_ parts: [SimulatedClient.Goal], _ outcomes: [Outcome], of client: Int) throws {
        for case (let part, .refused(let error)) in zip(parts, outcomes) {
            try checkBackPressure(error, for: part)
            if error.reason == .exchangeFull { report.coverage.add(.exchangesFull) }
        }
        if clients[client].hasCallerSession { report.coverage.add(.exchangesOfCallers) }
        let key = CallKey(session: clients[client].session, sequence: clients[client].sequence)
        if let effect = checker.reference.effects.last(where: { $0.key == key }), effect.term < clients[client].node.term {
            report.coverage.add(.exchangesAnsweredAfterFailOver)
        }
    }

    /// Takes the outcome of a single command or an operation. Returns the answer for the history, if the goal is in it.
    private mutating func answer(to goal: inout SimulatedClient.Goal, _ outcome: Outcome, _ client: Int) throws
        -> Operation.Answer
    {
        switch (goal, outcome) {
        case (.consume, .refused(let error)) where error.code == .paused:
            throw Violation("client \(client) could not consume a job because of a pause")
        case (.board(let command), _) where command.facts.board == SimulatedChats.board:
            let mayBeShort = setup.workload.memoryScale > 0 || plan.fullDiskEvery > 0
            try checker.reference.conversations.check(outcome, of: command, mayBeShort: mayBeShort)
            clients[client].choices.chats?.took(outcome, of: command)
        case (_, .refused(let error)): return refused(client, error)
        case (.board(let command), _) where command.facts.board == SimulatedResults.board:
            clients[client].choices.results?.took(outcome)
        case (.board(let command), _) where command.facts.board == SimulatedWorkflows.board:
            try checker.reference.workflows.check(outcome, of: command)
            clients[client].choices.workflows?.took(outcome)
        case (.openOwning, .sessionOpened): clients[client].owning?.opened()
        case (.closeOwning, .sessionClosed): clients[client].owning?.ended()
        case (.post(let job), .posted(let jobs, let duplicates)):
            guard jobs.map(\.id) == [job.id] else {
                guard job.key != nil else { throw Violation("client \(client) got another job than it posted") }
                // Nothing happened to the job that the history names.
                return .refused(code: "replaced", owner: nil)
            }
            checker.record.posted(job.id)
            return .posted(duplicates: duplicates)
        case (.claim, .claimed(let jobs)), (.claimNext, .claimed(let jobs)):
            try checker.claimed(jobs, by: clients[client].name)
            let claims = jobs.map { Operation.Claim(job: $0.id, fence: $0.fence!) }
            clients[client].jobs.held += claims
            clients[client].owning?.got(claims)
            return .claimed(claims)
        case (.board, .done), (.board, .sessionOpened): break
        case (.board, .posted), (.board, .claimed), (.board, .changed): clients[client].choices.flow?.took(outcome)
        case (.board, .bulk(let operation)):
            if operation.state == .running { clients[client].bulk.last = operation.id }
        case (.consume(let job, let fence, let followUp), .changed(let changed)):
            guard changed.followUps == (followUp.map { [$0.id] } ?? []) else {
                throw Violation("client \(client) consumed job \(job) and was told of follow-ups \(changed.followUps)")
            }
            if let followUp { checker.record.posted(followUp.id) }
            if try checker.consumed(job, fence: fence) {
                report.consumed += 1
            } else {
                report.coverage.add(.consumesRepeated)
                // The first consume has posted the follow-up.
                goal = .consume(job, fence: fence, followUp: nil)
            }
            clients[client].jobs.consumed = (Operation.Claim(job: job, fence: fence), followUp)
            return .done(state: changed.state)
        case (.extend, .changed(let job)), (.abandon, .changed(let job)), (.abandonUnstarted, .changed(let job)),
            (.trash, .changed(let job)), (.restore, .changed(let job)), (.purge, .changed(let job)), (.set, .changed(let job)),
            (.release, .changed(let job)):
            if job.state == .trashed { clients[client].jobs.trashed = job.id }
            return .done(state: job.state)
        default: throw Violation("client \(client) got \(outcome) for \(goal)")
        }
        return .unknown
    }

    private mutating func refused(_ client: Int, _ error: JobboardError) -> Operation.Answer {
        if error.code == .staleFence { report.coverage.add(.staleFencesRefused) }
        if error.code == .readOnly { report.coverage.add(.readOnlyRefusals) }
        if error.code == .paused { report.coverage.add(.postsPaused) }
        if error.code == .sessionExpired { clients[client].owning?.ended() }
        // The history knows neither pauses nor keys, which can be the reason.
        let isVague = clients[client].choices.board != nil && (error.code == .unclaimable || error.code == .duplicate)
        return error.outcome == .unknown ? .unknown : .refused(code: isVague ? "vague" : error.code.rawValue, owner: error.owner)
    }

    private mutating func loseSession(of client: Int) {
        report.coverage.add(.sessionsLost)
        if clients[client].changeSession(always: true) { return askAgainSoon(client) }
        // An earlier copy may have had its effect before the session expired.
        finish(client, .unknown)
        clients[client].session = 0
        clients[client].jobs.held = []
    }

    /// Ends the client's request with one answer for all its operations.
    mutating func finish(_ client: Int, _ answer: Operation.Answer) {
        // While the client opens a new session, the goal of its operations is postponed.
        let goal = clients[client].idempotency.takeGoal() ?? clients[client].goal
        for (part, operation) in zip(goal?.parts ?? [], clients[client].operations) {
            record(operation, of: part, answer, client)
        }
        clients[client].endRequest()
    }

    private mutating func record(_ begun: Operation?, of goal: SimulatedClient.Goal, _ answer: Operation.Answer, _ client: Int) {
        guard var operation = begun else { return }
        let answer = clients[client].idempotency.hasEarlierCopies && !answer.saysThatItHappened ? .unknown : answer
        operation.answer = answer
        if answer == .unknown {
            report.coverage.add(.unknownOutcomes)
        } else {
            operation.returned = time
        }
        // The history knows no follow-ups, by which a repeated consume can differ from the first.
        if case .consume(_, _, _?) = goal, case .refused("not_claimed", _) = answer { operation.fence = nil }
        if operation.action == .owner || operation.action == .show, answer != .unknown { report.coverage.add(.freshReads) }
        trace.note(time, "\(operation)")
        note(0x54, UInt64(client), operation.called, operation.returned ?? 0)
        checker.record.ended(operation)
        // For each job alone, this is the same as a post during the same time.
        guard case .consume(_, _, let followUp?) = goal else { return }
        if case .refused = answer { return }
        operation.action = .post
        operation.jobs = [followUp.id]
        operation.board = SimulatedClient.board
        operation.fence = nil
        operation.answer = answer == .unknown ? .unknown : .posted(duplicates: [false])
        checker.record.ended(operation)
    }
}

extension Operation.Answer {
    fileprivate var saysThatItHappened: Bool {
        switch self {
        case .done, .posted: true
        case .claimed(let claims): !claims.isEmpty
        case .unknown, .seen, .refused: false
        }
    }
}
