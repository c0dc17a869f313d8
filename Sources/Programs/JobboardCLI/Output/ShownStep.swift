import BoardRules
import CommandSupport

/// A step for people to read, with its failed attempts folded into it.
struct ShownStep {
    var step: JobStep
    var failedAttempts = 0
    /// `step` is only its last attempt, since it has no outcome yet.
    var isRetrying = false

    var name: String { step.attemptOf ?? step.name }
    var kind: JobStep.Kind { isRetrying ? .value : step.kind }
    var state: String { isRetrying ? "retrying" : step.state.name }
    var until: JobTimestamp? { isRetrying && step.state != .pending ? nil : step.until }

    /// How often its command or function has run; nil if that was the first time.
    var attempts: Int? { failedAttempts == 0 ? nil : failedAttempts + (isRetrying ? 0 : 1) }

    /// How long its last attempt ran, or how long it waited.
    var took: String? {
        guard kind != .value else {
            return step.runMilliseconds == 0 ? nil : DurationText.say(milliseconds: Int64(step.runMilliseconds))
        }
        return step.endedOn.map { DurationText.say(milliseconds: $0.milliseconds - step.startedOn.milliseconds) }
    }

    /// Attempts from before a restore no longer count.
    static func fold(_ steps: [JobStep]) -> [ShownStep] {
        var (rows, offsets) = ([ShownStep](), [[UInt8]: Int]())
        for step in steps where step.attemptOf == nil || step.state != .withdrawn {
            let name = Array((step.attemptOf ?? step.name).utf8)
            let offset = offsets[name, default: rows.count]
            if offset == rows.count { rows.append(ShownStep(step: step, isRetrying: step.attemptOf != nil)) }
            offsets[name] = offset
            if step.attemptOf != nil { rows[offset].failedAttempts += 1 }
            guard step.attemptOf == nil || rows[offset].isRetrying || rows[offset].step.state == .reopened else { continue }
            (rows[offset].step, rows[offset].isRetrying) = (step, step.attemptOf != nil)
        }
        return rows
    }
}
