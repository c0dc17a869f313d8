import BoardRules
import Consensus

/// What a simulated client does with workflows: it posts, runs, signals, cancels and restores them. It uses a board of its own,
/// which `WorkflowCheck` judges from the log.
struct SimulatedWorkflows {
    static let board = "workflows"
    /// Begins the names of workers that know no steps.
    static let oldPrefix = "old-"

    private var random: SplitMix64
    private let isOld: Bool
    private var known: [JobID] = []
    private var trashed: [JobID] = []
    /// The last job that the client saw suspended for a signal or a sleep.
    private var waiting: JobID?
    private var runs: [WorkflowRun] = []
    /// A run whose job the client has cancelled.
    private var cancelled: ClaimCredential?
    /// A claim that the client has made its job's last.
    private var last: ClaimCredential?
    private var hasConfigured = false

    init(seed: UInt64, isOld: Bool) {
        random = SplitMix64(seed: seed)
        self.isOld = isOld
    }

    /// Nil if the client is to work on another board.
    mutating func command(as who: String) -> Command? {
        guard random.below(2) == 0 else { return nil }
        guard hasConfigured else { return configure() }
        if let claim = cancelled.take() { return windUp(claim) }
        // Otherwise its lease expires.
        if let claim = last.take(), random.below(2) == 0 {
            return .abandon(claim, delayMilliseconds: nil, failure: random.below(2) == 0 ? "no" : nil)
        }
        if let job = waiting.take(), random.below(3) > 0 { return signal(job) }
        if random.below(4) > 0, let command = giveUp() ?? work() { return command }
        let dice = random.below(100)
        guard dice >= 10, !known.isEmpty else { return post() }
        let job = known[Int(random.below(UInt64(known.count)))]
        switch dice {
        case ..<40: return signal(job)
        case ..<45: return .cancel(board: Self.board, job: job)
        case ..<47: return .purge(board: Self.board, job: trashed.first ?? job)
        case ..<55: return restore(trashed.popLast() ?? job)
        case ..<62:
            return .claim(board: Self.board, job: job, who: name(who), leaseMilliseconds: 1500, stepSupport: stepSupport())
        default: return claimNext(as: who)
        }
    }

    /// The same after all faults have ended: it only works.
    mutating func commandToDrain(as who: String) -> Command? { work() ?? (random.below(2) == 0 ? claimNext(as: who) : nil) }

    mutating func took(_ outcome: Outcome) {
        switch outcome {
        case .posted(let jobs, _): known = (known + jobs.map(\.id)).suffix(5)
        case .claimed(let jobs):
            runs += jobs.map { WorkflowRun($0) }
            known = (known + jobs.map(\.id)).suffix(5)
        case .changed(let job) where job.state == .trashed: trashed = (trashed + [job.id]).suffix(3)
        case .changed(let job) where (job.suspension?.step.kind ?? .child) != .child: waiting = job.id
        default: break
        }
    }

    private func name(_ who: String) -> String { isOld ? Self.oldPrefix + who : who }

    private mutating func stepSupport() -> StepSupport {
        isOld ? .checkpoint : [.steps, .races, .races, .attempts, .attempts][Int(random.below(5))]
    }

    private mutating func claimNext(as who: String) -> Command {
        var want = ClaimNext(board: Self.board, who: name(who), count: isOld ? 1 : 2, leaseMilliseconds: 1500)
        want.stepSupport = stepSupport()
        return .claimNext(want)
    }

    /// Complete children leave the memory unless a step refers to them.
    private mutating func configure() -> Command {
        hasConfigured = true
        var settings = BoardSettings()
        settings.keepComplete = 1
        settings.firstBackoff = .milliseconds(50)
        return .configure(board: Self.board, settings, resets: false)
    }

    private mutating func post() -> Command {
        var job = WorkflowRun.newJob(WorkflowRun.parent, &random)
        if random.below(4) == 0 { job.key = "order" }
        return .post(board: Self.board, jobs: [job])
    }

    /// Its value is unique.
    private mutating func signal(_ job: JobID) -> Command {
        let target: SignalTarget = random.below(5) == 0 ? .key("order") : .job(job)
        let name = WorkflowRun.signalName(&random)
        return .workflow(.signal(board: Self.board, to: target, name: name, value: Array("\(random.next())".utf8)))
    }

    private mutating func restore(_ job: JobID) -> Command {
        guard random.below(4) > 0 else { return .restore(board: Self.board, job: job) }
        let resets: [StepReset] = [.keepSteps, .keepSteps, .fromStep("1.0"), .afresh]
        return .workflow(.restore(board: Self.board, job: job, resets[Int(random.below(4))], revives: false))
    }

    /// Sometimes ends a run early. An old worker mostly does, so that it leaves jobs to the others.
    private mutating func giveUp() -> Command? {
        guard random.below(8) < (isOld ? 7 : 1), let run = runs.popLast() else { return nil }
        let claim = run.claim
        if !isOld, random.below(4) == 0 {
            last = claim
            return .workflow(.atMostOnce(claim, leaseMilliseconds: 500))
        }
        let dice = random.below(isOld ? 20 : 6)
        if !isOld, dice >= 4 {
            cancelled = claim
            // A child is cancelled with its caller.
            return .cancel(board: Self.board, job: run.caller.flatMap { dice == 4 ? $0 : nil } ?? claim.job)
        }
        return dice == 0 ? .trash(claim, reason: nil) : .abandon(claim, delayMilliseconds: nil, failure: dice == 1 ? "no" : nil)
    }

    private mutating func windUp(_ claim: ClaimCredential) -> Command {
        let hasEnded = random.below(3) > 0
        if !hasEnded, random.below(2) == 0 { cancelled = claim }
        let steps = hasEnded && random.below(3) == 0 ? [] : [NewStep("late \(random.below(3))", .value([]))]
        let result: [UInt8]? = hasEnded && random.below(2) == 0 ? Array("1".utf8) : nil
        return .workflow(.windUp(claim, steps: steps, hasEnded: hasEnded, result: result))
    }

    private mutating func work() -> Command? {
        guard var run = runs.popLast() else { return nil }
        if isOld { return .consume(run.claim, result: nil, followUps: []) }
        let command = run.next(&random)
        if !run.isOver { runs.append(run) }
        return command
    }
}
