import BoardRules
import Jobboard
import WireFormat

/// What a job has that a post can't give to its copy: its steps, signals and checkpoint, and what goes with them.
struct StepCopy: Sendable {
    var steps: [JobStep]
    var signals: [JobSignal]
    /// It may hold further steps.
    var checkpoint: [UInt8]?
    var suspension: JobSuspension?
    var errorRecording = ErrorRecording.off
    /// The copy must be claimed to get its steps, so it gets its delay afterwards.
    var notBefore: JobTimestamp?
    /// The post of the signals that waits have taken.
    var lastPost: NewJob?
    /// The names of the steps that may be answers.
    var answers: Set<[UInt8]> = []

    /// Only an owner can store these.
    var needsClaim: Bool { !steps.isEmpty || checkpoint != nil }

    /// What to suspend the copy for. If that is not known, it stays ready, and its next run suspends it.
    var wait: StepWait? {
        guard let suspension else { return nil }
        let pending = steps.filter { $0.state == .pending }.map(\.name)
        let names = suspension.count == 1 ? [suspension.step.name] : pending
        return names.count == suspension.count ? StepWait(names, needsAll: suspension.needsAll) : nil
    }

    /// Takes from a job what would keep it from being claimed at once.
    mutating func prepare(_ job: inout NewJob) {
        guard needsClaim else { return }
        notBefore = job.notBefore
        job.notBefore = nil
        job.delay = nil
    }

    /// Why a copy can't get these steps; nil if it can.
    func obstacle(for job: NewJob) -> String? {
        if needsClaim, !job.after.isEmpty || job.afterGroup != nil {
            return "has steps or a checkpoint, and waits for other jobs"
        }
        var awaited: Set<String?> = []
        for step in steps where step.kind == .signal {
            if step.state == .pending { awaited.insert(step.signal) }
            if step.hasTakenSignal, awaited.contains(step.signal) {
                return "waits again for a signal that a later step has taken"
            }
        }
        if steps.contains(where: { $0.state == .withdrawn && $0.child != nil }) { return "has a race that a child has lost" }
        if steps.contains(where: { $0.isLate && $0.kind == .child }) { return "has a child that finished despite its cancel" }
        return steps.contains { $0.state == .reopened } ? "was restored and has not called its failed children again" : nil
    }
}

extension StepCopy {
    /// Nil if the job has none of these. A copy can't mark a step as late, so it gets such steps only if its
    /// compensation still has to see them.
    init?(_ job: Job, awaitsCompensation: Bool) {
        guard !job.steps.isEmpty || !job.signals.isEmpty || job.checkpoint != nil else { return nil }
        let kept: [JobStep] = job.steps.filter { $0.counts && (!$0.isLate || $0.kind == .child || awaitsCompensation) }
        self.init(
            steps: kept.enumerated().map { $1.renamed(forCopyAt: $0) }, signals: job.signals, checkpoint: job.checkpoint,
            suspension: job.suspension, errorRecording: job.errorRecording, lastPost: job.workflow?.values.lastPost,
            answers: Set(kept.filter(\.isPlain).map { Array($0.name.utf8) })
        )
        for offset in signals.indices where signals[offset].origin.isPosted && signals[offset].post == nil {
            signals[offset].post = lastPost
        }
    }
}

extension JobStep {
    /// False for the errors and attempts that a restore has taken back.
    fileprivate var counts: Bool { !(kind == .value && state == .reopened || attemptOf != nil && state == .withdrawn) }

    /// The name of a mark of emitted values has a position in the source's output, which the target would take for its own.
    fileprivate func renamed(forCopyAt offset: Int) -> JobStep {
        guard name.utf8.starts(with: Self.emittedPrefix.utf8) else { return self }
        var mark = JobStep(Self.emittedPrefix + "copy-\(offset)", .value, startedOn: startedOn)
        mark.settle(as: state, value: value, at: endedOn ?? startedOn)
        mark.order = order
        return mark
    }
}

extension NewJob {
    /// Keeps the `on_trash` of a copy from firing when the copy is trashed. `posted`: what the original's has posted.
    mutating func disarmHook(posted: JobID?) {
        guard onTrash != nil else { return }
        changeWorkflow { [id] in $0.hookJob = posted ?? id }
    }
}
