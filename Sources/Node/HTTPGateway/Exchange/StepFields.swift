import BoardRules
import WireFormat

/// The keys of one step to record, checked separately. Both readers fill it, so that the rules between keys exist once.
struct StepFields {
    enum Kind: String, CaseIterable {
        case value, error, unstored, sleep, signal, child, attempt
    }

    var name = ""
    var kind = Kind.value
    var value: [UInt8]?
    var delay: UInt64?
    var timeout: UInt64?
    var until: JobTimestamp?
    var signal: String?
    var job: NewJob?
    var isDetached: Bool?
    var digest: String?
    var duration: UInt64?
    var attemptOf: String?
    var answers: String?
    var refuses: Bool?

    /// `index`: its place in the request, for refusals.
    func step(at index: Int) throws(Problem) -> NewStep {
        var step = try stepWithoutDigest(at: index)
        step.digest = digest.flatMap { UInt64($0, radix: 16) } ?? 0
        step.runMilliseconds = UInt32(clamping: duration ?? 0)
        step.answer = answers.map { StepAnswer(to: $0, refuses: refuses ?? false) }
        if refuses != nil, answers == nil { throw .missing("steps[\(index)].answers") }
        return step
    }

    private func stepWithoutDigest(at index: Int) throws(Problem) -> NewStep {
        func path(_ key: String) -> String { "steps[\(index)].\(key)" }
        if let key = strayKey {
            throw .invalid("\(Schema.quoted(path(key))) is not allowed for a step of the kind \(kind.rawValue)", key: path(key))
        }
        guard until == nil || (delay ?? timeout) == nil else {
            throw .invalid("until and \(kind == .sleep ? "delay_ms" : "timeout_ms") are mutually exclusive", key: path("until"))
        }
        let deadline = until.map { StepDeadline.at($0) } ?? (delay ?? timeout).map { StepDeadline.after(milliseconds: $0) }
        switch kind {
        case .value: return NewStep(name, .value(value ?? []))
        case .error: return NewStep(name, .error(value ?? []))
        case .unstored: return NewStep(name, .unstored)
        case .sleep:
            guard let deadline else { throw .invalid("a sleep needs delay_ms or until", key: path("delay_ms")) }
            return NewStep(name, .sleep(deadline))
        case .signal: return NewStep(name, .signal(signal ?? name, timeout: deadline))
        case .child:
            guard let job else { throw .missing(path("job")) }
            return NewStep(name, .child(job, isDetached: isDetached ?? false))
        case .attempt:
            guard let attemptOf else { throw .missing(path("attempt_of")) }
            return NewStep(name, .attempt(of: attemptOf, error: value ?? [], delayMilliseconds: delay))
        }
    }

    /// A key that belongs to another kind.
    private var strayKey: String? {
        if value != nil, kind != .value, kind != .error, kind != .attempt { return "value" }
        if delay != nil, kind != .sleep, kind != .attempt { return "delay_ms" }
        if timeout != nil, kind != .signal { return "timeout_ms" }
        if until != nil, kind != .sleep, kind != .signal { return "until" }
        if signal != nil, kind != .signal { return "signal" }
        if digest != nil, ![.sleep, .signal, .child].contains(kind) { return "digest" }
        if duration != nil, [.sleep, .signal, .child].contains(kind) { return "duration_ms" }
        if attemptOf != nil, kind != .attempt { return "attempt_of" }
        if answers != nil, kind != .value { return "answers" }
        if job != nil, kind != .child { return "job" }
        return isDetached != nil && kind != .child ? "detach" : nil
    }
}
