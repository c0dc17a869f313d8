import BoardRules

/// The steps that the cluster settles: sleeps, waits for signals, children and races.
///
/// A request first gets its steps' names from `request`, and then takes them with `begin`. Unless the wait `isSettled`, it passes
/// `admit` and halts at the gate. `outcome` says what the handler gets.
extension Replay {
    struct WaitRequest: Sendable {
        enum Kind: Sendable {
            /// A sleep, or a wait for a signal.
            case single
            case calls(list: String?)
            /// For each member that the handler now lists, the place of the step that answers it.
            case race(places: [Int?])
        }

        let kind: Kind
        let steps: [NewStep]
        /// The board of the children.
        let board: String?
        let origin: Origin
        /// The name that the handler has given to a sleep, wait or race.
        var family = ""

        var isRace: Bool { if case .race = kind { true } else { false } }
    }

    struct WaitOutcome: Sendable {
        /// All steps of the request, or the winner of a race.
        let steps: [JobStep]
        /// The position of a race's winner.
        var index = 0
        /// The wait that has timed out, or the trashed child whose error the handler gets.
        var failed: JobStep?
    }

    /// The handler asks for a sleep, or waits for a signal.
    /// - Returns: nil if other tasks should first get time to ask for their waits, which is never so if it `hasWaited`.
    mutating func request(_ wait: NewStep, from origin: Origin, hasWaited: Bool) throws(Refusal) -> WaitRequest? {
        guard let place = try place(wait.name, [wait], isRace: false, origin, hasWaited: hasWaited) else { return nil }
        var new = wait.named(place.name)
        new.digest = place.digest
        try checkForm(of: new.name, hasMembers: false)
        try checkSignal(of: new)
        return try Self.request(.single, [new], on: nil, from: origin, family: wait.name)
    }

    /// The handler calls children.
    /// - Parameter list: the name of a `callAll`; nil for a single call, which has its step's name.
    mutating func request(calls: [NewStep], list: String?, on board: String, from origin: Origin) throws(Refusal) -> WaitRequest {
        var calls = calls
        if let list { calls = try place(calls, under: list) } else { try check(call: calls[0]) }
        return try Self.request(.calls(list: list), calls, on: board, from: origin)
    }

    /// The handler races waits. Once a race is recorded, its recorded members count, until a restore reopens them all.
    /// - Returns: nil as for a single wait.
    mutating func request(
        race name: String, of waits: [NewStep], on board: String, from origin: Origin, hasWaited: Bool
    ) throws(Refusal) -> WaitRequest? {
        guard (1...Self.limits.stepsAtOnce).contains(waits.count) else {
            throw .invalid("first '\(name)' needs 1 to \(Self.limits.stepsAtOnce) waits, not \(waits.count)")
        }
        guard let place = try place(name, waits, isRace: true, origin, hasWaited: hasWaited) else { return nil }
        let stem = place.name
        var members = waits.indices.map { waits[$0].named("\(stem)[\($0)]") }
        for index in members.indices where members[index].child == nil { members[index].digest = place.digest }
        let recorded = claim.members(of: stem)
        if recorded.contains(where: { $0.race == 0 }) {
            throw mismatch("step '\(recorded[0].name)' was not recorded by first; rename it")
        }
        try checkForm(of: stem, hasMembers: true)
        var places: [Int?] = try match(race: stem, recorded, with: members)
        var steps: [NewStep] = recorded.map(NewStep.init(placeholderFor:))
        if recorded.allSatisfy({ $0.state == .reopened }) {
            steps = members
            // The cluster gives each member the child that has its digest.
            for case (let index, let old?) in places.enumerated() where steps[index].child != nil && old < recorded.count {
                if recorded[old].kind == .child, recorded[old].digest != 0 { steps[index].digest = recorded[old].digest }
            }
            places = members.indices.map { $0 }
        }
        return try Self.request(.race(places: places), steps, on: board, from: origin, family: name)
    }

    private static func request(
        _ kind: WaitRequest.Kind, _ steps: [NewStep], on board: String?, from origin: Origin, family: String = ""
    ) throws(Refusal) -> WaitRequest {
        if origin.isInsideStep, let first = steps.first {
            throw .invalid("'\(first.name)' can't wait inside another step, whose work would be repeated")
        }
        return WaitRequest(kind: kind, steps: steps, board: board, origin: origin, family: family)
    }

    /// The name of the wait's step, and the digest to record with it. The Nth sleep, wait or race of a name gets the Nth step,
    /// which is only certain if they follow each other.
    private mutating func place(
        _ name: String, _ wanted: [NewStep], isRace: Bool, _ origin: Origin, hasWaited: Bool
    ) throws(Refusal) -> (name: String, digest: UInt64)? {
        let request = WaitMatcher.Request(name: name, steps: wanted, isRace: isRace, task: origin.task)
        switch waitCounts.matcher?.match(request, hasWaited: hasWaited) {
        case .step(let step, let digest): return (step, digest)
        case .unsure: return nil
        case .ambiguous:
            throw mismatch(
                "several tasks wait under the name '\(name)', and it is ambiguous which recorded wait is whose; "
                    + "give each its own name, as the job's steps have them, or cancel the job and restore it with --afresh")
        case nil: break
        }
        let key = Array(name.utf8)
        let count = waitCounts.counts[key, default: 0] + 1
        let numbered = WaitCounts.numbered(name, count)
        let recorded: [JobStep] = isRace ? claim.members(of: numbered) : claim[numbered].map { [$0] } ?? []
        if recorded.isEmpty, waitCounts.waiting.contains(key) {
            throw .invalid("two tasks wait under the name '\(name)' at once; give each its own name")
        }
        waitCounts.counts[key] = count
        if !recorded.contains(where: \.isSettled) { waitCounts.waiting.insert(key) }
        return (numbered, 0)
    }

    /// Takes the names of the request's steps, and returns what is left to record and to wait for.
    mutating func begin(_ request: WaitRequest) throws(Refusal) -> SuspensionPlan.Wait {
        var wait = SuspensionPlan.Wait(board: request.board, isRace: request.isRace)
        for new in request.steps {
            let earlier = try take(new.name, for: new.stepKind)
            if earlier?.isSettled != true || request.isRace { wait.names.append(new.name) }
            if earlier == nil || earlier?.state == .reopened { wait.new.append(new) }
        }
        if !wait.new.isEmpty {
            wait.handled = thrown.raised
            wait.childCount = request.steps.count { $0.child != nil }
            if case .calls(let list?) = request.kind, claim[SuspensionPlan.mark(ofParts: list)] == nil {
                wait.partsMark = NewStep(SuspensionPlan.mark(ofParts: list), .value(Array("\(request.steps.count)".utf8)))
            }
        }
        let offsets: [Int] = request.steps.compactMap { claim.offset(of: $0.name) }
        progress.offsets[request.origin.task, default: []] += offsets
        unrecorded?.note(offsets, in: request.origin.task)
        return wait
    }

    func isSettled(_ wait: SuspensionPlan.Wait) -> Bool {
        let isOver = { (name: String) -> Bool in step(named: name)?.isSettled == true }
        return wait.isRace ? wait.names.contains(where: isOver) : wait.names.allSatisfy(isOver)
    }

    /// Checks the new steps of a wait that isn't settled. A fan-out may take several requests, and is refused before the first.
    /// - Returns: whether to record the wait before it halts, since the cluster may settle it at once.
    mutating func admit(_ wait: SuspensionPlan.Wait) throws(Refusal) -> Bool {
        for step in wait.new {
            try check(stepName: step.name)
            if let signal = step.signal, let problem = Self.problem(withName: signal, "a signal's name") {
                throw .invalid(problem)
            }
            if let size = step.child?.details.count, size > Self.limits.jsonBytes {
                throw .invalid("the details of child '\(step.name)' must be at most \(Self.limits.jsonBytes) bytes, not \(size)")
            }
        }
        if let first = wait.new.first {
            let (count, bytes) = size(of: wait.new, on: wait.board)
            try space.check(count: count, bytes: bytes, for: first.name)
            noteNewWork()
        }
        // The wait may take over the step of a cancelled one, which is no longer polled.
        return wait.names.prefix(1).contains(where: abandoned.waits.contains)
            || wait.new.compactMap(\.signal).contains { name in news.inbox.contains { $0.name.hasSameBytes(as: name) } }
                && unaskedWait == nil
    }

    /// The request's task was cancelled.
    /// - Parameter wait: nil unless the request had halted.
    mutating func cancelled(_ request: WaitRequest, haltedFor wait: SuspensionPlan.Wait?) {
        waitCounts.waiting.remove(Array(request.family.utf8))
        abandoned.waits += wait?.names.prefix(1) ?? []
        guard case .single = request.kind, request.steps[0].signal != nil, request.steps[0].deadline == nil else {
            return
        }
        // The step may be recorded, and would then take the signal that the next wait is for.
        abandon(step: request.steps[0].name)
        waitCounts.counts[Array(request.family.utf8)]? -= 1
        waitCounts.matcher?.putBack(request.steps[0].name, under: request.family)
    }

    /// For a request whose wait is settled.
    mutating func outcome(of request: WaitRequest) -> WaitOutcome {
        waitCounts.waiting.remove(Array(request.family.utf8))
        for new in request.steps { unread.remove(Array(new.name.utf8)) }
        var outcome = WaitOutcome(steps: request.steps.compactMap { step(named: $0.name) }.filter(\.isSettled))
        unrecorded?.note(settled: outcome.steps, in: request.origin.task)
        switch request.kind {
        case .single:
            guard let step = outcome.steps.first, step.state == .timedOut else { return outcome }
            thrown.groups[step.name] = [step.name]
            raise([step.name])
            return WaitOutcome(steps: [step], failed: step)
        case .race(let places):
            let winner = outcome.steps[0]
            let place: Int? = request.steps.firstIndex { $0.name.hasSameBytes(as: winner.name) }
            outcome = WaitOutcome(steps: [winner], index: places.firstIndex(of: place) ?? 0)
        case .calls: break
        }
        // The handler gets the same child's error in whatever order it lists them.
        let failed = outcome.steps.filter { $0.state == .failed }.sorted {
            ($0.name.utf8.count, $0.name) < ($1.name.utf8.count, $1.name)
        }
        guard let first = failed.first, first.child != nil else { return outcome }
        thrown.groups[first.name] = failed.map(\.name)
        raise(failed.map(\.name))
        outcome.failed = first
        return outcome
    }

    /// What these steps add to the job.
    func size(of steps: [NewStep], on board: String?) -> (count: Int, bytes: Int) {
        let added = steps.filter { claim.offset(of: $0.name) == nil }
        return (added.count, added.reduce(0) { $0 + StepSpace.bytes(ofMark: $1.name) + ($1.signal ?? board ?? "").utf8.count })
    }
}

extension NewStep {
    /// For a step that is recorded, so that only its name and kind matter.
    fileprivate init(placeholderFor step: JobStep) {
        switch step.kind {
        case .child: self.init(step.name, .child(NewJob(name: step.name)))
        case .signal: self.init(step.name, .signal(step.signal ?? ""))
        case .sleep, .value: self.init(step.name, .sleep(.after(milliseconds: 0)))
        }
    }
}
