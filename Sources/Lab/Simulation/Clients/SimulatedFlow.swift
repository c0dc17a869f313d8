import BoardRules
import Consensus

/// What a simulated client does with groups, schedules and dependencies. It uses a board of its own, which `FlowCheck` judges
/// from the log: the history knows none of these rules.
struct SimulatedFlow {
    static let board = "flow"
    private static let groups = ["a", "b", "c"]

    private var random: SplitMix64
    private var known: [JobID] = []
    private var held: [ClaimCredential] = []
    private var tenants: SimulatedTenants

    init(seed: UInt64) {
        random = SplitMix64(seed: seed)
        tenants = SimulatedTenants(seed: ~seed)
    }

    /// Nil if the client is to work on the usual board.
    mutating func command(as who: String) -> Command? {
        if random.below(3) == 0 { return tenants.command(as: who) }
        let dice = random.below(100)
        if dice < 25, let claim = held.popLast() {
            switch random.below(6) {
            case 0: return .abandon(claim, delayMilliseconds: random.below(300), failure: "it broke")
            case 1: return .trash(claim, reason: nil)
            default: return .consume(claim, result: nil, followUps: random.below(5) == 0 ? [newJob()] : [])
            }
        }
        switch dice {
        case ..<40:
            let name = random.below(3) == 0 ? pick(SimulatedClient.names) : nil
            var want = ClaimNext(board: Self.board, who: who, count: pick([1, 1, 3]), leaseMilliseconds: 800, name: name)
            if let name, random.below(2) == 0 {
                want.name = nil
                want.names = SimulatedClient.names.filter { $0 != name } + ["unused"]
            }
            return .claimNext(want)
        case ..<58: return .post(board: Self.board, jobs: (0...random.below(3)).map { _ in newJob() })
        case ..<62: return .flow(board: Self.board, .setGroup(pattern: pick(Self.groups + ["*"]), policy(), resets: true))
        case ..<64: return .flow(board: Self.board, scheduleCommand())
        case ..<70: return care(as: who)
        case ..<72: return limitBytes()
        default: return nil
        }
    }

    mutating func took(_ outcome: Outcome) {
        switch outcome {
        case .posted(let jobs, _) where jobs.first?.board == SimulatedTenants.board: break
        case .claimed(let jobs) where jobs.first?.board == SimulatedTenants.board: tenants.took(outcome)
        case .changed(let job) where job.board == SimulatedTenants.board: tenants.took(outcome)
        case .posted(let jobs, _): known = (known + jobs.map(\.id)).suffix(6)
        case .claimed(let jobs):
            held += jobs.map { ClaimCredential(board: Self.board, job: $0.id, who: $0.owner ?? "", fence: $0.fence) }
        default: break
        }
    }

    private mutating func pick<Choice>(_ choices: [Choice]) -> Choice { choices[Int(random.below(UInt64(choices.count)))] }

    private mutating func newJob() -> NewJob {
        var job = NewJob(
            id: JobID.random(using: &random), name: pick(SimulatedClient.names), priority: pick([.normal, .normal, .high]))
        if random.below(5) > 0 { job.group = pick(Self.groups) }
        if random.below(8) == 0 { job.delayMilliseconds = random.below(300) }
        if !known.isEmpty, random.below(3) == 0 {
            job.after = (0...random.below(2)).map { _ in pick(known) }
        } else if job.group != "a", random.below(10) == 0 {
            job.afterGroup = "a"
        }
        if job.extras?.values.isWaiting == true { job.afterFailed = pick(FailedDependency.allCases) }
        return job
    }

    private mutating func policy() -> GroupPolicy {
        GroupPolicy(
            running: pick([nil, 1, 1, 2]), rates: pick([[], [], [.init(10, per: .seconds(1))]]), weight: pick([nil, 3]),
            order: pick([nil, .ready, .fifo]), maxJobs: pick([nil, nil, 6]))
    }

    private mutating func scheduleCommand() -> FlowCommand {
        let name = pick(["s", "t"])
        switch random.below(10) {
        case 0: return .deleteSchedule(name)
        case 1, 2: return .pauseSchedule(name, isPaused: random.below(3) == 0)
        default:
            var job = NewJob(id: JobID(high: 0, low: 0), name: SimulatedClient.names[0])
            job.group = pick([nil, "c"])
            let timing: Schedule.Timing = name == "s" ? .every(.seconds(1)) : .cron("* * * * * *")
            return .setSchedule(Schedule(name, timing, job: job, overlap: name == "s" ? .allow : pick(Schedule.Overlap.allCases)))
        }
    }

    /// A job takes about 1,000 bytes. Half of the limits are out of reach, so that the other rules still get their jobs.
    private mutating func limitBytes() -> Command {
        var settings = BoardSettings()
        settings.maxBytes = random.below(2) == 0 ? 1 << 30 : 4000 << Int(random.below(4))
        return .configure(board: Self.board, settings, resets: false)
    }

    private mutating func care(as who: String) -> Command? {
        guard !known.isEmpty else { return nil }
        let job = pick(known)
        var settings = BoardSettings()
        settings.retryOrder = pick(BoardSettings.RetryOrder.allCases)
        return pick([
            .trash(ClaimCredential(board: Self.board, job: job, who: who), reason: nil), .restore(board: Self.board, job: job),
            .revive(board: Self.board, job: job), .purge(board: Self.board, job: job),
            .claim(board: Self.board, job: job, who: who, leaseMilliseconds: 800),
            .pause(PauseRequest(board: Self.board, flow: .claims, name: SimulatedClient.names[1], milliseconds: 300)),
            .configure(board: Self.board, settings, resets: false),
        ])
    }
}
