package import BoardRules

/// What a run must heed in a job whose earlier runs have not recorded their errors.
///
/// Such a run may have caught the error of `charge`, and sent an invoice instead. The job then has only the step `invoice`, and
/// `charge` looks new. So a task begins nothing new while a step is unasked that was recorded after all those that it has got.
struct UnrecordedErrors: Sendable {
    /// How far a task has got in the job's record.
    private struct Position: Sendable {
        /// The steps in the checkpoint have negative offsets, since they came first.
        var offset = Int.min
        /// When its last wait ended. A restore repeats a wait in its old place, so the offset doesn't show that.
        var time: JobTimestamp?
    }

    /// The task that has called the handler.
    var root = 0
    /// The last step whose error the handler has got.
    var failedStep: String?
    private let inCheckpoint: [String]
    private var positions: [Int: Position] = [:]
    /// Where a task starts: behind the steps that the handler has passed before it had another task.
    private var common = Position()
    /// How often a replay may still wait for other tasks, so that `common` can pass unasked steps. That bounds the delay.
    private var patience = 8

    init(_ claim: Replay.Claim) { inCheckpoint = claim.checkpoint.handlersSteps }

    private func offset(of name: String, in claim: Replay.Claim) -> Int? {
        claim.offset(of: name) ?? inCheckpoint.firstIndex { $0.hasSameBytes(as: name) }.map { $0 - inCheckpoint.count }
    }

    private func advancesCommon(_ task: Int) -> Bool { task == root && positions.count == 1 && patience > 0 }

    /// The task asks for a step.
    mutating func note(step name: String, of claim: Replay.Claim, in task: Int) {
        let offset = offset(of: name, in: claim)
        note(offset.map { [$0] } ?? [], in: task)
        if let offset, advancesCommon(task) { common.offset = max(common.offset, offset) }
    }

    /// The task asks for the recorded steps with these offsets.
    mutating func note(_ offsets: [Int], in task: Int) {
        var position = positions[task] ?? common
        position.offset = offsets.reduce(position.offset, max)
        positions[task] = position
    }

    mutating func note(settled steps: [JobStep], in task: Int) {
        if let end = steps.compactMap(\.endedOn).max() { positions[task]?.time = end }
    }

    /// Whether the handler's only task is about to replay a step behind unasked ones. They may be inside that step, or belong to
    /// a task that has just been started, and should get time to ask.
    mutating func shouldYield(before name: String, of claim: Replay.Claim, asked: Set<[UInt8]>, in task: Int) -> Bool {
        note([], in: task)
        guard advancesCommon(task), let end = offset(of: name, in: claim),
            unasked(after: common, before: end, of: claim, asked: asked.contains) != nil
        else { return false }
        patience -= 1
        return patience > 0
    }

    /// The first unasked step that the job's earlier runs may have recorded in place of the task's next one.
    func unasked(after task: Int, of claim: Replay.Claim, asked: ([UInt8]) -> Bool) -> String? {
        unasked(after: positions[task] ?? common, before: claim.steps.count, of: claim, asked: asked)
    }

    private func unasked(after position: Position, before end: Int, of claim: Replay.Claim, asked: ([UInt8]) -> Bool) -> String? {
        for (offset, name) in zip(-inCheckpoint.count..<0, inCheckpoint) where offset < end && !asked(Array(name.utf8)) {
            // A result with an invalid name went into the checkpoint whenever it came.
            if offset > position.offset || !Replay.isRecordable(name) { return name }
        }
        let start = max(0, position.offset + 1)
        guard start < end else { return nil }
        for offset in start..<end {
            let step = claim.steps[offset]
            if step.isInternal || step.state == .withdrawn || step.state == .reopened || asked(Array(step.name.utf8)) { continue }
            if step.startedOn >= position.time ?? step.startedOn { return step.name }
        }
        return nil
    }
}

extension Replay {
    /// For a task that is about to begin these steps: the step that holds the job, unless another task asks for it.
    func unaskedStep(before new: [String], from origin: Origin) -> String? {
        // A step that is reopened, or has a failed attempt, has been begun before.
        guard let unrecorded, new.contains(where: { claim[$0] == nil && failedAttempts(of: $0) == 0 }) else { return nil }
        return unrecorded.unasked(after: origin.task, of: claim) { names.contains($0) || abandoned.steps.contains($0) }
    }

    mutating func checkUnasked(before new: [String], from origin: Origin) throws(Refusal) {
        guard let later = unaskedStep(before: new, from: origin), let name = new.first else { return }
        throw mismatch(
            "step '\(name)' is new, but the job has the later step '\(later)', so an earlier run may have caught its error "
                + "without recording that; skip '\(name)' for this job with version, or cancel the job and restore it with "
                + "--from-step '\(later)' or --afresh")
    }

    mutating func shouldYield(before step: String, from origin: Origin) -> Bool {
        unrecorded?.shouldYield(before: step, of: claim, asked: names, in: origin.task) == true
    }

    /// The run ends with an error that the handler has not chosen.
    mutating func holdIfStepHasFailed(error: String) {
        guard let step = unrecorded?.failedStep else { return }
        end(
            with: .hold(
                "step '\(step)' has failed in a job whose code may still expect the step's own error; deploy code that catches "
                    + "StepFailed, or cancel the job. The run ended with: \(error)"))
    }
}

extension JobStep {
    /// The step that says that a job has `UnrecordedErrors`, once the cluster no longer shows that.
    package static let unrecordedErrorsMark = "$retry#unrecorded-errors"
}

extension JobWorkflow.Values {
    /// Whether the job has unrecorded errors, and no mark of them yet.
    func lacksUnrecordedErrorsMark(checkpoint: StepEnvelope) -> Bool {
        errorRecording == .off && (steps.contains { !$0.isInternal } || !checkpoint.handlersSteps.isEmpty)
            && steps.offset(of: JobStep.unrecordedErrorsMark) == nil
    }
}
