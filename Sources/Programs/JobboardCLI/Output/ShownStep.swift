import BoardRules
import CommandSupport
import Jobboard

/// A step for people to read, with its failed attempts folded into it.
struct ShownStep {
    var step: JobStep
    var failedAttempts: [JobStep] = []
    /// `step` is only its last attempt, since it has no outcome yet.
    var isRetrying = false
    /// The row is only this attempt of the step above it.
    var number: Int?

    var name: String { number.map { "  attempt \($0)" } ?? step.attemptOf ?? step.name }
    var kind: JobStep.Kind { isRetrying ? .value : step.kind }
    var kindName: String { step.request == nil ? kind.name : "request" }
    var state: String { number != nil ? "failed" : isRetrying ? "retrying" : step.state.name }
    var until: JobTimestamp? { isRetrying && step.state != .pending ? nil : step.until }

    /// How often its command or function has run; nil if that was the first time.
    var attempts: Int? { failedAttempts.isEmpty ? nil : failedAttempts.count + (isRetrying ? 0 : 1) }

    /// Those before the one that `step` shows.
    var earlierAttempts: [ShownStep] {
        zip(1..., failedAttempts.dropLast(isRetrying ? 1 : 0)).map { ShownStep(step: $1, isRetrying: true, number: $0) }
    }

    /// How long its last attempt ran, or how long it waited.
    var took: String? {
        guard kind != .value else {
            return step.runMilliseconds == 0 ? nil : DurationText.say(milliseconds: Int64(step.runMilliseconds))
        }
        return step.endedOn.map { DurationText.say(milliseconds: $0.milliseconds - step.startedOn.milliseconds) }
    }

    /// Attempts from before a restore no longer count.
    static func fold(_ steps: [JobStep]) -> [ShownStep] {
        var rows = [ShownStep]()
        var offsets = [[UInt8]: Int]()
        for step in steps where !step.isMark && (step.attemptOf == nil || step.state != .withdrawn) {
            let name = Array((step.attemptOf ?? step.name).utf8)
            let offset = offsets[name, default: rows.count]
            if offset == rows.count { rows.append(ShownStep(step: step, isRetrying: step.attemptOf != nil)) }
            offsets[name] = offset
            if step.attemptOf != nil { rows[offset].failedAttempts.append(step) }
            guard step.attemptOf == nil || rows[offset].isRetrying || rows[offset].step.state == .reopened else { continue }
            rows[offset].step = step
            rows[offset].isRetrying = step.attemptOf != nil
        }
        return rows
    }
}
