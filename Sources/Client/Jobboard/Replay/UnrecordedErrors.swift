package import BoardRules
import Primitives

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

    /// The last step whose error the handler has got.
    var failedStep: String?
    private let inCheckpoint: [String]
    /// A new task starts at the beginning, since the one that has started it may have gone on meanwhile.
    private var positions: [Int: Position] = [:]

    init(_ claim: Replay.Claim) { inCheckpoint = claim.checkpoint.handlersSteps }

    private func offset(of name: String, in claim: Replay.Claim) -> Int? {
        claim.offset(of: name) ?? inCheckpoint.firstIndex { $0.hasSameBytes(as: name) }.map { $0 - inCheckpoint.count }
    }

    /// The task asks for a step.
    mutating func note(step name: String, of claim: Replay.Claim, in task: Int) {
        if let offset = offset(of: name, in: claim) { note([offset], in: task) }
    }

    /// The task asks for the recorded steps with these offsets.
    mutating func note(_ offsets: [Int], in task: Int) {
        let offset = offsets.reduce(positions[task]?.offset ?? .min, max)
        positions[task, default: Position()].offset = offset
    }

    mutating func note(settled steps: [JobStep], in task: Int) {
        if let end = steps.compactMap(\.endedOn).max() { positions[task, default: Position()].time = end }
    }

    /// The first unasked step that the job's earlier runs may have recorded in place of the task's next one.
    func unasked(after task: Int, of claim: Replay.Claim, asked: ([UInt8]) -> Bool) -> String? {
        let position = positions[task] ?? Position()
        for (offset, name) in zip(-inCheckpoint.count..<0, inCheckpoint) where !asked(Array(name.utf8)) {
            // A result with an invalid name went into the checkpoint whenever it came.
            if offset > position.offset || !Replay.isRecordable(name) { return name }
        }
        for step in claim.steps.dropFirst(max(0, position.offset + 1)) {
            if step.isInternal || step.state == .withdrawn || step.state == .reopened || asked(Array(step.name.utf8)) { continue }
            if step.startedOn >= position.time ?? step.startedOn { return step.name }
        }
        return nil
    }
}

extension Replay {
    /// Why a task must not begin this new step, unless another task asks for the job's later ones.
    func unrecordedError(before name: String, from origin: Origin) -> String? {
        let asked = { (key: [UInt8]) -> Bool in names.contains(key) || abandoned.steps.contains(key) }
        guard let later = unrecorded?.unasked(after: origin.task, of: claim, asked: asked) else { return nil }
        return "step '\(name)' is new, but the job has the later step '\(later)', so an earlier run may have caught its error "
            + "without recording that; skip '\(name)' for this job with version. Only if it should run as well as "
            + "'\(later)', cancel the job and restore it with \(ShellWord.option("--from-step", later)) or --afresh"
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
