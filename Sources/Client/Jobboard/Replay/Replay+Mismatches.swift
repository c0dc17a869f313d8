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
        let was: String = hasMembers ? step.kind.name : step.race == 0 ? "list of children" : "race"
        let now: String = hasMembers ? "a race or a list of children" : "a single step"
        throw mismatch("step '\(name)' was recorded as a \(was), but the code now asks for \(now)")
    }

    mutating func checkSignal(of wait: NewStep) throws(Refusal) {
        guard let step = claim[wait.name], step.state != .reopened, let was = step.signal, let now = wait.signal,
            !was.hasSameBytes(as: now)
        else { return }
        throw mismatch("step '\(wait.name)' waits for the signal '\(was)', but the code now waits for '\(now)'")
    }

    mutating func checkList(_ name: String, of calls: [NewStep]) throws(Refusal) {
        // An empty list records nothing, so the steps of its name may be another request's.
        if calls.isEmpty, names.contains(Array("\(name)[0]".utf8)) { return }
        if !calls.isEmpty { try checkForm(of: name, hasMembers: true) }
        let recorded = claim.steps.members(of: name)
        guard let last = recorded.last else { return }
        if last.race != 0 { throw mismatch("step '\(name)' was recorded as a race, but the code now calls a list of children") }
        guard recorded.count != calls.count, !isCalledInParts(name, recorded, of: calls) else { return }
        throw mismatch("step '\(name)' has called \(recorded.count) children, but the code now calls \(calls.count)")
    }

    /// A quota, or the size of a request, may have let an earlier run call only some of the children. A Swift run
    /// leaves a mark then, but other libraries and a restore from one of the children don't.
    private func isCalledInParts(_ name: String, _ recorded: [JobStep], of calls: [NewStep]) -> Bool {
        guard recorded.count < calls.count else { return false }
        if let mark = claim[SuspensionPlan.mark(ofParts: name)], mark.value.elementsEqual("\(calls.count)".utf8) { return true }
        let digests = Set(calls.map(\.digest) + [0])
        // A later part passes the children that have ended before it.
        return recorded.allSatisfy { digests.contains($0.digest) } && !recorded.allSatisfy(claim.steps.hasPassed)
    }

    /// A race that the job has passed may change, since it keeps its winner. So may a reopened one that has no child to repeat.
    mutating func checkRace(_ name: String, _ recorded: [JobStep], against members: [NewStep]) throws(Refusal) {
        guard recorded.contains(where: { $0.state != .reopened || $0.kind == .child }),
            recorded.count != members.count || !zip(members, recorded).allSatisfy({ $0.isLike($1) }),
            recorded.first(where: \.isSettled).map(claim.steps.hasPassed) != true
        else { return }
        let (was, now) = (recorded.map { $0.signal ?? $0.kind.name }, members.map { $0.signal ?? $0.stepKind.name })
        throw mismatch("race '\(name)' was recorded with \(was), but the code now has \(now)")
    }

    /// The position of a race's winner among the members that the code has now.
    mutating func position(of winner: JobStep, among members: [NewStep]) throws(Refusal) -> Int {
        if let place = winner.newPlace(among: members) { return place }
        let own = members.firstIndex { $0.name.hasSameBytes(as: winner.name) }
        guard claim[winner.name].map(claim.steps.hasPassed) == true else {
            if let own { return own }
            throw mismatch("step '\(winner.name)' has won, but first now has only \(members.count) waits")
        }
        if let own, members[own].isLike(winner) { return own }
        if let other = members.firstIndex(where: { $0.isLike(winner) }) { return other }
        throw mismatch("step '\(winner.name)' has won, but first no longer has such a wait")
    }

    /// Why the job must not be suspended for the halted waits: a new one has taken the place of a wait whose signal would be
    /// lost.
    var skippedWait: String? {
        let new = gate.waits.flatMap { wait in wait.new.filter { wait.isRace || $0.signal != nil } }
        guard let first = new.first(where: { claim[$0.name] == nil }), let skipped = unaskedWait else { return nil }
        return "the job waits in step '\(skipped.name)', but the code now waits in '\(first.name)' instead"
    }

    /// A wait for a signal at which the job stands, and that no branch has come to.
    var unaskedWait: JobStep? {
        claim.steps.first { (step: JobStep) -> Bool in
            step.kind == .signal && !names.contains(Array(step.name.utf8)) && !abandoned.waits.contains(step.name)
                && claim.steps.mayStand(at: step)
        }
    }
}

extension JobStep {
    /// Whether it shows that the job has come to a step of the handler, as a failed attempt does too.
    package var showsProgress: Bool { !isInternal || attemptOf != nil && state != .withdrawn }

    /// The position of a race's child among the members that the code has now; nil unless it has moved.
    package func newPlace(among members: [NewStep]) -> Int? {
        let equal = members.indices.filter { kind == .child && digest != 0 && members[$0].digest == digest }
        return equal.contains { members[$0].name.hasSameBytes(as: name) } ? nil : equal.first
    }
}

extension NewStep {
    /// Whether it has the step's kind and signal.
    func isLike(_ step: JobStep) -> Bool { stepKind == step.kind && (signal ?? "").hasSameBytes(as: step.signal ?? "") }
}

extension StepList {
    /// Whether the job has recorded another step after this one was settled.
    func hasPassed(_ settled: JobStep) -> Bool { hasStep(after: settled, where: \.showsProgress) }

    /// Whether the job may not have passed a wait for a signal. Only a later such wait or race shows that it has: changed code
    /// can record any other step without asking for this one.
    package func mayStand(at wait: JobStep) -> Bool {
        guard wait.isSettled else { return wait.state == .pending }
        return !hasStep(after: wait) { ($0.kind == .signal || $0.race != 0) && $0.state != .reopened }
    }

    private func hasStep(after settled: JobStep, where counts: (JobStep) -> Bool) -> Bool {
        guard settled.isSettled, let end = settled.endedOn, let start = offset(of: settled.name) else { return false }
        return (start + 1..<count).reversed().contains { (offset: Int) -> Bool in
            let step = self[offset]
            guard counts(step), step.race == 0 || step.race != settled.race else { return false }
            // Several things may happen in one millisecond.
            return step.startedOn > end || step.startedOn == end && (step.order == 0 || step.order > settled.order)
        }
    }
}
