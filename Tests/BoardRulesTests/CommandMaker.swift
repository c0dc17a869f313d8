import Primitives

@testable import BoardRules
@testable import BoardState

/// Makes random commands of all kinds, most of them valid. There are only a few jobs, boards and workers, so that commands affect
/// each other.
struct CommandMaker {
    var random: SeededRandom
    var nextID: UInt64 = 1
    /// The job that was asked to be trashed last.
    private var trashed: ClaimCredential?
    private var consume: Command?
    /// The bulk operations that the machine knows.
    private(set) var operations: [UInt64] = []
    /// Some of its unclaimed and claimed jobs, and some of its trash.
    private(set) var live = [Job]()
    private(set) var trash = [Job]()
    private(set) var schedules: [ScheduleStatus] = []
    private(set) var format = DataFormat.one
    /// The percentage of commands that are about conversations, from format 7 on.
    var conversations = 20
    /// The last request to a job, and by fence, how many values each claim has emitted.
    var asked: SignalRequest?
    var emitted: [UInt64: Int] = [:]

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
    }

    /// Learns what the machine has, so that commands can be about it.
    mutating func look(at machine: BoardMachine) throws {
        live = try ["x", "y"].flatMap { try machine.jobs(JobsQuery(board: $0)).jobs }
        trash = try ["x", "y"].flatMap { try machine.jobs(JobsQuery(board: $0, states: [.trashed], limit: 30)).jobs }
        // Lists leave out the steps.
        if machine.format >= .four {
            live = live.compactMap { machine.job($0.id, on: $0.board) }
            trash = trash.compactMap { machine.job($0.id, on: $0.board) }
        }
        schedules = machine.schedules(on: "x", from: "", limit: 10).schedules
        operations = machine.bulkOperations.map(\.id)
        format = machine.format
    }

    /// Whether to use something of format 2.
    mutating func usesFlow(_ percent: Int) -> Bool { random.chance(percent) && format >= .two }

    /// Whether to use something of format 3. Older formats draw no number, so that their commands stay the same.
    mutating func usesResults(_ percent: Int) -> Bool { format >= .three && random.chance(percent) }

    /// The same for format 4.
    mutating func usesWorkflows(_ percent: Int) -> Bool { format >= .four && random.chance(percent) }

    /// The same for format 7.
    mutating func usesCare(_ percent: Int) -> Bool { format >= .seven && random.chance(percent) }

    /// And for format 5.
    mutating func usesRaces(_ percent: Int) -> Bool { format >= .five && random.chance(percent) }

    mutating func stepSupport(_ percent: Int) -> StepSupport {
        usesWorkflows(percent) ? (usesRaces(80) ? .races : .steps) : .checkpoint
    }

    mutating func command() -> Command {
        format >= .four && random.chance(8) ? exchange() : singleCommand()
    }

    mutating func singleCommand() -> Command {
        if conversations > 0, usesCare(conversations) { return conversationCommand() }
        if usesCare(7) { return tenantCommand() }
        if format >= .four, random.chance(2) { return unstartedAbandon(credential()) }
        if format >= .six, random.chance(2) { return .workflow(.atMostOnce(credential(), leaseMilliseconds: lease())) }
        if usesWorkflows(22) { return workflowCommand() }
        if usesResults(10) { return resultCommand() }
        if random.chance(12) { return correctedCommand() }
        if usesFlow(5) { return scheduleCommand() }
        if usesFlow(45) { return flowCommand() }
        if random.chance(6) { return sessionCommand() }
        if random.chance(5) { return bulkCommand() }
        return switch random.below(100) {
        case 0..<22: post()
        case 22..<45: .claimNext(want())
        case 45..<55: claim()
        case 55..<62:
            .extend(credential(), leaseMilliseconds: lease(), progress: random.chance(20) ? Array("[\(nextID)]".utf8) : nil)
        case 86..<89: trashCommand()
        case 89..<92: restore()
        case 92..<94: purge()
        case 94..<97: set()
        case 97..<98:
            .release(
                board: board(), job: known().1, reason: random.chance(90) ? "taken away" : "", toTrash: random.chance(30))
        case 98..<100: boardCommand()
        case 62..<74:
            .abandon(
                credential(), delayMilliseconds: random.chance(50) ? UInt64(random.below(3000)) : nil,
                failure: random.chance(50) ? "failed" : nil)
        default: consumeCommand()
        }
    }

    mutating func post() -> Command {
        let board = self.board()
        return .post(board: board, jobs: (0..<(random.chance(80) ? 1 : random.below(4) + 1)).map { _ in job(on: board) })
    }

    /// Sometimes the last one again, which succeeds if it had a fence.
    mutating func consumeCommand() -> Command {
        if let consume, random.chance(15) { return consume }
        let credential = self.credential()
        let command = Command.consume(
            credential, result: random.chance(20) ? Array(random.chance(90) ? "1".utf8 : "{".utf8) : nil,
            followUps: random.chance(30) ? (0...random.below(2)).map { _ in job(on: credential.board) } : [])
        consume = command
        return command
    }

    mutating func want() -> ClaimNext {
        var want = ClaimNext(
            board: board(), who: who(), count: UInt32(random.below(4)), leaseMilliseconds: lease(),
            priorities: random.chance(30) ? [random.pick(JobPriority.allCases), random.pick(JobPriority.allCases)] : [],
            name: random.chance(30) ? random.pick(["a", "b", "c"]) : nil, session: owningSession())
        want.stepSupport = stepSupport(60)
        if usesRaces(15) { want.minRank = random.pick([1, 1, 2]) }
        if usesRaces(30) { want.prefersRanks = true }
        return withNames(want)
    }

    /// Half of the claims by name get a second one, and one that no job has.
    mutating func withNames(_ want: ClaimNext) -> ClaimNext {
        guard let name = want.name, format >= .five, random.chance(50) else { return want }
        var want = want
        want.name = nil
        want.names = [random.pick(["a", "b", "c"].filter { $0 != name }), "unused", name]
        return want
    }

    /// Opens, uses or ends one of a few sessions that own claims.
    private mutating func sessionCommand() -> Command {
        let key = sessionKey(UInt64(101 + random.below(3)))
        switch random.below(10) {
        case 0..<5: return .openOwningSession(key, who: who(), ttlMilliseconds: random.chance(95) ? 5000 : 10)
        case 5: return .closeOwningSession(key)
        case 6, 7:
            let entity = NewEntity(kind: "worker", name: random.pick(["a", "b"]), board: random.chance(50) ? board() : nil)
            return .register(entity, key)
        default: return .expireSession(live.compactMap(\.session).randomElement(using: &random) ?? UInt64(random.below(9)))
        }
    }

    private mutating func owningSession() -> SessionKey? {
        random.chance(25) ? sessionKey(UInt64(101 + random.below(3))) : nil
    }

    mutating func board() -> String { random.pick(["x", "x", "y"]) }
    private mutating func who() -> String { random.chance(98) ? random.pick(["w1", "w2"]) : "" }
    private mutating func lease() -> UInt32? { random.chance(60) ? UInt32(random.below(4000) + 90) : nil }

    private mutating func claim() -> Command {
        let (board, job) = known()
        return .claim(
            board: board, job: job, who: who(), leaseMilliseconds: lease(), session: owningSession(), stepSupport: stepSupport(60)
        )
    }

    private mutating func boardCommand() -> Command {
        let name = random.chance(50) ? random.pick(["a", "b"]) : nil
        switch random.below(10) {
        case 0..<4:
            return .pause(
                PauseRequest(
                    board: board(), flow: random.pick([.claims, .claims, .posts, .all, []]), name: name,
                    milliseconds: random.chance(85) ? UInt64(random.below(1500)) : nil))
        case 4..<8: return .resume(board: board(), name: name, random.pick([.all, .all, .posts, .claims]))
        default:
            var settings = BoardSettings()
            if random.chance(30) { settings.completeJobs = UInt32(random.below(12)) }
            if random.chance(30) { settings.completeMilliseconds = UInt64(random.below(20_000)) }
            if random.chance(30) { settings.trashedMilliseconds = UInt64(random.below(20_000)) }
            if random.chance(30) { settings.firstBackoffMilliseconds = UInt64(random.below(3000)) }
            if random.chance(30) { settings.longestBackoffMilliseconds = UInt64(random.below(3000)) }
            return .configure(board: board(), settings, resets: random.chance(40))
        }
    }

    /// A job that was posted lately, whatever has become of it.
    mutating func any() -> JobID { jobID(nextID - UInt64(random.below(min(Int(nextID), 40)))) }

    private mutating func trashCommand() -> Command {
        let credential = self.credential()
        trashed = credential
        return .trash(credential, reason: random.chance(50) ? "no use" : nil)
    }

    private mutating func purge() -> Command {
        guard let trashed, random.chance(50) else { return .purge(board: board(), job: any()) }
        return .purge(board: trashed.board, job: trashed.job)
    }

    private mutating func restore() -> Command {
        guard let trashed, random.chance(80) else { return .restore(board: board(), job: any()) }
        return .restore(board: trashed.board, job: trashed.job)
    }

    private mutating func set() -> Command {
        let (board, job) = known()
        var changes = JobChanges()
        if random.chance(50) { changes.priority = random.pick(JobPriority.allCases) }
        if random.chance(30) { changes.notBefore = JobTimestamp(milliseconds: Int64(random.below(2_000_000))) }
        if random.chance(30) { changes.tags = random.pick([[], ["a"], ["a", "b=1"], ["a", "a"]]) }
        if random.chance(20) { changes.maxFailures = random.below(3) }
        return .set(board: board, job: job, changes)
    }

    private mutating func known() -> (board: String, JobID) {
        if live.isEmpty || random.chance(15) { return (board(), jobID(UInt64(random.below(Int(nextID)) + 1))) }
        let job = random.pick(live)
        return (job.board, job.id)
    }

    /// Usually the current owner of a claimed job, so that most commands succeed.
    mutating func credential() -> ClaimCredential {
        let claimed = live.filter { $0.state == .claimed }
        guard !claimed.isEmpty, random.chance(85) else {
            let (board, job) = known()
            return ClaimCredential(board: board, job: job, who: who(), fence: nil)
        }
        let job = random.pick(claimed)
        return ClaimCredential(
            board: random.chance(98) ? job.board : board(), job: job.id, who: random.chance(95) ? job.owner ?? "" : who(),
            fence: random.chance(50) ? nil : random.chance(90) ? job.fence : 1)
    }

    mutating func job(on board: String) -> NewJob {
        if random.chance(90) { nextID += 1 }
        var job = NewJob(
            id: jobID(random.chance(90) ? nextID : UInt64(random.below(Int(nextID)) + 1)), name: random.pick(["a", "b"]),
            priority: random.pick(JobPriority.allCases))
        if random.chance(20) {
            job.key = random.pick(["k1", "k2"])
            if random.chance(20) { job.keyUntil = .claimed }
            if random.chance(20) { job.keyMilliseconds = UInt64(random.below(3000)) }
            let conflicts = KeyConflict.allCases.filter { $0 != .supersede || format >= .seven }
            if random.chance(60) { job.onConflict = random.pick(conflicts) }
        }
        if random.chance(3) {
            // Not the other keys, since most of these times are far away or have passed.
            job.key = "k3"
            job.keyMilliseconds = nil
            job.keyUntil = .time(JobTimestamp(milliseconds: Int64(random.below(2_000_000))))
        }
        if random.chance(10) { job.delayMilliseconds = UInt64(random.below(3000)) }
        if random.chance(10) { job.expiresAfterMilliseconds = UInt64(random.below(5000)) }
        if random.chance(10) { job.leaseMilliseconds = UInt32(random.below(3000) + 100) }
        if random.chance(20) { job.maxFailures = Int(random.below(3) + 1) }
        if random.chance(20) { job.maxLostClaims = Int(random.below(3)) }
        if random.chance(10) { job.tags = ["t\(random.below(3))"] }
        if job.id.low % 9 == 0 { job.traceparent = "trace-\(job.id.low)" }
        if random.chance(1) { job.name = "" }
        if usesFlow(80) { addFlow(to: &job, on: board) }
        if usesResults(10) { job.maxRunMilliseconds = UInt64(random.below(3000)) }
        if usesWorkflows(6) { job.onTrash = hook() }
        if usesCare(8) { job.inherits = false }
        return job
    }
}
