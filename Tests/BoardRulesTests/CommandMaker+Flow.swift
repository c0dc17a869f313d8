import BoardRules
import Primitives

/// Commands and options for groups and dependencies.
extension CommandMaker {
    /// The last one gets few jobs, so that it is often empty.
    static let groups = ["a", "a", "a", "ab", "ab", "ab", "b", "b", "c"]
    private static let patterns = ["*", "a*", "ab*", "a", "ab", "c"]

    mutating func flowCommand() -> Command {
        switch random.below(100) {
        case 0..<9: .flow(board: board(), .setGroup(pattern: random.pick(Self.patterns), policy(), resets: random.chance(70)))
        case 9..<12: .flow(board: board(), .deleteGroup(pattern: random.pick(Self.patterns)))
        case 12..<15: configure()
        case 15..<27: post()
        case 27..<30: batch()
        case 30..<50: claimInTurn()
        case 50..<72: consumeCommand()
        case 72..<87: endDependency()
        default: tendTrash()
        }
    }

    mutating func tenantCommand() -> Command {
        let pattern = random.pick(Self.patterns)
        switch random.below(20) {
        case 0..<3:
            var shared = GroupPolicy(running: random.pick([nil, nil, 2, 4, 8]), together: true)
            if random.chance(50) { shared.rates = (0...random.below(2)).map { _ in sharedRate() } }
            return .flow(board: board(), .setGroup(pattern: pattern, shared, resets: random.chance(70)))
        case 3..<7: return .flow(board: board(), .deleteSharedLimit(pattern: pattern))
        case 7:
            let length = random.chance(70) ? UInt64(random.below(2000)) : nil
            return .flow(board: board(), .pauseGroup(random.pick(Self.groups), reason: nil, until: nil, milliseconds: length))
        case 8, 9: return .flow(board: board(), .resumeGroup(random.pick(Self.groups)))
        default: return versionCommand()
        }
    }

    /// All have one period, since the machine forgets the claims that a longer one would count again.
    private mutating func sharedRate() -> GroupPolicy.Rate {
        GroupPolicy.Rate(random.pick([2, 5, 60]), per: .seconds(2), burst: random.pick([nil, 2, 5]))
    }

    /// Posts a newer version of a job, or lets the older one run or fail.
    private mutating func versionCommand() -> Command {
        if let job = live.first(where: { $0.key == "versions" }), random.chance(60) {
            let owner = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "w1")
            if job.state == .claimed, job.isSuperseded { return .abandon(owner, delayMilliseconds: nil, failure: "failed") }
            if job.state == .unclaimed { return .claim(board: job.board, job: job.id, who: "w1", leaseMilliseconds: 2000) }
        }
        if let job = trash.first(where: \.isSuperseded), random.chance(25) {
            return random.chance(30) ? .restore(board: job.board, job: job.id) : .purge(board: job.board, job: job.id)
        }
        var job = freshJob()
        job.name = "a"
        job.key = "versions"
        job.keyUntil = .claimed
        job.onConflict = random.pick([.replace, .replace, .supersede])
        return .post(board: "y", jobs: [job])
    }

    mutating func addFlow(to job: inout NewJob, on board: String) {
        // Groups compete only within a priority.
        if random.chance(70) { job.priority = .normal }
        if random.chance(75) { job.group = random.pick(Self.groups) }
        if random.chance(30) { job.after = (0...random.below(2)).map { _ in dependency(of: job, on: board) } }
        if random.chance(12), job.group != "c" { job.afterGroup = random.pick(["c", "c", "c", "b"]) }
        guard !job.after.isEmpty || job.afterGroup != nil else { return }
        job.afterFailed = random.pick([.trash, .trash, .run, .wait])
        // If both fail in one cascade, its order decides whether the job has seen the group empty, and so ends the batch.
        if format >= .three, !job.after.isEmpty, job.afterGroup != nil, job.afterFailed == .trash { job.afterFailed = .wait }
        if random.chance(15) { job.delayMilliseconds = UInt64(random.below(9000)) }
    }

    /// Usually one of the board's latest jobs, so that chains form.
    private mutating func dependency(of job: NewJob, on board: String) -> JobID {
        let others = (random.chance(10) ? trash : live).filter { $0.board == board }.sorted { $0.position > $1.position }
        if others.isEmpty || random.chance(15) { return random.chance(50) ? any() : jobID(job.id.low - 1) }
        return others[random.below(min(others.count, 6))].id
    }

    private mutating func policy() -> GroupPolicy {
        var policy = GroupPolicy()
        if random.chance(40) { policy.running = random.pick([0, 1, 1, 2, 2, 3, 5]) }
        if random.chance(40) { policy.rates = (0...random.below(3)).map { _ in rate() } }
        if random.chance(50) { policy.weight = random.pick([1, 2, 3, 7, 1000]) }
        if random.chance(35) { policy.order = random.pick([.fifo, .fifo, .ready]) }
        if random.chance(20) { policy.maxJobs = random.below(12) }
        return policy
    }

    private mutating func rate() -> GroupPolicy.Rate {
        let (count, milliseconds) = random.pick([(1, 700), (3, 1000), (3, 10_000), (7, 9000), (45, 1000)])
        return GroupPolicy.Rate(count, per: .milliseconds(milliseconds), burst: random.pick([nil, nil, 1, 2, 3]))
    }

    private mutating func configure() -> Command {
        let board = self.board()
        var settings = BoardSettings()
        settings.retryOrder = random.pick([.last, .last, .last, .posted])
        if random.chance(25) { settings.maxJobs = live.count { $0.board == board } + random.below(8) }
        if random.chance(50) { settings.firstBackoffMilliseconds = UInt64(random.below(400)) }
        return .configure(board: board, settings, resets: random.chance(80))
    }

    /// A backlog for one group, or a chain. Now and then it has more names than a closed group hides from claims by name.
    private mutating func batch() -> Command {
        let group = random.pick(Self.groups)
        let isWide = random.chance(12)
        let isChain = random.chance(40)
        var jobs = (0..<(isWide ? 20 : 4)).map { _ in freshJob() }
        for index in jobs.indices {
            jobs[index].group = group
            if isWide { jobs[index].name = "n\(index)" } else if isChain, index > 0 { jobs[index].after = [jobs[index - 1].id] }
        }
        return .post(board: board(), jobs: jobs)
    }

    private mutating func claimInTurn() -> Command {
        let name = random.chance(35) ? live.randomElement(using: &random)?.name : nil
        let want = ClaimNext(board: board(), who: "w1", count: UInt32(random.below(3) + 1), leaseMilliseconds: 2500, name: name)
        return .claimNext(withNames(want))
    }

    /// Takes a job that others wait for one step towards its end.
    private mutating func endDependency() -> Command {
        guard let job = awaited(among: live).randomElement(using: &random) else { return post() }
        let owner = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "w1")
        if random.chance(35) { return .trash(owner, reason: random.chance(50) ? "no use" : nil) }
        if job.state == .claimed { return .consume(owner, result: nil, followUps: []) }
        return .claim(board: job.board, job: job.id, who: "w1", leaseMilliseconds: nil)
    }

    private mutating func tendTrash() -> Command {
        let jobs = random.chance(70) ? awaited(among: trash) : trash
        guard let job = jobs.randomElement(using: &random) else { return .revive(board: board(), job: any()) }
        switch random.below(10) {
        case 0..<3: return .revive(board: job.board, job: job.id)
        case 3..<5: return .restore(board: job.board, job: job.id)
        default: return .purge(board: job.board, job: job.id)
        }
    }

    private func awaited(among jobs: [Job]) -> [Job] {
        let ids = Set((live + trash).flatMap(\.after))
        return jobs.filter { ids.contains($0.id) || $0.group == "c" }
    }
}
