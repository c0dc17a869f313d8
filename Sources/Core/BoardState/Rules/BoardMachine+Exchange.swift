import Primitives

/// Many operations in one command. See `Docs/Design/Exchanges.md`.
extension BoardMachine {
    /// The refusal of the operations for whose outcomes an answer has no room.
    package static let exchangeFull = StoredRefusal(.exchangeFull, []).error

    /// What is left for further outcomes of an exchange: in its answer, and in its session.
    private struct Room {
        var answer, kept: Int

        init(_ limits: BoardLimits) {
            answer = limits.exchangeBytes
            kept = limits.exchangeKeptBytes
        }

        var isUsedUp: Bool { answer <= 0 || kept <= 0 }
    }

    /// What a claim of the next job needs to know of the earlier ones in its exchange.
    private struct EarlierClaims {
        var jobs: UInt32 = 0
        /// One of them has begun a large index of names, which the next would have to complete at once.
        var beganIndex = false
    }

    /// An exchange while it is applied.
    private struct Progress {
        var room: Room
        var claims = EarlierClaims()
        /// Empty unless the node answers.
        var outcomes: [Outcome] = []
        var kept: [RetainedOutcome] = []
    }

    /// Applies each operation as its single command, until the answer is full. `answers`: the outcomes are needed.
    mutating func exchange(_ operations: [Command], answers: Bool, events: inout [JobEvent]) -> Applied {
        var progress = Progress(room: Room(limits))
        progress.kept.reserveCapacity(operations.count)
        if answers { progress.outcomes.reserveCapacity(operations.count) }
        operations.lendEach { if !progress.room.isUsedUp { advance(&progress, by: $0, answers: answers, events: &events) } }
        guard answers else { return .exchanged([], kept: progress.kept) }
        let outcomes = completed(progress.outcomes, count: operations.count, mayBeTooLarge: progress.room.answer < 0)
        return .exchanged(outcomes, kept: progress.kept)
    }

    /// Within a closure, its queries would each copy the machine.
    @inline(never)
    private mutating func advance(_ progress: inout Progress, by operation: Command, answers: Bool, events: inout [JobEvent]) {
        let applied = operate(operation, &progress.claims, events: &events)
        let isBrief = applied.isPlainPost(operation)
        progress.room.answer -=
            isBrief ? Self.briefBytes : answerBytes(of: applied) + operation.searchCost * (1 + applied.claimedCount)
        // The exchange is answered once, so a claim that found nothing stays without a job.
        progress.kept.append(retained(of: applied) ?? .done)
        progress.room.kept -= progress.kept.lend(at: progress.kept.count - 1) { $0.cost }
        if hasDeferredWork { continueDeferredWork(into: &events) }
        guard answers else { return }
        if isBrief, case .posted(let first, _) = applied {
            progress.outcomes.append(.created(position: slots[first].position, time: now))
        } else {
            progress.outcomes.append(outcome(of: applied))
        }
    }

    private static var briefBytes: Int { 32 }

    @inline(__always)
    private mutating func operate(_ operation: Command, _ claims: inout EarlierClaims, events: inout [JobEvent]) -> Applied {
        do throws(JobboardError) {
            if case .claimNext(let want) = operation { return try claimNext(want, after: &claims, events: &events) }
            try validator.check(operation)
            return commit(try plan(checked: operation, in: 0), events: &events)
        } catch {
            return .other(.refused(error))
        }
    }

    /// A single claim that meets an incomplete index waits for it at the leader. In an exchange it would hold up the others.
    private mutating func claimNext(
        _ want: ClaimNext, after claims: inout EarlierClaims, events: inout [JobEvent]
    ) throws(JobboardError) -> Applied {
        var want = want
        if !want.fillsUp { claims.jobs = 0 }
        try validator.check(.claimNext(want))
        guard claims.jobs < want.count else { return .nothingClaimed }
        want.count -= claims.jobs
        if want.isByName, claims.beganIndex { throw Self.buildingNameIndex(of: want.board) }
        let plan = try plan(checked: .claimNext(want), in: 0)
        let beginsIndex = needsNameIndex(want) && boards.indexes[want.board].map(hasManyJobs) == true
        let applied = commit(plan, events: &events)
        if beginsIndex {
            claims.beganIndex = true
            throw Self.buildingNameIndex(of: want.board)
        }
        if case .claimed(_, let others) = applied { claims.jobs += 1 + UInt32(others.count) }
        return applied
    }

    package static func buildingNameIndex(of board: String) -> JobboardError { StoredRefusal(.buildingNameIndex, [board]).error }

    /// The same on every node, also on those that build no outcome.
    @inline(__always)
    private func answerBytes(of applied: Applied) -> Int {
        switch applied {
        case .posted(let first, let others), .claimed(let first, let others):
            var bytes = answerBytes(of: first)
            for slot in others { bytes += answerBytes(of: slot) }
            return bytes
        case .other(let outcome): return outcome.answerBytes
        case .exchanged: preconditionFailure("an exchange within an exchange")
        }
    }

    /// If no operation has an effect, all of them meet the same state, so their outcomes are known.
    func prospect(of operations: [Command], key: IdempotencyKey?) -> Prospect {
        var outcomes = [Outcome]()
        var room = Room(limits)
        for operation in operations where !room.isUsedUp {
            guard case .none(let outcome) = prospect(of: SessionCommand(operation: operation, key: key)) else { return .effect }
            room.answer -= outcome.answerBytes + operation.searchCost
            room.kept -= (outcome.retained ?? .done).cost
            outcomes.append(outcome)
        }
        return .none(.exchanged(completed(outcomes, count: operations.count, mayBeTooLarge: room.answer < 0)))
    }

    /// The answer to a repeated exchange.
    func outcomes(_ kept: [RetainedOutcome], again operations: [RepeatedRequest]) -> [Outcome] {
        let outcomes = zip(kept, operations).map { kept, operation -> Outcome in
            if case .done = kept, case .claimed = operation.answer { return .claimed([]) }
            return kept.mayAnswer(operation) && kept != .done ? answer(kept, again: operation) : .refused(Self.otherOperation)
        }
        return completed(outcomes, count: operations.count, mayBeTooLarge: true)
    }

    /// Also if the node has refused an operation of this copy, and accepted it in the first.
    private static let otherOperation = JobboardError(
        .unavailable, "an earlier copy of this exchange had another operation in this place", outcome: .unknown)

    /// Refuses the operations that have no outcome, and makes the answer fit into a frame. Posted jobs lose their details first,
    /// since the caller has those.
    private func completed(_ outcomes: consuming [Outcome], count: Int, mayBeTooLarge: Bool) -> [Outcome] {
        var outcomes = outcomes
        if outcomes.count < count { outcomes += repeatElement(.refused(Self.exchangeFull), count: count - outcomes.count) }
        guard mayBeTooLarge else { return outcomes }
        // An error can be longer than `answerBytes` assumes.
        var excess = Outcome.exchanged(outcomes).answerBytes + limits.exchangeKeptBytes - limits.answerBytes
        for keepsClaims in [true, false] {
            for offset in outcomes.indices.reversed() where excess > 0 {
                let before = outcomes[offset].answerBytes
                switch outcomes[offset] {
                case .posted(let jobs, let duplicates): outcomes[offset] = .posted(jobs.map(\.outline), duplicates: duplicates)
                case .claimed(let jobs) where !keepsClaims: outcomes[offset] = .claimed(jobs.map(\.outline))
                case .changed(let job) where !keepsClaims: outcomes[offset] = .changed(job.outline.consumed(with: job.followUps))
                default: break
                }
                excess -= before - outcomes[offset].answerBytes
            }
        }
        return outcomes
    }
}

extension Command {
    /// Each name is a search among steps or jobs. Counting those as bytes of the answer bounds the work of an exchange.
    /// A claim searches once more for each job that it gets.
    fileprivate var searchCost: Int {
        if case .claimNext(let want) = self { return 6 * want.namesEffort }
        if case .workflow(.continueWith(_, _, let unread, _)) = self { return 64 * unread.count }
        guard case .workflow(.record(let want)) = self else { return 0 }
        let marks = want.unhandled.count + want.handled.count + want.unread.count
        return 64 * (want.steps.count + (want.wait?.names.count ?? 0) + marks)
    }
}

extension Applied {
    fileprivate var claimedCount: Int { if case .claimed(_, let others) = self { 1 + others.count } else { 0 } }

    /// Whether the poster can build the jobs from what it sent.
    fileprivate func isPlainPost(_ command: Command) -> Bool {
        guard case .posted = self, case .post(_, let jobs) = command else { return false }
        // The first test saves a copy of the usual job.
        return jobs.indices.allSatisfy { jobs[$0].options == nil || jobs[$0].isTakenVerbatim }
    }
}
