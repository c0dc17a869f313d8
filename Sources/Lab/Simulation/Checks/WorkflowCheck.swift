import BoardState
import Primitives

/// Checks what is promised of steps, signals, old workers and hooks, on the board of `SimulatedWorkflows`. After each entry it
/// compares the jobs that had events with what it saw of them last.
struct WorkflowCheck {
    private struct Known {
        var hasHook = false
        var steps: [JobStep] = []
        /// The values of the signals that must be in its steps or its inbox.
        var signals: Set<[UInt8]> = []
        /// A restore has dropped steps, and the signals that they had taken.
        var wasReset = false
        var wasRestored = false
        /// Its inbox has signals, and no event since has accounted for them.
        var hasUnread = false
        /// It records errors, and has gone on after a failure.
        var hasHandledFailure = false
    }

    // The order of the dictionary and the sets is never used.
    private var jobs: [JobID: Known] = [:]
    private var signals: Set<[UInt8]> = []
    /// The jobs with events in the present entry.
    private var changed: [JobID] = []
    /// Hooks that were posted, and trashings of jobs that have one.
    private(set) var hooks = 0
    private var trashings = 0
    /// Grows with each new step, and with each job that ends.
    private(set) var progress = 0

    /// A command that had an effect.
    mutating func take(_ command: Command, _ outcome: Outcome, _ coverage: inout Coverage) throws(Violation) {
        guard command.facts.board == SimulatedWorkflows.board else { return }
        for job in command.facts.newJobs where job.onTrash != nil { jobs[job.id, default: Known()].hasHook = true }
        if command.stepSupport < .attempts, let job = outcome.claimedJobs.first(where: \.hasAttemptOrHold) {
            throw Violation("a worker without attempts gets job \(job.id), which has an attempt or a hold")
        }
        switch (command, outcome) {
        case (.restore(_, let id), .changed) where jobs[id]?.hasHandledFailure == true:
            throw Violation("job \(id) is restored without a reset, although it has gone on after a failure")
        case (.workflow(.signal(_, _, _, let value)), .changed(let job)):
            guard signals.insert(value).inserted else { throw Violation("a signal to job \(job.id) is applied twice") }
            jobs[job.id, default: Known()].signals.insert(value)
        case (.workflow(.restore(_, let id, let reset, _)), .changed) where reset != .keepSteps:
            var kept: [JobStep] = []
            if case .fromStep(let name) = reset { kept = Array((jobs[id]?.steps ?? []).prefix { $0.name != name }) }
            drop(stepsOf: id, keeping: kept)
            coverage.add(.stepsReset)
        // With its waits named, it keeps every signal.
        case (.workflow(.continueWith(let claim, _, let unread, _)), .changed):
            if unread.isEmpty { drop(stepsOf: claim.job, keeping: []) } else { jobs[claim.job]?.steps = [] }
            jobs[claim.job]?.hasHandledFailure = false
            coverage.add(.jobsContinued)
        case (_, .claimed(let claimed)) where command.stepSupport == .steps:
            guard let job = claimed.first(where: { $0.steps.contains { $0.race != 0 } }) else { break }
            throw Violation("a worker that knows no races gets job \(job.id), which has one")
        case (_, .claimed(let claimed)) where command.facts.who?.hasPrefix(SimulatedWorkflows.oldPrefix) == true:
            for job in claimed where !job.steps.isEmpty {
                let shown = CheckpointEnvelope(job.checkpoint).names
                guard job.steps.allSatisfy({ $0.kind == .value && shown.contains(Array($0.name.utf8)) }) else {
                    throw Violation("an old worker gets job \(job.id), whose checkpoint doesn't show its steps")
                }
                coverage.add(.stepsShownToOldWorkers)
            }
        default: break
        }
    }

    private mutating func drop(stepsOf id: JobID, keeping kept: [JobStep]) {
        jobs[id]?.steps = kept
        jobs[id]?.wasReset = true
        jobs[id]?.hasHandledFailure = false
    }

    mutating func take(_ event: JobEvent, in format: DataFormat, _ coverage: inout Coverage) throws(Violation) {
        guard event.board == SimulatedWorkflows.board, let id = event.job else { return }
        if !changed.contains(id) { changed.append(id) }
        switch event.kind {
        case .posted where event.name == WorkflowRun.hook:
            hooks += 1
            coverage.add(.hooksFired)
        case .suspended, .extended, .signalsLost:
            jobs[id]?.hasUnread = false
            if event.kind != .extended { coverage.add(event.kind == .signalsLost ? .signalsMissed : .suspensions) }
        case .claimed: jobs[id]?.steps.removeAll { $0.isLate && $0.kind == .value }
        case .recordedLate: coverage.add(.stepsRecordedLate)
        case .consumed:
            guard jobs[id]?.hasUnread != true || format < .five else {
                throw Violation("job \(id) drops signals without a trace")
            }
            progress += 1
        case .trashed:
            progress += 1
            if jobs[id]?.hasHook == true { trashings += 1 }
        // A child that is called again starts afresh if its hook has fired.
        case .restored where event.name == WorkflowRun.child && jobs[id]?.hasHook == true: drop(stepsOf: id, keeping: [])
        case .restored: jobs[id]?.wasRestored = true
        default: break
        }
    }

    mutating func endEntry(in machine: BoardMachine, _ coverage: inout Coverage) throws(Violation) {
        guard hooks == trashings else { throw Violation("\(hooks) hooks have fired for \(trashings) trashings") }
        let board = SimulatedWorkflows.board
        if machine.offeredCount(board: board) > machine.claimableCount(board: board) { coverage.add(.jobsSetAside) }
        for id in changed {
            guard let job = machine.job(id, on: board), job.state != .complete else { continue }
            var known = jobs[id] ?? Known()
            try Self.compare(job.steps, with: known, of: id, &coverage)
            guard job.state != .claimed || !job.steps.contains(where: \.isLate) else {
                throw Violation("a run of job \(id) skips a step that may have stopped early")
            }
            try Self.checkHook(of: job, in: machine, &coverage)
            let found = job.steps.filter { $0.kind == .signal && $0.state == .done }.map(\.value) + job.signals.map(\.value)
            guard Set(found).count == found.count, known.signals.isSuperset(of: found) else {
                throw Violation("job \(id) has a signal twice, or one that was not sent to it")
            }
            guard known.wasReset || found.count == known.signals.count else { throw Violation("job \(id) has lost a signal") }
            progress += job.steps.count - known.steps.count
            known.steps = job.steps
            known.signals = Set(found)
            known.wasReset = false
            known.wasRestored = false
            known.hasUnread = !job.signals.isEmpty
            known.hasHandledFailure = job.errorRecording.isRequired && job.steps.contains { $0.state == .failed && $0.isHandled }
            if job.hold != nil { coverage.add(.workflowsHeld) }
            jobs[id] = known
        }
        changed = []
    }

    /// Compensation waits while a cancelled run may still record steps.
    private static func checkHook(of job: Job, in machine: BoardMachine, _ coverage: inout Coverage) throws(Violation) {
        guard let run = job.workflow?.values.cancelledRun, run.until > machine.now,
            let hook = job.onTrashJob.flatMap({ machine.job($0, on: job.board) }), hook.state != .trashed
        else { return }
        guard hook.claims == 0, hook.notBefore ?? run.until >= run.until else {
            throw Violation("the hook of job \(job.id) can run before the cancelled run has ended")
        }
        coverage.add(.hooksHeldBack)
    }

    private static func compare(_ steps: [JobStep], with known: Known, of id: JobID, _ coverage: inout Coverage) throws(Violation)
    {
        guard steps.count >= known.steps.count else { throw Violation("job \(id) has lost steps") }
        let orders = steps.map(\.order).filter { $0 != 0 }
        guard Set(orders).count == orders.count else { throw Violation("two steps of job \(id) have the same order") }
        for var (old, new) in zip(known.steps, steps) where old != new {
            old.isUnhandled = false
            new.isUnhandled = false
            old.isHandled = old.isHandled || new.isHandled && new.state == old.state
            let isOpenToRestores = old.state != .done || old.isLate || old.attemptOf != nil
            let mayReopen = known.wasRestored && isOpenToRestores && (old.kind != .value || old.state == .failed)
            let hasEndedLate = old.state == .failed && new.kind == .child && new.isLate
            let mayChange = old.state == .pending || old.state == .reopened || mayReopen || hasEndedLate
            guard old == new || mayChange, old.name == new.name else {
                throw Violation("a step of job \(id) has changed from \(old) to \(new)")
            }
            guard old != new, new.state != .reopened else { continue }
            if new.attemptOf != nil {
                coverage.add(.attemptsRepeated)
                continue
            }
            if new.state == .withdrawn {
                coverage.add(.racesWon)
                continue
            }
            if new.kind == .signal { coverage.add(new.state == .done ? .signalsReceived : .waitsTimedOut) }
            if new.kind == .child { coverage.add(old.state == .pending ? .childrenEnded : .childrenCalledAgain) }
        }
    }

    /// A client was told this outcome.
    func check(_ outcome: Outcome, of command: Command) throws(Violation) {
        guard case .workflow(.signal(_, _, _, let value)) = command, case .changed(let job) = outcome else { return }
        guard signals.contains(value) else { throw Violation("a signal to job \(job.id) is acknowledged, but not in the log") }
    }
}

extension Job {
    fileprivate var hasAttemptOrHold: Bool { hold != nil || steps.contains { $0.attemptOf != nil } }
}
