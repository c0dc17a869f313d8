import BoardRules
import Primitives

/// Commands that take a few workflows through their lives.
extension CommandMaker {
    private static let stepNames = (0..<8).map { "s\($0)" }
    private static let signalNames = ["go", "go", "go", "stop"]

    mutating func workflowCommand() -> Command {
        func isWorkflow(_ job: Job) -> Bool { job.name == "flow" || job.calledBy != nil || !job.steps.isEmpty }
        if usesRaces(12), let command = windUp() { return command }
        if random.chance(14), let job = trash.filter(isWorkflow).randomElement(using: &random) { return revisit(job) }
        // The newest ones, so that each gets far.
        let jobs = Array(live.filter(isWorkflow).sorted { $0.position > $1.position }.prefix(6))
        guard jobs.count > 1, random.chance(94) else { return postWorkflow() }
        let running = jobs.filter { $0.state == .claimed }
        let restored = live.filter { $0.suspension == nil && $0.steps.contains { $0.state == .reopened && $0.kind == .child } }
        let job = random.pick(
            !restored.isEmpty && usesRaces(25) ? restored : !running.isEmpty && random.chance(50) ? running : jobs)
        if random.chance(job.suspension == nil ? 10 : 50) { return signal(job) }
        if random.chance(job.suspension == nil ? 4 : 25) { return .cancel(board: job.board, job: job.id) }
        if job.suspension != nil, let key = job.key, random.chance(50) {
            var other = freshJob()
            other.key = key
            other.onConflict = random.pick([.replace, .extendDelay])
            if usesCare(80) { other.name = job.name }
            return .post(board: job.board, jobs: [other])
        }
        guard job.state == .claimed else {
            return .claim(board: job.board, job: job.id, who: "w1", leaseMilliseconds: nil, stepSupport: stepSupport(90))
        }
        let owner = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "w1", fence: job.fence)
        if usesRaces(job.onTrash == nil ? 3 : 12) { return .cancel(board: job.board, job: job.id) }
        if usesRaces(12) { return .abandon(owner, delayMilliseconds: random.pick([0, nil]), failure: "again") }
        if usesRaces(5) {
            return .workflow(.continueWith(owner, details: Array("3".utf8), unread: job.steps.suffix(2).map(\.name)))
        }
        guard random.chance(job.calledBy == nil ? 8 : 55) else { return record(for: random.chance(95) ? owner : credential()) }
        return .consume(owner, result: Array(random.pick(["", "7", "[1,2,3,4,5,6,7]", "[1,2,3,4,5,6,7]"]).utf8), followUps: [])
    }

    /// It has no group, since the order of a cascade would then decide who sees that group empty.
    mutating func hook() -> NewJob {
        var job = newJob(0, Model.hookName)
        if random.chance(20) { job.delayMilliseconds = 700 }
        if random.chance(40) { job.expiresAfterMilliseconds = 2000 }
        return job
    }

    private mutating func postWorkflow() -> Command {
        var job = freshJob()
        job.name = "flow"
        if random.chance(40) { job.group = random.pick(Self.groups) }
        if random.chance(40) { job.key = "flow\(random.below(3))" }
        if random.chance(40) { job.onTrash = hook() }
        if random.chance(15) { job.expiresAfterMilliseconds = 6000 }
        if random.chance(15) { job.maxRunMilliseconds = 3000 }
        if usesRaces(50) {
            job.maxFailures = 2
            job.isMaxFailuresDefault = true
        }
        return .post(board: board(), jobs: [job])
    }

    private mutating func windUp() -> Command? {
        let jobs = (trash + live).filter { $0.workflow?.values.cancelledRun != nil }
        guard let job = jobs.max(by: { $0.lastModified < $1.lastModified }), let run = job.workflow?.values.cancelledRun else {
            return nil
        }
        let claim = ClaimCredential(board: job.board, job: job.id, who: run.owner, fence: run.fence + (random.chance(90) ? 0 : 1))
        let steps: [NewStep] = random.chance(70) ? [.value(random.pick(Self.stepNames))] : []
        return .workflow(.windUp(claim, steps: steps, hasEnded: random.chance(60)))
    }

    private mutating func signal(_ job: Job) -> Command {
        let id = random.chance(90) ? job.id : trash.first { $0.board == job.board }?.id ?? any()
        let target: SignalTarget = random.chance(job.key == nil ? 3 : 50) ? .key(job.key ?? "timed") : .job(id)
        let value = random.chance(80) ? Array("\(random.below(100))".utf8) : []
        let name = usesCare(10) ? JobStep.acceptedPrefix : random.pick(Self.signalNames)
        return .workflow(.signal(board: job.board, to: target, name: name, value: value))
    }

    mutating func revisit(_ job: Job) -> Command {
        let name = job.steps.randomElement(using: &random)?.name ?? "s0"
        switch random.below(10) {
        case 0, 1: return .restore(board: job.board, job: job.id)
        case 2, 3: return .purge(board: job.board, job: job.id)
        default:
            let reset: StepReset = random.pick([.keepSteps, .keepSteps, .afresh, .fromStep(name)])
            return .workflow(.restore(board: job.board, job: job.id, reset, revives: random.chance(30)))
        }
    }

    private mutating func record(for owner: ClaimCredential) -> Command {
        let job = live.first { $0.id == owner.job && $0.board == owner.board }
        if let job, job.isChat { return recordInChat(job) }
        let reopened = (job?.steps ?? []).filter { $0.state == .reopened }
        let board = reopened.first?.child?.board ?? (random.chance(75) ? owner.board : self.board())
        var steps = reopened.prefix(2).map { NewStep($0.name, .child(freshJob())) }
        for name in Self.stepNames.shuffled(using: &random).prefix(random.pick([0, 1, 1, 1, 2, 2])) {
            guard !steps.contains(where: { $0.name == name }) else { continue }
            steps.append(NewStep(name, action(of: job, on: board)))
        }
        // The children of reopened steps change places.
        for index in steps.indices where steps[index].child != nil && format >= .six {
            steps[index].digest = UInt64(reopened.isEmpty ? index + 1 : steps.count - index)
        }
        var names = steps.map(\.name)
        if names.isEmpty || random.chance(15) { names.append(random.pick(Self.stepNames)) }
        let wait = random.chance(65) ? StepWait(names, needsAll: random.chance(65)) : nil
        var want = StepRequest(owner, steps: steps, childBoard: board, wait: wait)
        want.isRace =
            steps.count > 1 && steps.allSatisfy { $0.child != nil || $0.signal != nil || $0.deadline != nil } && usesRaces(70)
        if usesRaces(20) { want.unhandled = (job?.steps ?? []).map(\.name).suffix(2) }
        return .workflow(.record(want))
    }

    private mutating func action(of job: Job?, on board: String) -> NewStep.Action {
        switch random.below(20) {
        case 0..<3: .value(Array(random.pick(["", "1", "[2]", "{}"]).utf8))
        case 3: random.chance(50) ? .error(Array("{}".utf8)) : .unstored
        case 4..<7: .sleep(deadline())
        case 7..<11: .signal(random.pick(Self.signalNames), timeout: random.chance(60) ? deadline() : nil)
        default: .child(child(of: job, on: board), isDetached: random.chance(20))
        }
    }

    private mutating func deadline() -> StepDeadline {
        guard random.chance(10) else { return .after(milliseconds: UInt64(random.below(3000))) }
        return .at(JobTimestamp(milliseconds: Int64(random.below(1_300_000))))
    }

    /// It waits for no other job, since the order of a cascade would then decide why it is trashed.
    private mutating func child(of caller: Job?, on board: String) -> NewJob {
        var child = random.chance(25) ? job(on: board) : freshJob()
        child.after = []
        child.afterGroup = nil
        child.afterFailed = .trash
        if random.chance(70), let group = caller?.group { child.group = group }
        if random.chance(15) { child.key = random.pick([caller?.key ?? "k1", "flow0", "timed"]) }
        // Its name differs from the caller's, which would be refused first.
        if format >= .seven, child.key != nil, child.key == caller?.key { child.onConflict = .same }
        if random.chance(10) { child.onTrash = hook() }
        return child
    }
}
