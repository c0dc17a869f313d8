/// The arguments about steps, signals and hooks.
extension CommandValidator {
    func check(_ command: WorkflowCommand) throws(JobboardError) {
        try format.requireConversations(for: command)
        switch command {
        case .record(let want): try check(want)
        case .send(let want): try check(want)
        case .emit(let want): try check(want)
        case .signal(let board, let target, let name, let value):
            try check(board: board)
            if case .key(let key) = target { try check(key, "a key") }
            try check(name, "a signal's name")
            try check(json: value, "a signal's value", atMost: limits.signalBytes)
        case .restore(let board, _, let reset, _):
            try check(board: board)
            if case .fromStep(let name) = reset { try check(name, "a step's name") }
        case .continueWith(let claim, let details, let unread, _):
            try check(claim)
            try check(json: details, "the details")
            try check(stepNames: unread, "unread", atMost: limits.steps)
        case .atMostOnce(let claim, let lease, let progress, let checkpoint):
            try check(Command.extend(claim, leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint))
        case .windUp(let claim, let steps, let hasEnded, let result):
            try Self.demand(result == nil || hasEnded, "a run that has a result has ended")
            if let result { try check(json: result, "the result") }
            try Self.demand(!steps.isEmpty || hasEnded, "give at least one step, or say that the run has ended")
            try Self.demand(steps.allSatisfy { $0.kind == .value }, "a cancelled run can only record results and errors")
            try Self.demand(steps.allSatisfy { $0.answer == nil }, "a cancelled run can't answer a request")
            var want = StepRequest(claim, steps: steps)
            want.recordsErrors = want.hasAttemptFields
            if steps.isEmpty { try check(claim) } else { try check(want) }
        }
    }

    func check(stepNames names: [String], _ what: String, atMost: Int? = nil) throws(JobboardError) {
        let most = atMost ?? limits.stepsAtOnce
        try Self.demand(names.count <= most, "\(what) can name at most \(most) steps")
        for name in names { try check(name, "a step's name") }
    }

    private func check(_ want: StepRequest) throws(JobboardError) {
        try check(want.claim)
        if let board = want.childBoard { try check(board: board) }
        if want.hasConversation { try checkConversation(in: want) }
        try Self.demand(
            !want.steps.isEmpty || want.wait != nil || want.hasMarks || want.hasConversation, "give at least one step")
        if want.hasAttemptFields { try checkAttemptFields(of: want) }
        let areWaits = !want.isRace || !want.steps.isEmpty && want.steps.allSatisfy { $0.kind != .value }
        try Self.demand(areWaits, "first needs at least one step, and takes only sleeps, signals and children")
        try check(stepNames: want.unhandled, "unhandled")
        try Self.demand(want.steps.count <= limits.stepsAtOnce, "one request can record at most \(limits.stepsAtOnce) steps")
        var names: Set<[UInt8]> = []
        for step in want.steps {
            try check(step)
            try Self.demand(want.steps.count == 1 || names.insert(Array(step.name.utf8)).inserted, "two steps have the same name")
        }
        try check(want.children)
        guard let wait = want.wait else { return }
        try Self.demand(
            (1...limits.stepsAtOnce).contains(wait.names.count), "a job must wait for 1 to \(limits.stepsAtOnce) steps")
        for name in wait.names { try check(name, "a step's name") }
    }

    private func checkAttemptFields(of want: StepRequest) throws(JobboardError) {
        try Self.demand(want.recordsErrors, "attempts, durations, handled and hold need strict")
        try check(stepNames: want.handled, "handled")
        for name in want.steps.compactMap(\.attemptOf) {
            try check(name, "a step's name")
            try Self.demand(!want.isRace, "an attempt can't be in a race")
        }
        guard let reason = want.hold else { return }
        try Self.demand(!reason.isEmpty && want.wait == nil, "a hold needs a reason, and can't be combined with suspend")
        try check(text: reason, "the reason")
    }

    private func check(_ step: NewStep) throws(JobboardError) {
        try check(step.name, "a step's name")
        try check(json: step.value, "a step's value")
        if let name = step.signal { try check(name, "a signal's name") }
        switch step.deadline {
        case .after(let milliseconds): try check(delay: milliseconds, "a sleep or timeout")
        case .at(let time): try check(time, "until")
        case nil: break
        }
    }

    func check(hook: NewJob) throws(JobboardError) {
        try Self.demand(hook.workflow == nil, "on_trash can't have an on_trash of its own")
        try Self.demand(hook.key == nil, "on_trash can't have a key")
        let waits = hook.extras.map { $0.values.isWaiting || $0.values.parents != nil } ?? false
        try Self.demand(!waits, "on_trash can't have after or after_group")
        do throws(JobboardError) {
            try check(json: hook.details, "the details", atMost: limits.hookBytes)
            try check([hook])
        } catch {
            throw JobboardError(error.code, "on_trash: \(error.message)")
        }
    }
}
