import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct RandomCommandTests {
    static var limits: BoardLimits {
        var limits = BoardLimits()
        (limits.completedJobs, limits.timersPerBlock, limits.sessionWindow, limits.sessions) = (20, 6, 8, 5)
        (limits.namesAtOnce, limits.sessionClaims, limits.forgottenAtOnce) = (4, 5, 2)
        (limits.idempotencyKeys, limits.idempotencyMilliseconds) = (30, 2000...20_000)
        // Steps of bulk operations end early, too.
        (limits.bulkOperations, limits.endedBulkOperations, limits.bulkChanges) = (3, 2, 2)
        return limits
    }

    static func contents(_ machine: BoardMachine) throws -> [Job] {
        try ["x", "y"].flatMap { try machine.jobs(JobsQuery(board: $0, states: .all, limit: 10_000)).jobs }
    }

    /// Commands in several sessions, with retries, late acknowledgements and sessions that expire.
    @Test(arguments: [1, 2, 3] as [UInt64])
    func `two machines agree after any commands, and precheck tells what apply does`(seed: UInt64) throws {
        var maker = CommandMaker(seed: seed)
        var machines = [BoardMachine(limits: Self.limits), BoardMachine(limits: Self.limits)]
        var time: Int64 = 0
        var sent: [SessionCommand] = []
        var sequences: [UInt64: UInt64] = [:]
        var kinds: Set<JobEvent.Kind> = []
        var lastPosition: UInt64 = 0
        var prechecked = 0
        var live: [Job] = []
        for step in 0..<7000 {
            var events: [[JobEvent]] = [[], []]
            if maker.random.chance(30) {
                time += Int64(maker.random.below(600)) - 50
                for index in 0..<2 { machines[index].beginBlock(at: JobTimestamp(milliseconds: time), events: &events[index]) }
            }
            if step % 4 == 0 { live = try ["x", "y"].flatMap { try machines[0].jobs(JobsQuery(board: $0)).jobs } }
            maker.look(at: machines[0])
            let call = Self.call(&maker, live, sent, &sequences)
            sent.append(call)
            let expected = machines[0].foreseen(call)
            let mayFindNothing = Self.mayFindNothing(call, machines[0])
            let before = expected == nil || step % 25 > 0 ? nil : try Self.contents(machines[0])
            let eventsBefore = events[0].count
            let outcome = machines[0].apply(call, events: &events[0])
            #expect(machines[1].apply(call, events: &events[1]) == outcome && events[0] == events[1])
            if case .sessionOpened(let id) = outcome, sequences[id] == nil { sequences[id] = 0 }
            if let expected {
                prechecked += 1
                #expect(expected == outcome && events[0].count == eventsBefore, "\(call)")
                if let before { #expect(try Self.contents(machines[0]) == before) }
            } else if case .refused = outcome {
                Issue.record("precheck let \(call) through to \(outcome)")
            } else if case .claimed([]) = outcome, !mayFindNothing {
                Issue.record("precheck let \(call) through for nothing")
            }
            for event in events[0] {
                lastPosition += 1
                #expect(event.position == lastPosition)
                kinds.insert(event.kind)
            }
            #expect(machines[0].lastPosition == lastPosition && machines[0].nextDeadline == machines[1].nextDeadline)
            if step % 100 == 0 {
                for machine in machines { machine.checkInvariants() }
                #expect(machines[0].fingerprint() == machines[1].fingerprint())
                machines[1].forgetWhatIsOnlyForSpeed()
            }
            // The two machines build their indexes at different speeds.
            _ = machines[0].buildNameIndexes(records: maker.random.below(3))
            if step % 50 == 0 { _ = machines[1].buildNameIndexes(records: 1) }
        }
        #expect(prechecked > 1000)
        let expected: Set<JobEvent.Kind> = [
            .posted, .claimed, .extended, .abandoned, .failed, .leaseExpired, .consumed, .trashed, .restored, .purged, .changed,
            .paused, .resumed, .replaced, .bulkStarted, .bulkDone,
        ]
        #expect(kinds.isSuperset(of: expected))
    }

    /// A claim may have to be applied although it finds nothing: if the index that it goes by is missing or incomplete.
    private static func mayFindNothing(_ call: SessionCommand, _ machine: BoardMachine) -> Bool {
        if case .claimNext(let want) = call.command { want.name != nil || machine.isBuildingIndex(for: want) } else { false }
    }

    /// A new command in a random session, a retry of an old one, or a command that opens or closes a session.
    static func call(
        _ maker: inout CommandMaker, _ live: [Job], _ sent: [SessionCommand], _ sequences: inout [UInt64: UInt64]
    ) -> SessionCommand {
        if sequences.isEmpty || maker.random.chance(1) {
            let ttl = maker.random.chance(90) ? UInt32(maker.random.below(60_000) + 1000) : 10
            // Usually a new key, sometimes one that may exist.
            let key = sessionKey(UInt64(maker.random.below(maker.random.chance(90) ? 1 << 40 : 3)))
            return SessionCommand(
                session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(key, ttlMilliseconds: ttl))
        }
        if maker.random.chance(10), let old = sent.suffix(20).randomElement(using: &maker.random) { return old }
        let newest = sequences.keys.max() ?? 0
        let session = newest - min(newest, UInt64(maker.random.below(6)))
        let sequence = (sequences[session] ?? 0) + (maker.random.chance(5) ? 2 : 1)
        sequences[session] = sequence
        let behind = UInt64(maker.random.below(10))
        let closes = maker.random.below(1000) < 3
        var call = SessionCommand(
            session: session, sequence: sequence,
            acknowledgedBelow: maker.random.chance(1) ? sequence + 1 : sequence - min(sequence, behind),
            command: closes ? .closeSession : maker.command(live: live))
        guard !closes, sequence % 4 == 0 else { return call }
        if sequence % 8 == 0, let other = sent.last(where: { $0.key != nil }) {
            // The same request as in another session.
            (call.key, call.command) = (other.key, other.command)
        } else {
            // Of so few keys, some are used for several requests.
            call.key = IdempotencyKey(
                name: .init(text: ContentDigest(high: 0, low: UInt64(sent.count % 100))),
                content: ContentDigest(of: Array("\(call.command)".utf8)))
        }
        return call
    }

    @Test func `different states have different fingerprints`() {
        var fixture = BoardFixture()
        var seen: Set<UInt64> = [fixture.machine.fingerprint()]
        func expectNew(_ location: SourceLocation = #_sourceLocation) {
            #expect(seen.insert(fixture.machine.fingerprint()).inserted, sourceLocation: location)
        }
        fixture.wait(1)
        expectNew()
        fixture.post(newJob(1) { $0.maxFailures = 3 }, newJob(2))
        expectNew()
        fixture.post(newJob(3) { $0.maxLostClaims = 3 })
        _ = fixture.claim(jobID(3), lease: 1000)
        fixture.wait(1000)
        expectNew()
        _ = fixture.claim(jobID(1))
        expectNew()
        _ = fixture.abandon(jobID(1), delay: 0, failure: "a")
        expectNew()
        _ = fixture.claim(jobID(1))
        _ = fixture.consume(jobID(1), result: "1")
        expectNew()
        _ = fixture.openSession()
        expectNew()
    }

    @Test func `a fingerprint is the same in every process`() {
        var fixture = BoardFixture()
        fixture.post(newJob(1, "n") { ($0.details, $0.key) = (Array("[true]".utf8), "k") })
        #expect(fixture.machine.fingerprint() == 18_059_284_643_049_508_543)
    }
}

/// Makes random commands of all kinds, most of them valid. There are only a few jobs, boards and workers, so that commands affect
/// each other.
struct CommandMaker {
    var random: SeededRandom
    var nextID: UInt64 = 1
    /// The job that was asked to be trashed last.
    private var trashed: ClaimCredential?
    private var consume: Command?
    /// The bulk operations that the machine knows.
    var operations: [UInt64] = []

    init(seed: UInt64) {
        random = SeededRandom(seed: seed)
    }

    mutating func command(live: [Job]) -> Command {
        if random.chance(6) { return sessionCommand(live) }
        if random.chance(5) { return bulkCommand() }
        return switch random.below(100) {
        case 0..<22: .post(board: board(), jobs: (0..<(random.chance(80) ? 1 : random.below(4) + 1)).map { _ in job() })
        case 22..<45: .claimNext(want())
        case 45..<55: claim(live)
        case 55..<62:
            .extend(credential(live), leaseMilliseconds: lease(), progress: random.chance(20) ? Array("[\(nextID)]".utf8) : nil)
        case 86..<89: trash(live)
        case 89..<92: restore()
        case 92..<94: purge()
        case 94..<97: set(live)
        case 97..<98:
            .release(
                board: board(), job: known(live).1, reason: random.chance(90) ? "taken away" : "", toTrash: random.chance(30))
        case 98..<100: boardCommand()
        case 62..<74:
            .abandon(
                credential(live), delayMilliseconds: random.chance(50) ? UInt64(random.below(3000)) : nil,
                failure: random.chance(50) ? "failed" : nil)
        default: consume(live)
        }
    }

    /// Sometimes the last one again, which succeeds if it had a fence.
    private mutating func consume(_ live: [Job]) -> Command {
        if let consume, random.chance(15) { return consume }
        let command = Command.consume(
            credential(live), result: random.chance(20) ? Array(random.chance(90) ? "1".utf8 : "{".utf8) : nil,
            followUps: random.chance(30) ? (0...random.below(2)).map { _ in job() } : [])
        consume = command
        return command
    }

    mutating func want() -> ClaimNext {
        ClaimNext(
            board: board(), who: who(), count: UInt32(random.below(4)), leaseMilliseconds: lease(),
            priorities: random.chance(30) ? [random.pick(JobPriority.allCases), random.pick(JobPriority.allCases)] : [],
            name: random.chance(30) ? random.pick(["a", "b", "c"]) : nil, session: owningSession())
    }

    /// Opens, uses or ends one of a few sessions that own claims.
    private mutating func sessionCommand(_ live: [Job]) -> Command {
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

    private mutating func board() -> String { random.pick(["x", "x", "y"]) }
    private mutating func who() -> String { random.chance(98) ? random.pick(["w1", "w2"]) : "" }
    private mutating func lease() -> UInt32? { random.chance(60) ? UInt32(random.below(4000) + 90) : nil }

    private mutating func claim(_ live: [Job]) -> Command {
        let (board, job) = known(live)
        return .claim(board: board, job: job, who: who(), leaseMilliseconds: lease(), session: owningSession())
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
    private mutating func any() -> JobID { jobID(nextID - UInt64(random.below(min(Int(nextID), 40)))) }

    private mutating func trash(_ live: [Job]) -> Command {
        let credential = credential(live)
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

    private mutating func set(_ live: [Job]) -> Command {
        let (board, job) = known(live)
        var changes = JobChanges()
        if random.chance(50) { changes.priority = random.pick(JobPriority.allCases) }
        if random.chance(30) { changes.notBefore = JobTimestamp(milliseconds: Int64(random.below(2_000_000))) }
        if random.chance(30) { changes.tags = random.pick([[], ["a"], ["a", "b=1"], ["a", "a"]]) }
        if random.chance(20) { changes.maxFailures = random.below(3) }
        return .set(board: board, job: job, changes)
    }

    private mutating func known(_ live: [Job]) -> (board: String, JobID) {
        if live.isEmpty || random.chance(15) { return (board(), jobID(UInt64(random.below(Int(nextID)) + 1))) }
        let job = random.pick(live)
        return (job.board, job.id)
    }

    /// Usually the current owner of a claimed job, so that most commands succeed.
    private mutating func credential(_ live: [Job]) -> ClaimCredential {
        let claimed = live.filter { $0.state == .claimed }
        guard !claimed.isEmpty, random.chance(85) else {
            let (board, job) = known(live)
            return ClaimCredential(board: board, job: job, who: who(), fence: nil)
        }
        let job = random.pick(claimed)
        return ClaimCredential(
            board: random.chance(98) ? job.board : board(), job: job.id, who: random.chance(95) ? job.owner ?? "" : who(),
            fence: random.chance(50) ? nil : random.chance(90) ? job.fence : 1)
    }

    private mutating func job() -> NewJob {
        if random.chance(90) { nextID += 1 }
        var job = NewJob(
            id: jobID(random.chance(90) ? nextID : UInt64(random.below(Int(nextID)) + 1)), name: random.pick(["a", "b"]),
            priority: random.pick(JobPriority.allCases))
        if random.chance(20) {
            job.key = random.pick(["k1", "k2"])
            if random.chance(20) { job.keyUntil = .claimed }
            if random.chance(20) { job.keyMilliseconds = UInt64(random.below(3000)) }
            if random.chance(60) { job.onConflict = random.pick(KeyConflict.allCases) }
        }
        if random.chance(3) {
            // Not the other keys, since most of these times are far away or have passed.
            (job.key, job.keyMilliseconds) = ("k3", nil)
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
        return job
    }
}

extension BoardMachine {
    /// Resets all name indexes, so that they are built again from the start.
    mutating func forgetWhatIsOnlyForSpeed() {
        boards.unbuiltNames = []
        for index in boards.indices where boards[index].hasIndexes {
            if boards[index].hasNames { boards[index].names = NameIndex(began: lastPosition) }
            if let names = boards[index].policy?.unclaimableNames, !names.isEmpty {
                boards[index].unpaused = NameIndex(began: lastPosition, without: names)
            }
            boards.unbuiltNames.append(Int32(index))
        }
    }
}
