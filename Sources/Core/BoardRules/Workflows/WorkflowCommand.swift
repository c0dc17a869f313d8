/// The commands about steps and signals. Each needs format 4.
package enum WorkflowCommand: Sendable, Equatable {
    case record(StepRequest)
    case signal(board: String, to: SignalTarget, name: String, value: [UInt8])
    /// `revives`: as `Command.revive`.
    case restore(board: String, job: JobID, StepReset, revives: Bool)
    /// Starts a claimed job again with other details and without its steps. The signals that the `unread` steps have taken go
    /// back to its inbox. Needs format 5, and format 6 if it `recordsErrors`.
    case continueWith(ClaimCredential, details: [UInt8], unread: [String], recordsErrors: Bool = false)
    /// What a cancelled run may still do: record results, and say that it has ended. Needs format 5. `result`: its handler has
    /// returned this after all, which needs format 6.
    case windUp(ClaimCredential, steps: [NewStep], hasEnded: Bool, result: [UInt8]? = nil)
    /// As `Command.extend`, and makes the claim the job's last. Needs format 6.
    case atMostOnce(ClaimCredential, leaseMilliseconds: UInt32? = nil, progress: [UInt8]? = nil, checkpoint: [UInt8]? = nil)
    /// Like `emit`, it needs format 7.
    indirect case send(SignalRequest)
    indirect case emit(EmitRequest)

    var facts: CommandFacts {
        var facts = CommandFacts(answer: .changed)
        facts.fixedGrowth = StateCost.rareFields + StateCost.extras + StateCost.workflow
        switch self {
        case .send(let want): return want.facts
        case .emit(let want): return want.facts
        case .record(let want):
            facts.board = want.claim.board
            facts.job = want.claim.job
            facts.who = want.claim.who
            facts.newJobs = want.children
            let ofSteps: [String] = want.steps.flatMap { [$0.name, $0.signal ?? $0.attemptOf ?? $0.answer?.request ?? ""] }
            let names = ofSteps + (want.wait?.names ?? []) + [want.childBoard ?? ""]
            facts.name = (names + want.unhandled + want.handled + want.unread).max { $0.utf8.count < $1.utf8.count }
            if let reason = want.hold { facts.fixedGrowth += StateCost.parent + reason.utf8.count }
            facts.jsonBytes = want.steps.reduce(0) { $0 + $1.value.count }
            // The job's last failure repeats the error.
            if let failure = want.steps.last(where: \.isFailure) { facts.fixedGrowth += failure.value.count + StateCost.step }
            facts.fixedGrowth += names.reduce(StateCost.step * (1 + want.steps.count)) { $0 + 8 + $1.utf8.count }
            let link = StateCost.extras + StateCost.workflow + StateCost.parent + 2 * want.boardOfChildren.utf8.count
            facts.fixedGrowth += facts.newJobs.count * (link + StateCost.inheritance)
            if want.childBoard != nil { facts.fixedGrowth += StateCost.board }
            // It only moves signals, before a consume that would lose them and that no limit refuses.
            if !want.unread.isEmpty { facts.fixedGrowth = 0 }
        case .signal(let board, let target, let name, let value):
            facts.board = board
            facts.name = name
            facts.jsonBytes = value.count
            facts.fixedGrowth += StateCost.step + name.utf8.count
            switch target {
            case .job(let id): facts.job = id
            case .key(let key): if key.utf8.count > name.utf8.count { facts.name = key }
            }
        case .restore(let board, let job, let reset, _):
            facts.board = board
            facts.job = job
            facts.fixedGrowth = 0
            if case .fromStep(let name) = reset { facts.name = name }
        case .continueWith(let claim, let details, let unread, _):
            facts.board = claim.board
            facts.job = claim.job
            facts.who = claim.who
            facts.jsonBytes = details.count
            facts.setsDetails = true
            facts.name = unread.max { $0.utf8.count < $1.utf8.count }
        case .atMostOnce(let claim, let lease, let progress, let checkpoint):
            facts = Command.extend(claim, leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint ?? []).facts
        case .windUp(let claim, let steps, _, let result):
            facts = WorkflowCommand.record(StepRequest(claim, steps: steps)).facts
            facts.jsonBytes += result?.count ?? 0
            // The hook's job may get a copy.
            facts.fixedGrowth += facts.growth
        }
        return facts
    }
}

/// Adds steps to a claimed job, all or none, and may end the claim to wait for some. A step whose name exists is left out.
package struct StepRequest: Sendable, Equatable {
    package var claim: ClaimCredential
    package var steps: [NewStep]
    /// Nil for the job's own board.
    package var childBoard: String?
    package var wait: StepWait?
    /// The first of the steps to be settled withdraws the others. Needs format 5, like `unhandled`.
    package var isRace = false
    /// The steps whose errors end the run.
    package var unhandled: [String] = []
    /// The run records its steps' errors. Needs format 6, and the rest needs this.
    package var recordsErrors = false
    /// The steps whose errors the handler had got before it began another step.
    package var handled: [String] = []
    /// Ends the claim without a failure, and holds the job for this reason.
    package var hold: String?
    /// Before a consume: the waits whose signals the run has not used. Those go back to the inbox, and no step waits for a signal
    /// any more. Needs format 7.
    package var unread: [String] = []

    package init(_ claim: ClaimCredential, steps: [NewStep], childBoard: String? = nil, wait: StepWait? = nil) {
        self.claim = claim
        self.steps = steps
        self.childBoard = childBoard == claim.board ? nil : childBoard
        self.wait = wait
    }

    package var boardOfChildren: String { childBoard ?? claim.board }
    package var children: [NewJob] { steps.compactMap(\.child) }
    package var hasAttemptFields: Bool {
        hold != nil || !handled.isEmpty || steps.contains { $0.attemptOf != nil || $0.runMilliseconds > 0 }
    }

    package var hasConversation: Bool { !unread.isEmpty || steps.contains { $0.answer != nil } }

    /// The request with other JSON values and children.
    package func mapping(values: ([UInt8]) -> [UInt8] = { $0 }, children: (NewJob) -> NewJob) -> Command {
        var want = self
        for offset in steps.indices {
            switch steps[offset].action {
            case .value(let json): want.steps[offset].action = .value(values(json))
            case .error(let json): want.steps[offset].action = .error(values(json))
            case .child(let job, let isDetached): want.steps[offset].action = .child(children(job), isDetached: isDetached)
            case .attempt(let name, let json, let delay):
                want.steps[offset].action = .attempt(of: name, error: values(json), delayMilliseconds: delay)
            case .unstored, .sleep, .signal: break
            }
        }
        return .workflow(.record(want))
    }
}

/// A step to record.
public struct NewStep: Sendable, Equatable {
    /// What the step is.
    @nonexhaustive public enum Action: Sendable, Equatable {
        /// A result, as JSON text of at most 1 MiB.
        case value([UInt8])
        /// An error that later runs get too, as JSON text.
        case error([UInt8])
        /// The work was done, but its result can't be stored. This keeps later runs from repeating it.
        case unstored
        /// Settled at the deadline.
        case sleep(StepDeadline)
        /// Takes the oldest signal with this name, or waits for one.
        case signal(String, timeout: StepDeadline? = nil)
        /// Posts a job, and is settled when that ends. Trashing the caller cancels the child, unless it is detached.
        indirect case child(NewJob, isDetached: Bool = false)
        /// The sleep after a failed attempt of another step, by default for the board's backoff.
        indirect case attempt(of: String, error: [UInt8], delayMilliseconds: UInt64? = nil)
    }

    /// 1 to 255 bytes.
    public var name: String
    /// What the step is.
    public var action: Action
    /// Is stored with the step, for a later run to recognise it by; 0 for nothing.
    public var digest: UInt64 = 0
    /// How long its function ran; 0 for unknown.
    package var runMilliseconds: UInt32 = 0
    /// Needs format 7.
    package var answer: StepAnswer?

    /// Creates a step.
    public init(_ name: String, _ action: Action) {
        self.name = name
        self.action = action
    }

    package var child: NewJob? { if case .child(let job, _) = action { job } else { nil } }
    package var signal: String? { if case .signal(let name, _) = action { name } else { nil } }
    package var attemptOf: String? { if case .attempt(let name, _, _) = action { name } else { nil } }
    package var isFailure: Bool { if case .error = action { true } else { attemptOf != nil } }

    package var value: [UInt8] {
        switch action {
        case .value(let json), .error(let json), .attempt(_, let json, _): json
        case .unstored, .sleep, .signal, .child: []
        }
    }

    package var deadline: StepDeadline? {
        switch action {
        case .sleep(let end): end
        case .signal(_, let timeout): timeout
        case .attempt(_, _, let delay): .after(milliseconds: delay ?? 0)
        case .value, .error, .unstored, .child: nil
        }
    }
}

/// When a sleep ends, or a wait times out.
@nonexhaustive public enum StepDeadline: Sendable, Equatable {
    /// This long after the step is recorded.
    case after(milliseconds: UInt64)
    /// At this time.
    case at(JobTimestamp)

    /// This long after the step is recorded, rounded up to milliseconds.
    public static func after(_ duration: Duration) -> StepDeadline { .after(milliseconds: duration.clampedMilliseconds) }
}

/// The steps that a suspended job waits for.
public struct StepWait: Sendable, Equatable {
    /// 1 to 1,000 steps that the job has, or gets in the same request.
    public var names: [String]
    /// Whether all of them must be settled. Otherwise any one wakes the job.
    public var needsAll: Bool

    /// Creates a wait.
    public init(_ names: [String], needsAll: Bool = true) {
        self.names = names
        self.needsAll = needsAll
    }
}

/// The job that a signal is for.
@nonexhaustive public enum SignalTarget: Sendable, Equatable {
    /// The job with this id.
    case job(JobID)
    /// The job that holds this key.
    case key(String)
}

/// What a restore does with the job's steps.
@nonexhaustive public enum StepReset: Sendable, Equatable {
    /// Keeps them, even if the job's `onTrash` has fired.
    case keepSteps
    /// Drops this step and all later ones.
    case fromStep(String)
    /// Drops all steps, the checkpoint and the last progress.
    case afresh
}
