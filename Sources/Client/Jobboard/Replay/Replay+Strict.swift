import BoardRules

/// The decisions that only a strict run makes, apart from its mismatches.
extension Replay {
    /// Why no new step may start.
    enum Ending: Sendable {
        /// The code doesn't fit the job's record.
        case hold(String)
        /// The worker is stopping.
        case stop
        /// An error about the run, which the handler must not take for the outcome of a step.
        case failure(any Error)
    }

    /// What a step inside another has ended with.
    struct InnerOutcome: Sendable {
        let outer: String
        /// How many attempts of the outer step had failed when it last asked.
        let failedAttempts: Int
        let result: Result<[UInt8], any Error>
    }

    struct Strict: Sendable {
        /// The first reason stays.
        fileprivate(set) var ending: Ending?
        /// The steps whose errors the handler has got, and that the cluster doesn't know to be handled.
        var raised: [String] = []
        var hasBegunNewStep = false
        /// Whether the handler has got a cancellation in place of an outcome.
        var hasCancelledRequest = false
        /// By the name of the inner step.
        fileprivate var inner: [[UInt8]: InnerOutcome] = [:]
        /// How many sleeps, waits and races of each name the run has asked for.
        fileprivate var counts: [[UInt8]: Int] = [:]
        /// The names of those that are still waiting.
        var waiting: Set<[UInt8]> = []
        /// By the name of their step.
        fileprivate var attempts: [[UInt8]: [String]] = [:]

        init(_ steps: StepList) {
            for step in steps where step.state != .withdrawn {
                if let failed = step.attemptOf { attempts[Array(failed.utf8), default: []].append(step.name) }
            }
        }
    }

    var isStrict: Bool { strict != nil }

    mutating func end(with ending: Ending) { if strict?.ending == nil { strict?.ending = ending } }

    // MARK: Attempts

    func failedAttempts(of step: String) -> Int { strict?.attempts[Array(step.utf8)]?.count ?? 0 }

    /// What the step must wait for before its next attempt.
    func backoff(of name: String) -> SuspensionPlan.Wait? {
        guard let last = strict?.attempts[Array(name.utf8)]?.last, step(named: last)?.state == .pending else { return nil }
        return SuspensionPlan.Wait(names: [last])
    }

    /// Whether an earlier run has gone on after an error, and this one hasn't got as far. That error may have cancelled the
    /// task that now asks for new work.
    var mayReplayCancellation: Bool {
        strict?.hasBegunNewStep == false && claim.steps.contains(where: \.isHandled)
            && claim.steps.hasUnasked(besides: names, reached: -1)
    }

    /// The step's function is about to run. Returns the errors that the cluster must first know to be handled.
    mutating func beginAttempt(of step: String) -> [String] {
        strict?.hasBegunNewStep = true
        return failedAttempts(of: step) == 0 ? strict?.raised ?? [] : []
    }

    mutating func reported(handled names: [String]) { strict?.raised.removeAll(where: Set(names).contains) }

    /// The handler gets the errors of these steps.
    mutating func raise(_ failed: [String]) {
        guard isStrict else { return }
        let unmarked = failed.filter { step(named: $0).map { !$0.isHandled || $0.state == .reopened } ?? true }
        strict?.raised += unmarked
    }

    /// The sleep to record after a failed attempt. Nil if the job has no space for it, so that this attempt is the last.
    mutating func attempt(of step: String, error: [UInt8], delayMilliseconds: UInt64?) -> NewStep? {
        var stem = step.unicodeScalars
        while String(stem).utf8.count > 200 { stem.removeLast() }
        var number = 1
        func name() -> String { "$attempt:\(String(stem)):\(number)" }
        while claim.offset(of: name()) != nil || names.contains(Array(name().utf8)) { number += 1 }
        let bytes = StepSpace.bytes(ofMark: name()) + step.utf8.count + error.count
        guard (try? space.reserve(count: 1, bytes: bytes, for: step)) != nil else { return nil }
        names.insert(Array(name().utf8))
        return NewStep(name(), .attempt(of: step, error: error, delayMilliseconds: delayMilliseconds))
    }

    mutating func recorded(attempt: NewStep, of step: String, at now: JobTimestamp) {
        strict?.attempts[Array(step.utf8), default: []].append(attempt.name)
        news.learn(JobStep(pending: attempt, at: now))
    }

    /// Beside a working step, the next attempt comes in the same run, and asks again for the steps inside it.
    mutating func keep(_ result: Result<[UInt8], any Error>, of name: String, inside outer: String) {
        let outcome = InnerOutcome(outer: outer, failedAttempts: failedAttempts(of: outer), result: result)
        strict?.inner[Array(name.utf8)] = outcome
    }

    /// What an earlier attempt in this run has got. Each attempt may ask once.
    mutating func takeKept(_ name: String, inside outer: String) -> Result<[UInt8], any Error>? {
        guard let kept = strict?.inner[Array(name.utf8)], kept.outer.hasSameBytes(as: outer),
            kept.failedAttempts < failedAttempts(of: outer)
        else { return nil }
        keep(kept.result, of: name, inside: outer)
        return kept.result
    }

    // MARK: The names of waits

    /// The Nth sleep, wait or race of a name gets the Nth step. That is only certain if they follow each other.
    mutating func number(_ name: String, isRace: Bool) throws(Refusal) -> String {
        let key = Array(name.utf8)
        let count = (strict?.counts[key] ?? 0) + 1
        let numbered = WaitNames.numbered(name, count)
        let recorded: [JobStep] = isRace ? claim.steps.members(of: numbered) : claim[numbered].map { [$0] } ?? []
        if recorded.isEmpty, strict?.waiting.contains(key) == true {
            throw .invalid("two tasks wait under the name '\(name)' at once; under strict, give each its own name")
        }
        strict?.counts[key] = count
        if !recorded.contains(where: \.isSettled) { strict?.waiting.insert(key) }
        return numbered
    }

    /// Leaves the last step of the name to the next wait.
    mutating func putBack(_ name: String) { strict?.counts[Array(name.utf8)]? -= 1 }
}
