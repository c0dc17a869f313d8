import BoardRules
import WireFormat

/// What a job has that a post can't give to its copy: its steps and signals, and what goes with them.
struct StepCopy: Sendable {
    var steps: [JobStep]
    var signals: [JobSignal]
    /// It may hold further steps.
    var checkpoint: [UInt8]?
    var suspension: JobSuspension?
    var errorRecording = ErrorRecording.off
    /// The copy must be claimed to get its steps, so it gets its delay afterwards.
    var notBefore: JobTimestamp?

    /// What to suspend the copy for. If that is not known, it stays ready, and its next run suspends it.
    var wait: StepWait? {
        guard let suspension else { return nil }
        let pending = steps.filter { $0.state == .pending }.map(\.name)
        let names = suspension.count == 1 ? [suspension.step.name] : pending
        return names.count == suspension.count ? StepWait(names, needsAll: suspension.needsAll) : nil
    }

    /// Takes from a job what would keep it from being claimed at once.
    mutating func prepare(_ job: inout NewJob) {
        guard !steps.isEmpty else { return }
        notBefore = job.notBefore
        (job.notBefore, job.delay) = (nil, nil)
    }

    /// Why a copy can't get these steps; nil if it can.
    func obstacle(for job: NewJob) -> String? {
        if !steps.isEmpty, !job.after.isEmpty || job.afterGroup != nil { return "has steps and waits for other jobs" }
        if steps.contains(where: { $0.state == .withdrawn && $0.child != nil }) { return "has a race that a child has lost" }
        if steps.contains(where: { $0.isLate && $0.kind == .child }) { return "has a child that finished despite its cancel" }
        return steps.contains { $0.state == .reopened } ? "was restored and has not called its failed children again" : nil
    }

    /// The steps in groups that are recorded together, in an order that lets them be settled as the original's were.
    var groups: [(steps: [JobStep], order: UInt32)] {
        var groups: [[JobStep]] = []
        for step in steps {
            if let last = groups.last?.last, last.race == step.race, step.race != 0 || last.kind == .child && step.kind == .child
            {
                groups[groups.count - 1].append(step)
            } else {
                groups.append([step])
            }
        }
        // A group without an order comes after all before it, or a pending wait could take an earlier one's signal.
        var highest: UInt32 = 0
        let numbered: [(steps: [JobStep], order: UInt32)] = groups.map { steps in
            let order = steps.map(\.order).filter { $0 > 0 }.min() ?? highest
            highest = max(highest, order)
            return (steps, order)
        }
        return numbered.sorted { $0.order < $1.order }
    }
}

extension StepCopy {
    /// Nil if the job has neither steps nor signals. A copy can't mark a step as late, so it gets such steps only if its
    /// compensation still has to see them.
    init?(_ job: Job, awaitsCompensation: Bool) {
        guard !job.steps.isEmpty || !job.signals.isEmpty else { return nil }
        let steps: [JobStep] = job.steps.filter { $0.counts && (!$0.isLate || $0.kind == .child || awaitsCompensation) }
        self.init(
            steps: steps, signals: job.signals, checkpoint: job.checkpoint, suspension: job.suspension,
            errorRecording: job.errorRecording
        )
    }

    /// Reads a printed job; nil if it shows neither steps nor signals.
    init?(_ job: JSONValue, of text: [UInt8]) throws(JobboardError) {
        let job = ListedFields(value: job, text: text)
        self.init(steps: [], signals: try job.signals(), checkpoint: job["checkpoint"]?.json, errorRecording: job.errorRecording)
        for step in try job.list("steps") where step["late"] == nil { steps.append(try step.step()) }
        steps.removeAll { !$0.counts }
        guard !steps.isEmpty || !signals.isEmpty else { return nil }
        guard let wait = job["suspended"], let step = wait["step"] else { return }
        suspension = JobSuspension(
            since: ListedFields.anyTime, step: try step.step(), count: Int(clamping: wait["count"]?.value.unsigned ?? 1),
            needsAll: wait["all"]?.json != Array("false".utf8))
    }
}

extension JobStep {
    /// False for the errors and attempts that a restore has taken back.
    fileprivate var counts: Bool { !(kind == .value && state == .reopened || attemptOf != nil && state == .withdrawn) }
}

extension NewJob {
    /// Keeps the `on_trash` of a copy from firing when the copy is trashed. `posted`: what the original's has posted.
    mutating func disarmHook(posted: JobID?) {
        guard onTrash != nil else { return }
        changeWorkflow { [id] in $0.hookJob = posted ?? id }
    }
}
