import Consensus
import DiskSimulation
import EventLog
package import BoardRules
import NodeEngine
import Primitives

/// Creates the snapshots that fuzzing starts from.
package enum SnapshotMaker {
    static let rememberedEvents = 300

    /// A state with jobs of all kinds, a session with retained answers, and events.
    package static let state = applying(blocks, in: .one)
    /// A state with members, groups, a schedule and dependencies. It has few events, to leave the fuzzer little else to change.
    package static let flowState = applying(flowBlocks, in: .two, events: 1)
    /// A state with a batch, parents, a time limit, a checkpoint, a cancelled job and a tombstone.
    package static let resultState = applying(resultBlocks, in: .three, events: 1)

    /// A state that keeps the outcomes of an exchange, in its session and under its idempotency key.
    package static let exchangeState = applying(exchangeBlocks, in: .four, events: 1)

    /// A state with steps of each kind, a signal, a suspension, children, a hook that has fired and a job that is set aside.
    package static let workflowState = applying(workflowBlocks, in: .four, events: 1)

    /// A state with a race, a cancelled run, a late step, a lost signal, listed purges and an automatic key.
    package static let raceState = applying(raceBlocks, in: .five, events: 1)

    /// A state with output of each kind, a mark, requests, an unread signal, a failed step and a successor.
    package static let conversationState = applying(conversationBlocks, in: .seven, events: 1)

    /// A state with a shared limit, a paused group, an inherited group and a job that waits for an older version.
    package static let tenantState = applying(tenantBlocks, in: .seven, events: 1)

    private static func applying(_ blocks: [[SessionCommand]], in format: DataFormat, events: Int = rememberedEvents) -> [UInt8] {
        var state = AppliedState(rememberedEvents: events)
        var configuration = Configuration(voters: [NodeID(1), NodeID(2), NodeID(3)])
        configuration.format = format
        if format > .one { state.configure(configuration) }
        for (offset, block) in blocks.enumerated() {
            let entry = Entry(
                kind: .commands, term: 1, index: state.index + 1, time: 1000 + UInt64(offset), firstCommand: 0,
                commandCount: UInt32(block.count), parent: .zero, digest: .zero, block: [])
            _ = state.apply(entry, count: block.count, call: { block[$0] }) { _, _ in }
        }
        return bytes(state)
    }

    /// A snapshot file of that state up to entry 4, split into small chunks, some of them compressed.
    package static let file: [UInt8] = {
        let disk = SimulatedDisk()
        let last = EntrySummary(
            kind: .commands, term: 1, index: 4, time: 1003, nextCommand: 9, digest: Digest(high: 1, low: 2), byteCount: 200)
        do {
            let writer = try SnapshotWriter(
                on: disk, cluster: BlockCodec.clusterTag(Digests.cluster), last: last, chunkBytes: 256)
            try writer.add(state)
            _ = try writer.finish()
        } catch {
            preconditionFailure("\(error)")
        }
        return disk.contents(SnapshotSealer.name(4)) ?? []
    }()

    static func bytes(_ state: AppliedState) -> [UInt8] {
        var all: [UInt8] = []
        SnapshotEncoder.encode(state) { all += $0 }
        return all
    }

    /// Commands that every state must handle.
    static let calls = [
        SessionCommand(
            session: 0, sequence: 0, acknowledgedBelow: 0,
            command: .openSession(SessionKey(high: 1, low: 1), ttlMilliseconds: 60_000)),
        call(100, .post(board: "b", jobs: [NewJob(id: id(50), name: "n")])),
        call(101, .claimNext(ClaimNext(board: "b", who: "w", count: 3))),
        call(
            102,
            .consume(
                ClaimCredential(board: "b", job: id(50), who: "w"), result: nil, followUps: [NewJob(id: id(51), name: "n")])),
        call(1, .exchange(Array(repeating: .claimNext(ClaimNext(board: "b", who: "w", count: 2)), count: 6))),
    ]

    package static func id(_ number: UInt64) -> JobID {
        JobID(high: 0x0011_2233_4455_4677, low: 0x8899_aabb_ccdd_0000 + number)
    }

    private static func call(_ sequence: UInt64, _ command: Command) -> SessionCommand {
        SessionCommand(session: 1, sequence: sequence, acknowledgedBelow: 1, command: command)
    }

    private static let flowBlocks: [[SessionCommand]] = {
        var jobs = (1...6).map { NewJob(id: id($0), name: "n") }
        for (offset, group) in ["a", "a", "a", "b"].enumerated() { jobs[offset].group = group }
        jobs[4].after = [id(1), id(2)]
        jobs[4].afterFailed = .wait
        jobs[5].afterGroup = "a"
        let policy = GroupPolicy(running: 2, rates: [.init(5, per: .seconds(1), burst: 2)], weight: 3, order: .fifo, maxJobs: 9)
        let schedule = Schedule("s", .cron("0 2 * * *"), job: NewJob(id: id(7), name: "n"), overlap: .queueOne)
        return inTurn([
            .flow(board: "b", .setGroup(pattern: "a*", policy, resets: false)), .flow(board: "b", .setSchedule(schedule)),
            .post(board: "b", jobs: jobs), .claimNext(ClaimNext(board: "b", who: "w", count: 3)),
            .trash(ClaimCredential(board: "b", job: id(1), who: "w"), reason: nil), .flow(board: "b", .runSchedule("s")),
        ])
    }()

    private static let resultBlocks: [[SessionCommand]] = {
        var jobs = (1...7).map { NewJob(id: id($0), name: "n") }
        for offset in 0..<3 { jobs[offset].group = "a" }
        jobs[2].maxRunMilliseconds = 9000
        jobs[3].afterGroup = "a"
        jobs[4].after = [id(1), id(3)]
        jobs[6].after = [id(6)]
        var settings = BoardSettings()
        settings.keepComplete = 1
        func owner(_ number: UInt64) -> ClaimCredential { ClaimCredential(board: "b", job: id(number), who: "w") }
        return inTurn([
            .configure(board: "b", settings, resets: false), .post(board: "b", jobs: jobs), .cancel(board: "b", job: id(6)),
            .claimNext(ClaimNext(board: "b", who: "w", count: 3)),
            .consume(owner(1), result: Array("1".utf8), followUps: [NewJob(id: id(8), name: "n")]),
            .consume(owner(2), result: nil, followUps: []), .purge(board: "b", job: id(2)),
            .extend(owner(3), leaseMilliseconds: nil, checkpoint: Array("2".utf8)),
        ])
    }()

    private static let exchangeBlocks: [[SessionCommand]] = {
        let next = Command.claimNext(ClaimNext(board: "b", who: "w", count: 2))
        var exchange = call(
            1,
            .exchange([
                next, .post(board: "b", jobs: (1...2).map { NewJob(id: id($0), name: "n") }), next,
                .consume(
                    ClaimCredential(board: "b", job: id(1), who: "w"), result: nil, followUps: [NewJob(id: id(3), name: "n")]),
                .abandonUnstarted(ClaimCredential(board: "b", job: id(2), who: "w"), delayMilliseconds: nil),
                .refuse(JobboardError(.forbidden, "no")),
            ]))
        exchange.key = IdempotencyKey(name: .init(text: ContentDigest(high: 1, low: 2)), content: ContentDigest(high: 3, low: 4))
        return [[calls[0]], [exchange]]
    }()

    private static let workflowBlocks: [[SessionCommand]] = {
        var jobs = (1...5).map { NewJob(id: id($0), name: "n") }
        for offset in [0, 4] { jobs[offset].onTrash = NewJob(id: id(0), name: "undo") }
        func record(_ number: UInt64, _ steps: [NewStep], wait: [String]) -> Command {
            .workflow(
                .record(StepRequest(ClaimCredential(board: "b", job: id(number), who: "w"), steps: steps, wait: StepWait(wait))))
        }
        let steps = [
            NewStep("a", .value(Array("1".utf8))), NewStep("b", .sleep(.after(milliseconds: 9000))),
            NewStep("c", .signal("s", timeout: .after(milliseconds: 7))), NewStep("d", .child(jobs[3])),
            NewStep("e", .child(jobs[4], isDetached: true)),
        ]
        let next = Command.claimNext(ClaimNext(board: "b", who: "w", count: 2))
        return inTurn([
            .post(board: "b", jobs: Array(jobs[..<2])), next, record(1, steps, wait: ["c", "d"]),
            record(2, [NewStep("a", .unstored)], wait: ["a"]), .cancel(board: "b", job: id(5)), next,
            .workflow(.signal(board: "b", to: .job(id(1)), name: "t", value: Array("2".utf8))),
        ])
    }()

    private static let raceBlocks: [[SessionCommand]] = {
        var jobs = (1...5).map { NewJob(id: id($0), name: "n") }
        jobs[0].onTrash = NewJob(id: id(0), name: "undo")
        func owner(_ number: UInt64) -> ClaimCredential { ClaimCredential(board: "b", job: id(number), who: "w") }
        func signal(_ number: UInt64) -> Command { .workflow(.signal(board: "b", to: .job(id(number)), name: "s", value: [])) }
        func consume(_ number: UInt64) -> Command { .consume(owner(number), result: nil, followUps: []) }
        var next = ClaimNext(board: "b", who: "w", count: 5)
        var settings = BoardSettings()
        var plan = ArchivePlan()
        next.stepSupport = .races
        settings.maxBytes = 1 << 20
        plan.limits = [.init(node: 1, bytes: 9000, age: 9000)]
        plan.erased = 1
        let rivals = [NewStep("a", .sleep(.after(milliseconds: 9000))), NewStep("b", .signal("s"))]
        var race = StepRequest(owner(2), steps: rivals, wait: StepWait(["a", "b"], needsAll: false))
        race.isRace = true
        race.steps[0].digest = 7
        var blocks = inTurn([
            .configure(board: "b", settings, resets: false), .post(board: "b", jobs: jobs), .claimNext(next),
            signal(3), consume(3), consume(4), consume(5), .purge(board: "b", job: id(4)),
            .workflow(.continueWith(owner(2), details: Array("1".utf8), unread: [])), .claimNext(next),
            .workflow(.record(race)), signal(2),
            .workflow(.record(StepRequest(owner(1), steps: [NewStep("a", .unstored)]))), .cancel(board: "b", job: id(1)),
            .workflow(.windUp(owner(1), steps: [NewStep("b", .unstored)], hasEnded: false)),
        ])
        let sequence = UInt64(blocks.count)
        var purge = call(sequence, .purge(board: "b", job: id(5)))
        purge.acknowledgedBelow = sequence
        purge.key = IdempotencyKey(
            name: .init(text: ContentDigest(high: 1, low: 2)), content: ContentDigest(high: 3, low: 4), isAutomatic: true)
        blocks.append([
            SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: .planArchive(.finished, plan)), purge,
        ])
        return blocks
    }()

    private static let tenantBlocks: [[SessionCommand]] = {
        var jobs = (1...3).map { NewJob(id: id($0), name: "n") }
        jobs[0].group = "a"
        jobs[0].tags = ["t"]
        jobs[0].key = "k"
        jobs[2].key = "k"
        jobs[2].onConflict = .supersede
        let shared = GroupPolicy(running: 2, rates: [.init(5, per: .seconds(1))], together: true)
        let call = StepRequest(ClaimCredential(board: "b", job: id(1), who: "w"), steps: [NewStep("c", .child(jobs[1]))])
        return inTurn([
            .flow(board: "b", .setGroup(pattern: "a*", shared, resets: false)), .post(board: "b", jobs: [jobs[0]]),
            .claimNext(ClaimNext(board: "b", who: "w")), .workflow(.record(call)), .post(board: "b", jobs: [jobs[2]]),
            .flow(board: "b", .pauseGroup("p", reason: "r", until: nil, milliseconds: 9000)),
        ])
    }()

    private static let conversationBlocks: [[SessionCommand]] = {
        let json = Array("1".utf8)
        func owner(_ number: UInt64) -> ClaimCredential { ClaimCredential(board: "b", job: id(number), who: "w") }
        func say(_ number: UInt64, key: String) -> Command {
            var job = NewJob(id: id(number), name: "n")
            job.key = key
            return .workflow(.send(SignalRequest(board: "b", to: .post(job), name: "s", value: json, request: "r\(number)")))
        }
        func emit(first: UInt64) -> Command {
            let values = [EmitRequest.Value("t", json: json), EmitRequest.Value("t", json: json, step: "c")]
            return .workflow(.emit(EmitRequest(owner(1), first: first, values: values, counts: json)))
        }
        var steps = [
            NewStep("a", .signal("s")), NewStep("b", .signal("s")), NewStep("c", .error(json)), NewStep("d", .value(json)),
        ]
        steps[3].answer = StepAnswer(to: "r1")
        var unread = StepRequest(owner(1), steps: [])
        unread.unread = ["b"]
        return inTurn([
            say(1, key: "k"), say(2, key: "l"), say(3, key: "k"), .claimNext(ClaimNext(board: "b", who: "w", count: 2)),
            emit(first: 0), .workflow(.record(StepRequest(owner(1), steps: steps))), emit(first: 3), .workflow(.record(unread)),
            .consume(owner(2), result: nil, followUps: []),
        ])
    }()

    /// Each call acknowledges the answers before it, so that the session retains only one.
    private static func inTurn(_ commands: [Command]) -> [[SessionCommand]] {
        [[calls[0]]] + zip(1..., commands).map { [SessionCommand(session: 1, sequence: $0, acknowledgedBelow: $0, command: $1)] }
    }

    static let blocks: [[SessionCommand]] = {
        var full = NewJob(id: id(1), name: "full", details: Array("{\"a\":[1,2]}".utf8), priority: .high)
        full.book = JobBook(uuid: id(2), name: "book")
        full.key = "key"
        full.expiresAfterMilliseconds = 90_000
        full.leaseMilliseconds = 30_000
        full.maxFailures = 3
        var later = NewJob(id: id(3), name: "later")
        later.delayMilliseconds = 60_000
        let plain = (4...6).map { NewJob(id: id($0), name: "plain") }
        return [
            [calls[0]],
            [
                call(1, .post(board: "b", jobs: [full, later] + plain)),
                call(2, .post(board: "c", jobs: [NewJob(id: id(7), name: "n")])),
            ],
            [call(3, .claimNext(ClaimNext(board: "b", who: "w", count: 3)))],
            [
                call(4, .consume(ClaimCredential(board: "b", job: id(4), who: "w"), result: Array("[]".utf8), followUps: [])),
                call(5, .abandon(ClaimCredential(board: "b", job: id(1), who: "w"), delayMilliseconds: 500, failure: "why")),
                call(6, .claim(board: "b", job: id(99), who: "w", leaseMilliseconds: nil)),
            ],
        ]
    }()
}
