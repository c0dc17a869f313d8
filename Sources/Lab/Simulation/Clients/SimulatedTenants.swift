import BoardRules
import Consensus

/// What a simulated client does with shared limits, paused groups, inheritance and versions. It uses a board of its own, which
/// `TenantCheck` judges from the log.
struct SimulatedTenants {
    static let board = "tenants"
    static let hookName = "undo"
    private static let groups = ["t:1", "t:2", "t:2:x", "other"]

    private var random: SplitMix64
    private var held: [Job] = []
    private var trashed: JobID?

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    mutating func command(as who: String) -> Command {
        let dice = random.below(100)
        if dice < 40, !held.isEmpty { return end(held.removeFirst()) }
        switch dice {
        case ..<62:
            var want = ClaimNext(board: Self.board, who: who, count: pick([1, 2, 4]), leaseMilliseconds: 700)
            want.name = pick([nil, nil, "version"])
            want.stepSupport = .attempts
            return .claimNext(want)
        case ..<74: return .post(board: Self.board, jobs: (0...random.below(3)).map { _ in newJob() })
        case ..<88: return .post(board: Self.board, jobs: [version()])
        case ..<91: return trashed.map { .restore(board: Self.board, job: $0) } ?? .post(board: Self.board, jobs: [version()])
        default: return .flow(board: Self.board, limit())
        }
    }

    mutating func took(_ outcome: Outcome) {
        if case .claimed(let jobs) = outcome { held += jobs }
        if case .changed(let job) = outcome, job.state == .trashed { trashed = job.id }
    }

    private mutating func pick<Choice>(_ choices: [Choice]) -> Choice { choices[Int(random.below(UInt64(choices.count)))] }

    private mutating func newJob(inherits: Bool = true) -> NewJob {
        var job = NewJob(id: JobID.random(using: &random), name: "plain")
        if random.below(2) == 0 { job.priority = pick([.normal, .high]) }
        job.group = random.below(3) == 0 ? nil : pick(Self.groups)
        job.tags = pick([[], ["a"], ["b", "c"]])
        job.inherits = inherits
        return job
    }

    private mutating func version() -> NewJob {
        var job = NewJob(id: JobID.random(using: &random), name: "version", priority: .high)
        job.key = pick(["k1", "k1", "k2"])
        job.keyUntil = pick([.claimed, .claimed, .ended])
        job.onConflict = pick([.replace, .replace, .supersede])
        job.tags = ["v"]
        if random.below(3) == 0 { job.onTrash = NewJob(name: Self.hookName, priority: .veryHigh) }
        return job
    }

    private mutating func limit() -> FlowCommand {
        let pattern = pick(["*", "t:*", "t:*", "t:2*"])
        switch random.below(10) {
        case 0: return .deleteSharedLimit(pattern: pattern)
        case 1: return .pauseGroup(pick(Self.groups), reason: nil, until: nil, milliseconds: pick([nil, 400]))
        case 2: return .resumeGroup(pick(Self.groups))
        case 3: return .setGroup(pattern: "t:*", GroupPolicy(running: pick([nil, 1]), order: .fifo), resets: true)
        default:
            var policy = GroupPolicy(running: pick([nil, 1, 2]), together: true)
            policy.rates = pick([[], [.init(3, per: .milliseconds(500), burst: 3)], [.init(8, per: .seconds(1))]])
            return .setGroup(pattern: pattern, policy, resets: true)
        }
    }

    private mutating func end(_ job: Job) -> Command {
        let claim = ClaimCredential(board: Self.board, job: job.id, who: job.owner ?? "", fence: job.fence)
        switch random.below(8) {
        case 0, 1: return .abandon(claim, delayMilliseconds: random.below(100), failure: "it broke")
        case 2: return .trash(claim, reason: nil)
        // It is refused unless the job was superseded meanwhile. The step gives it an event.
        case 3 where job.key != nil, 4 where job.key != nil:
            return .workflow(.windUp(claim, steps: [NewStep("late", .value([]))], hasEnded: true))
        case 3 where job.steps.isEmpty, 4 where job.steps.isEmpty:
            let child = NewStep("child", .child(newJob(inherits: random.below(5) > 0)))
            return .workflow(.record(StepRequest(claim, steps: [child], wait: StepWait(["child"]))))
        default: return .consume(claim, result: nil, followUps: random.below(4) == 0 ? [newJob()] : [])
        }
    }
}
