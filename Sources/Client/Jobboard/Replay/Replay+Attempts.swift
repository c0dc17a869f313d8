import BoardRules

/// The attempts of steps, and the errors that the handler gets.
extension Replay {
    /// What a step inside another has ended with.
    struct InnerOutcome: Sendable {
        let outer: String
        /// How many attempts of the outer step had failed when it last asked.
        let failedAttempts: Int
        let result: Result<[UInt8], any Error>
    }

    struct StepAttempts: Sendable {
        /// The names of the failed attempts, by the name of their step.
        fileprivate var failed: [[UInt8]: [String]] = [:]
        /// By the name of the inner step.
        fileprivate var inner: [[UInt8]: InnerOutcome] = [:]

        init(_ steps: StepList) {
            for step in steps where step.state != .withdrawn {
                if let name = step.attemptOf { failed[Array(name.utf8), default: []].append(step.name) }
            }
        }
    }

    func failedAttempts(of step: String) -> Int { attempts.failed[Array(step.utf8)]?.count ?? 0 }

    /// What the step must wait for before its next attempt.
    func backoff(of name: String) -> SuspensionPlan.Wait? {
        guard let last = attempts.failed[Array(name.utf8)]?.last, step(named: last)?.state == .pending else { return nil }
        return SuspensionPlan.Wait(names: [last])
    }

    /// Whether an earlier run has gone on after an error, and this one hasn't got as far. That error may have cancelled the
    /// task that now asks for new work.
    var mayReplayCancellation: Bool {
        !progress.hasBegunNewStep && claim.steps.contains(where: \.isHandled)
            && claim.steps.contains { !$0.isInternal && !names.contains(Array($0.name.utf8)) }
    }

    /// The step's function is about to run. Returns the errors that the cluster must first know to be handled.
    mutating func beginAttempt(of step: String) -> [String] {
        progress.hasBegunNewStep = true
        return failedAttempts(of: step) == 0 ? thrown.raised : []
    }

    mutating func reported(handled names: [String]) { thrown.raised.removeAll(where: Set(names).contains) }

    /// The handler gets the errors of these steps.
    mutating func raise(_ failed: [String]) {
        let unmarked = failed.filter { step(named: $0).map { !$0.isHandled || $0.state == .reopened } ?? true }
        thrown.raised += unmarked
    }

    /// The sleep to record after a failed attempt. Nil if the job has no space for it, so that this attempt is the last.
    mutating func attempt(of step: String, error: [UInt8], delayMilliseconds: UInt64?) -> NewStep? {
        let stem = Self.stem(of: step)
        var number = 1
        func name() -> String { "\(JobStep.attemptPrefix)\(stem):\(number)" }
        while claim.offset(of: name()) != nil || names.contains(Array(name().utf8)) { number += 1 }
        let bytes = StepSpace.bytes(ofMark: name()) + step.utf8.count + error.count
        guard (try? space.reserve(count: 1, bytes: bytes, for: step)) != nil else { return nil }
        names.insert(Array(name().utf8))
        return NewStep(name(), .attempt(of: step, error: error, delayMilliseconds: delayMilliseconds))
    }

    mutating func recorded(attempt: NewStep, of step: String, at now: JobTimestamp) {
        attempts.failed[Array(step.utf8), default: []].append(attempt.name)
        progress.hasFailedAttempt = true
        news.learn(JobStep(pending: attempt, at: now))
    }

    /// Beside a working step, the next attempt comes in the same run, and asks again for the steps inside it.
    mutating func keep(_ result: Result<[UInt8], any Error>, of name: String, inside outer: String) {
        let outcome = InnerOutcome(outer: outer, failedAttempts: failedAttempts(of: outer), result: result)
        attempts.inner[Array(name.utf8)] = outcome
    }

    /// What an earlier attempt in this run has got. Each attempt may ask once.
    mutating func takeKept(_ name: String, inside outer: String) -> Result<[UInt8], any Error>? {
        guard let kept = attempts.inner[Array(name.utf8)], kept.outer.hasSameBytes(as: outer),
            kept.failedAttempts < failedAttempts(of: outer)
        else { return nil }
        keep(kept.result, of: name, inside: outer)
        return kept.result
    }
}

extension JobStep {
    /// Begins the names of failed attempts.
    package static let attemptPrefix = "$attempt:"
}
