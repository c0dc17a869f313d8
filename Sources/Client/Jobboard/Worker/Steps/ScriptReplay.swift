package import BoardRules

/// The `Replay` of a script. Each `jobboard step` is a process of its own, so it builds one from the job as it is now and the
/// notes of the run's earlier commands, and asks it once.
package struct ScriptReplay: Sendable {
    package struct Notes: Sendable {
        /// The steps that the run has got the outcomes of, in that order.
        package var passed: [[UInt8]] = []
        /// The steps whose commands it has started.
        package var performed: Set<[UInt8]> = []
        /// The passed steps that are known to come before this command in its branch.
        package var preceding: Set<[UInt8]> = []
        package var emptyLists: [String] = []
        package var isInStep = false
        package var isInBackground = false

        package init() {}
    }

    package enum Refusal: Error, Sendable {
        case hold(String)
        case reject(String)
    }

    package enum Request: Sendable {
        /// A sleep, or a wait for a signal.
        case wait(NewStep)
        case calls([NewStep], list: String?, board: String)
        case race(String, [NewStep], board: String)
    }

    /// A request whose steps are settled.
    package struct Outcome: Sendable {
        /// All its steps, or the winner of a race.
        package let steps: [JobStep]
        package let index: Int
        package let names: [String]
    }

    /// A request that has to wait.
    package struct Wait: Sendable {
        /// The steps to record.
        package let new: [NewStep]
        package let pending: [String]
        package let isRace: Bool
        fileprivate let wait: SuspensionPlan.Wait
    }

    package enum Answer: Sendable {
        case settled(Outcome)
        case wait(Wait)
    }

    private var replay: Replay
    private let job: Job
    /// Nil without a worker. Nothing is then known about the run's other commands.
    private let notes: Notes?
    private let origin: Replay.Origin

    package init(_ job: Job, notes: Notes?) {
        self.job = job
        self.notes = notes
        origin = Replay.Origin(task: 0, isInsideStep: notes?.isInStep ?? false)
        replay = Replay(job.workflow?.values ?? JobWorkflow.Values(), checkpoint: StepEnvelope(job.checkpoint ?? []))
        guard let notes else {
            replay.waitCounts.matcher = nil
            return
        }
        for name in notes.passed {
            replay.names.insert(name)
            let text = String(decoding: name, as: UTF8.self)
            if let step = replay.claim[text], step.isVersion, !step.isTrueVersion { replay.noteOldPath(of: text) }
        }
        replay.abandoned.steps = notes.performed.subtracting(replay.names)
        replay.decisions.emptyLists = Set(notes.emptyLists.map(Replay.Mark.empty.name))
        // A step that this run has added says nothing about the earlier ones.
        let replayed: [JobStep] = job.steps(named: replay.names.subtracting(notes.performed)).filter { !$0.isInternal }
        replay.progress.offsets[0] = replayed.compactMap { replay.claim.offset(of: $0.name) }
        for name in notes.preceding {
            replay.unrecorded?.note(step: String(decoding: name, as: UTF8.self), of: replay.claim, in: 0)
        }
    }

    /// Whether an earlier run has come to a step.
    package var hasSteps: Bool { replay.claim.hasSteps }

    package var hasUnrecordedErrors: Bool { replay.unrecorded != nil }

    /// The waits that have or may get a signal which no earlier run has read.
    package var unpassedWaits: [String] { replay.waitsToGiveBack }

    /// The steps that a run must pass before it is no longer replaying. A result that was recorded while a later step ran may be
    /// inside that one, so that no run asks for it.
    package static func stepsToReplay(of job: Job) -> [String] {
        var names: [String] = []
        var earliestStart = Int64.max
        for step in job.steps.reversed() {
            let mayBeInner = step.kind == .value && step.startedOn.milliseconds >= earliestStart
            if step.isSettled, !step.isInternal, !mayBeInner { names.append(step.name) }
            // An earlier run has come as far as a step that has yet to succeed.
            if let tried = step.attemptOf, step.state != .withdrawn, job.workflow?.values.steps[named: tried] == nil {
                names.append(tried)
            }
            guard step.runMilliseconds > 0, !step.isVersion else { continue }
            earliestStart = min(earliestStart, step.startedOn.milliseconds - Int64(step.runMilliseconds))
        }
        return names
    }

    /// The warnings since the last call.
    package mutating func takeWarnings() -> [String] { replay.takeWarnings().map(\.text) }

    // MARK: Steps and versions

    /// The step's outcome; nil if its command must run.
    package mutating func step(_ name: String) throws(Refusal) -> JobStep? {
        let answer = try ask { [origin] in try $0.step(name, from: origin) }
        if case .run = answer { try ask { try $0.space.reserve(count: 1, bytes: StepSpace.bytes(ofMark: name), for: name) } }
        return outcome(of: name, answer)
    }

    /// The version's answer, and whether it has yet to be recorded.
    package mutating func version(_ step: String) throws(Refusal) -> (value: [UInt8], isNew: Bool) {
        if let stored = outcome(of: step, try ask { try $0.version(step) }) { return (stored.value, false) }
        try ask { try $0.space.reserve(count: 1, bytes: StepSpace.bytes(ofMark: step), for: step) }
        var replayed: Int?
        while true {
            if let chosen = replay.choosePath(step, from: origin, replayed: &replayed) { return (chosen.value, true) }
        }
    }

    private func outcome(of name: String, _ answer: Replay.StepAnswer) -> JobStep? {
        switch answer {
        case .run: return nil
        case .failed(let step): return step
        case .replay(let json):
            var step = JobStep(name, .value, startedOn: job.lastModified)
            step.settle(as: .done, value: json, at: job.lastModified)
            return step
        }
    }

    package func failedAttempts(of step: String) -> Int { replay.failedAttempts(of: step) }

    /// The sleep that must end before the step's next attempt.
    package func backoff(of step: String) -> String? { replay.backoff(of: step)?.names.first }

    /// The sleep to record after a failed attempt; nil if the job has no space for it.
    package mutating func attempt(of step: String, error: [UInt8], delayMilliseconds: UInt64?) -> NewStep? {
        replay.attempt(of: step, error: error, delayMilliseconds: delayMilliseconds)
    }

    /// What to record before the step begins, or before its error.
    package func marks(for step: String, hasFailed: Bool = false) -> [NewStep] {
        if origin.isInsideStep { return replay.marks(ofInner: step, hasFailed: hasFailed) }
        let isNewWork = notes != nil && !hasFailed && replay.isNew(step) && !step.hasPrefix(JobStep.versionPrefix)
        return isNewWork ? replay.marks() : []
    }

    // MARK: Waits

    package mutating func answer(to wanted: Request) throws(Refusal) -> Answer {
        let request: Replay.WaitRequest
        switch wanted {
        case .wait(let new):
            request = try match(new.name, isRace: false) { [origin] in try $0.request(new, from: origin, hasWaited: true) }
        case .calls(let calls, let list, let board):
            request = try ask { [origin] in try $0.request(calls: calls, list: list, on: board, from: origin) }
        case .race(let name, let members, let board):
            request = try match(name, isRace: true) { [origin] in
                try $0.request(race: name, of: members, on: board, from: origin, hasWaited: true)
            }
        }
        let wait = try ask { try $0.begin(request) }
        if replay.isSettled(wait) {
            let outcome = replay.outcome(of: request)
            return .settled(Outcome(steps: outcome.steps, index: outcome.index, names: request.steps.map(\.name)))
        }
        _ = try ask { try $0.admit(wait) }
        // A wait without time only looks into the inbox.
        if notes != nil, !wait.new.contains(where: { $0.deadline == .after(.zero) }),
            let reason = replay.skippedWait(before: [wait])
        {
            throw .hold(reason)
        }
        let pending: [String] = wait.names.filter { replay.claim[$0]?.state == .pending }
        return .wait(Wait(new: wait.new, pending: pending, isRace: wait.isRace, wait: wait))
    }

    /// The sleeps, waits and races of one name are `NAME`, `NAME#2` and so on, so the passed ones tell which is next.
    private mutating func match(_ name: String, isRace: Bool, _ body: (inout Replay) throws -> Replay.WaitRequest?)
        throws(Refusal) -> Replay.WaitRequest
    {
        func isPassed(_ stem: String) -> Bool {
            replay.names.contains(Array(stem.utf8))
                || replay.names.contains(Array("\(stem)[0]".utf8)) && (isRace || replay.claim["\(stem)[0]"]?.race != 0)
        }
        var count = 0
        while isPassed(WaitCounts.numbered(name, count + 1)) { count += 1 }
        replay.waitCounts.counts[Array(name.utf8)] = count
        replay.waitCounts.matcher?.resume(name, after: count, passed: replay.names, isInOrder: notes?.isInBackground != true)
        while true {
            if let request = try ask(body) { return request }
        }
    }

    /// Records a wait's new steps, and its marks, through `send`. Under a quota, it calls as many children as fit.
    package func record(_ wait: Wait, send: (_ steps: [NewStep], _ isRace: Bool) async throws -> Void) async throws {
        var plan: SuspensionPlan? =
            notes == nil
            ? SuspensionPlan([wait.wait], marks: [replay.markOfCalls(in: [wait.wait])].compactMap { $0 })
            : replay.plan(for: [wait.wait])
        while let next = plan {
            plan = nil
            do {
                for request in next.requests { try await send(request.steps, request.isRace) }
            } catch let error as JobboardError where error.code == .quotaExceeded && next.halved != nil {
                plan = next.halved
            }
        }
    }

    // MARK: Holds

    /// Why the run must not begin these steps, unless commands in the background ask for more of the job's steps first.
    package func obstacle(before new: [String]) -> String? {
        notes == nil || origin.isInsideStep ? nil : replay.obstacle(before: new, from: origin)
    }

    /// Why the job must not be consumed, or start again if `isContinuing`.
    package func obstacleToEnd(isContinuing: Bool = false) -> String? {
        replay.skippedPath(before: "it ends") ?? (isContinuing ? nil : replay.droppedSignal)
    }

    @discardableResult
    private mutating func ask<Value>(_ body: (inout Replay) throws -> Value) throws(Refusal) -> Value {
        do {
            return try body(&replay)
        } catch {
            if case .hold(let reason) = replay.ending { throw .hold(reason) }
            throw .reject((error as? Replay.Refusal)?.reason(for: job) ?? "\(error)")
        }
    }
}

extension Job {
    fileprivate func steps(named names: Set<[UInt8]>) -> [JobStep] { steps.filter { names.contains(Array($0.name.utf8)) } }
}

extension Replay.Refusal {
    /// Nil if it ends the run.
    func reason(for job: Job) -> String? {
        switch self {
        case .ended: return nil
        case .usedTwice(let name): return "the step name '\(name)' is used twice in one run"
        case .invalid(let reason), .invalidName(let reason): return reason
        case .unstored(let name): return JobboardWorker.Reject(unstored: name, of: job.id, on: job.board).reason
        case .full(let name):
            let full = StoredRefusal(.stepsFull, ["\(job.id)", "\(Replay.limits.steps)", "\(Replay.limits.stepBytes)"]).error
            return "can't store step '\(name)': \(full)"
        }
    }
}
