import Primitives
import TestSupport
import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct RandomCommandTests {
    static var limits: BoardLimits {
        var limits = BoardLimits()
        limits.completedJobs = 20
        limits.timersPerBlock = 6
        limits.sessionWindow = 8
        limits.sessions = 5
        limits.namesAtOnce = 4
        limits.sessionClaims = 5
        limits.forgottenAtOnce = 2
        limits.idempotencyKeys = 30
        limits.idempotencyMilliseconds = 2000...20_000
        // Steps of bulk operations end early, too.
        limits.bulkOperations = 3
        limits.endedBulkOperations = 2
        limits.bulkChanges = 2
        limits.dependantsPerBlock = 2
        limits.exchangeBytes = 1200
        limits.exchangeKeptBytes = 700
        limits.pinnedJobs = 12
        limits.tombstones = 6
        limits.idleBatches = 2
        limits.groupsAtOnce = 2
        limits.steps = 8
        limits.stepBytes = 750
        limits.stepsAtOnce = 4
        limits.inboxSignals = 2
        limits.callers = 2
        limits.copiedResultBytes = 12
        limits.lowerForConversations()
        return limits
    }

    static func contents(_ machine: BoardMachine) throws -> [Job] {
        try ["x", "y"].flatMap { try machine.jobs(JobsQuery(board: $0, states: .all, limit: 10_000)).jobs }
    }

    /// Commands in several sessions, with retries, late acknowledgements and sessions that expire.
    @Test(arguments: FormatHistory.all, runsProofs ? [1, 2] : [1] as [UInt64])
    func `two machines agree after any commands, and precheck tells what apply does`(history: FormatHistory, seed: UInt64) throws
    {
        let steps = history.isThorough ? 7000 : 2000
        var maker = CommandMaker(seed: seed)
        var machines = [BoardMachine(limits: Self.limits), BoardMachine(limits: Self.limits)]
        var time: Int64 = 0
        var sent: [SessionCommand] = []
        var sequences: [UInt64: UInt64] = [:]
        var kinds: Set<JobEvent.Kind> = []
        var lastPosition: UInt64 = 0
        var prechecked = 0
        for step in 0..<steps {
            for index in 0..<2 { machines[index].raise(to: history.format(at: step, of: steps)) }
            var events: [[JobEvent]] = [[], []]
            if maker.random.chance(30) {
                time += Int64(maker.random.below(600)) - 50
                for index in 0..<2 { machines[index].beginBlock(at: JobTimestamp(milliseconds: time), events: &events[index]) }
            }
            if step % 4 == 0 { try maker.look(at: machines[0]) }
            let call = Self.call(&maker, sent, &sequences)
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
            } else if call.command.isExchange, call.key == nil, !mayFindNothing,
                !call.command.operations.contains(where: \.returnsSignals)
            {
                #expect(events[0].count > eventsBefore, "precheck let \(call) through for nothing")
            }
            for event in events[0] {
                lastPosition += 1
                #expect(event.position == lastPosition)
                kinds.insert(event.kind)
            }
            #expect(machines[0].lastPosition == lastPosition && machines[0].nextDeadline == machines[1].nextDeadline)
            if step % 100 == 0 {
                for machine in machines { InvariantChecker(machine).checkOrStop() }
                #expect(Fingerprint.of(machines[0]) == Fingerprint.of(machines[1]))
                machines[1].forgetWhatIsOnlyForSpeed()
                if step % 300 == 0, time > 1000 { try machines[0].checkRewinding(by: step % 600 == 0 ? 500 : time / 2) }
            }
            // The two machines build their indexes at different speeds.
            _ = machines[0].buildNameIndexes(records: maker.random.below(3))
            if step % 50 == 0 { _ = machines[1].buildNameIndexes(records: 1) }
        }
        #expect(prechecked > steps / 7)
        let expected: Set<JobEvent.Kind> = [
            .posted, .claimed, .extended, .abandoned, .failed, .leaseExpired, .consumed, .trashed, .restored, .purged, .changed,
            .paused, .resumed, .replaced, .bulkStarted, .bulkDone,
        ]
        #expect(kinds.isSuperset(of: expected))
        #expect(kinds.isSuperset(of: [.suspended, .woken, .signalled]) == (history.last >= .four))
    }

    /// A claim may have to be applied although it finds nothing: if the index that it goes by is missing or incomplete, or to
    /// set jobs aside or bring them back.
    private static func mayFindNothing(_ call: SessionCommand, _ machine: BoardMachine) -> Bool {
        call.command.operations.contains { operation in
            guard case .claimNext(let want) = operation else { return false }
            if want.isByName || machine.isBuildingIndex(for: want) { return true }
            if want.stepSupport > .checkpoint, !machine.setAside.isEmpty { return true }
            return machine.slots.indices.contains { machine.slots[$0].isReady && machine.misreads($0, with: want.stepSupport) }
        }
    }

    /// A new command in a random session, a retry of an old one, or a command that opens or closes a session.
    static func call(
        _ maker: inout CommandMaker, _ sent: [SessionCommand], _ sequences: inout [UInt64: UInt64]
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
            command: closes ? .closeSession : maker.command())
        guard !closes, sequence % 4 == 0 else { return call }
        if sequence % 8 == 0, let other = sent.last(where: { $0.key != nil }) {
            // The same request as in another session.
            call.key = other.key
            call.command = other.command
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
        var seen: Set<UInt64> = [Fingerprint.of(fixture.machine)]
        func expectNew(_ location: SourceLocation = #_sourceLocation) {
            #expect(seen.insert(Fingerprint.of(fixture.machine)).inserted, sourceLocation: location)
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
        var fixture = BoardFixture(format: .one)
        fixture.post(
            newJob(1, "n") {
                $0.details = Array("[true]".utf8)
                $0.key = "k"
            })
        #expect(Fingerprint.of(fixture.machine) == 18_059_284_643_049_508_543)
    }
}

extension Command {
    /// This has no event.
    fileprivate var returnsSignals: Bool { if case .workflow(.record(let want)) = self { !want.unread.isEmpty } else { false } }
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
            boards.unbuiltNames.append(index)
        }
    }
}
