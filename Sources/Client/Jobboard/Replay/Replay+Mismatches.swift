import BoardRules

/// The ways in which code can differ from a job's record. The job is held for them.
extension Replay {
    mutating func mismatch(_ reason: String) -> Refusal {
        end(with: .hold(reason))
        return .ended
    }

    /// A race or a list has the steps `NAME[0]` and so on, so `take` doesn't notice that it was a single step, or the reverse.
    mutating func checkForm(of name: String, hasMembers: Bool) throws(Refusal) {
        guard !claim.steps.isEmpty else { return }
        let (own, other) = hasMembers ? ("\(name)[0]", name) : (name, "\(name)[0]")
        guard claim[own] == nil, let step = claim[other], !names.contains(Array(other.utf8)) else { return }
        let was: String = hasMembers ? step.kind.word : step.race == 0 ? "list of children" : "race"
        let now: String = hasMembers ? "a race or a list of children" : "a single step"
        throw mismatch("step '\(name)' was recorded as a \(was), but the code now has \(now)")
    }

    mutating func checkSignal(of wait: NewStep) throws(Refusal) {
        guard let step = claim[wait.name], step.state != .reopened, let was = step.signal, let now = wait.signal,
            !was.hasSameBytes(as: now)
        else { return }
        throw mismatch("step '\(wait.name)' waits for the signal '\(was)', but the code now waits for '\(now)'")
    }

    /// A race that the job has passed may change, since it keeps its winner. So may a reopened one that has no child to repeat.
    /// - Returns: for each member, the place of the recorded step that answers it.
    mutating func match(race name: String, _ recorded: [JobStep], with members: [NewStep]) throws(Refusal) -> [Int?] {
        if let won = recorded.firstIndex(where: \.isSettled), claim.hasPassed(recorded[won]) {
            return try match(winner: recorded[won], at: won, with: members)
        }
        guard recorded.contains(where: { $0.state != .reopened || $0.kind == .child }) else { return members.indices.map { $0 } }
        guard members.elementsEqual(recorded, by: { $0.isLike($1) }) else {
            let was = recorded.map { $0.signal ?? $0.kind.name }
            let now = members.map { $0.signal ?? $0.stepKind.name }
            throw mismatch("race '\(name)' was recorded with \(was), but the code now has \(now)")
        }
        return try places(of: members, among: recorded.byPlace).enumerated().map { $1 ?? $0 }
    }

    private mutating func match(winner: JobStep, at place: Int, with members: [NewStep]) throws(Refusal) -> [Int?] {
        let alike: [Int] = members.indices.filter { members[$0].isLike(winner) }
        guard let index = alike.contains(place) ? place : alike.first else {
            throw mismatch("step '\(winner.name)' has won, but first no longer has such a wait")
        }
        if winner.kind == .child { return try places(of: members, among: [place: winner]) }
        return members.indices.map { $0 == index ? place : nil }
    }

    var skippedWait: String? { skippedWait(before: gate.waits) }

    /// Why the job must not be suspended for these waits: a new one has taken the place of a wait whose signal would be lost.
    func skippedWait(before waits: [SuspensionPlan.Wait]) -> String? {
        let new = waits.flatMap { wait in wait.new.filter { wait.isRace || $0.signal != nil } }
        guard let first = new.first(where: { claim[$0.name] == nil }), let skipped = unaskedWait else { return nil }
        return "the job waits in step '\(skipped.name)', but the code now waits in '\(first.name)' instead"
    }

    /// A wait for a signal at which the job stands, and that no branch has come to.
    var unaskedWait: JobStep? {
        claim.steps.first { (step: JobStep) -> Bool in
            step.kind == .signal && !names.contains(Array(step.name.utf8)) && !abandoned.waits.contains(step.name)
                && claim.mayStand(at: step)
        }
    }
}

extension JobStep {
    /// Whether it shows that the job has come to a step of the handler, as a failed attempt does too.
    package var showsProgress: Bool { !isInternal || attemptOf != nil && state != .withdrawn }
}

extension JobStep.Kind {
    /// What the code asks for.
    var word: String { self == .value ? "step" : self == .sleep ? "sleep" : self == .signal ? "wait" : "call" }
}

extension NewStep {
    /// Whether it has the step's kind and signal.
    func isLike(_ step: JobStep) -> Bool { stepKind == step.kind && (signal ?? "").hasSameBytes(as: step.signal ?? "") }
}
