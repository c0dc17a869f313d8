import Consensus
import DiskSimulation
import EventLog
import BoardState
import NodeEngine
import NodeStorage
import Testing
import WireFormat

/// A node whose disk fills up, from the point of view of its clients.
@Suite struct ReadOnlyTests {
    /// A cluster of one node with a disk that completes writes at once.
    private struct EngineFixture {
        var engine: Engine
        let log: EventLog
        var time: UInt64 = 0
        var request: UInt64 = 0
        var sequence: UInt64 = 0
        var session: UInt64 = 0
        var notices: [Notice] = []

        init(_ change: (inout EngineSettings) -> Void = { _ in }) throws {
            let id = NodeID(1)
            var settings = EngineSettings(cluster: "test", clientAddresses: [id: "h:1"])
            settings.newestFormat = .newest
            change(&settings)
            let found = try NodeRecovery.open(
                on: SimulatedDisk(), node: id, voters: [id],
                settings: settings,
                options: EventLogOptions(segmentBytes: 64 << 10), seed: 1, now: Moment(monotonic: 0, wall: 0))
            guard case .whole(let node) = found else { throw EventLogError(.damaged, "a new folder is damaged") }
            engine = node.engine
            log = node.log
            _ = try step([.connectionOpened(1)])
            while !engine.replica.isTermStartCommitted, time < 10_000 { _ = try step([.tick]) }
            let presentation = Request.session(
                local: 1, SessionToken(high: 1, low: 1), ttlMilliseconds: 60_000, resumed: false)
            let client = ClientReference(connection: 1, request: 0)
            guard case .outcome(.sessionOpened)? = try step([.request(client, presentation)]).first else {
                throw EventLogError(.damaged, "no session was opened")
            }
            session = 1
        }

        /// Runs turns until the node has nothing more to do, and returns the answers to clients.
        mutating func step(_ inputs: [EngineInput]) throws -> [Response] {
            var waiting = inputs
            var answers = [Response]()
            while !waiting.isEmpty {
                time += 10
                var effects: [EngineEffect] = []
                engine.step(waiting, at: Moment(monotonic: time, wall: 1_000_000 + time), into: &effects)
                waiting = []
                for effect in effects {
                    switch effect {
                    case .persist(let write):
                        try log.append([write])
                        waiting.append(.persisted(upTo: write.number))
                    case .reply(_, let response): answers.append(response)
                    case .notice(let notice): notices.append(notice)
                    default: break
                    }
                }
            }
            return answers
        }

        /// `again`: repeats the last sequence number.
        mutating func ask(_ command: Command, again: Bool = false) throws -> Response? {
            request += 1
            if session > 0, !again { sequence += 1 }
            let call = SessionCommand(
                session: session, sequence: session > 0 ? sequence : 0, acknowledgedBelow: sequence, command: command)
            let client = ClientReference(connection: 1, request: request)
            return try step([.request(client, .write(call, Sending(term: engine.ledTerm)))]).first
        }

        mutating func post(_ number: UInt64, again: Bool = false) throws -> Response? {
            try ask(.post(board: "default", jobs: [NewJob(id: JobID(high: 1, low: number), name: "n")]), again: again)
        }

        mutating func claim() throws -> Job? {
            let want = ClaimNext(board: "default", who: "w", count: 1, leaseMilliseconds: nil)
            guard case .outcome(.claimed(let jobs))? = try ask(.claimNext(want)) else { return nil }
            return jobs.first
        }

        mutating func consume(_ job: Job, followUps: [NewJob] = []) throws -> Response? {
            try ask(
                .consume(
                    ClaimCredential(board: "default", job: job.id, who: "w", fence: job.fence!), result: nil, followUps: followUps
                ))
        }
    }

    private func isReadOnly(_ response: Response?) -> Bool {
        guard case .outcome(.refused(let error))? = response else { return false }
        return error.code == .readOnly && error.outcome == .notApplied
    }

    private func isOutcome(_ response: Response?) -> Bool {
        guard case .outcome(let outcome)? = response else { return false }
        if case .refused = outcome { return false }
        return true
    }

    @Test func `from the reserve jobs are worked off and none are posted`() throws {
        var fixture = try EngineFixture()
        for number in 1...2 { #expect(isOutcome(try fixture.post(UInt64(number)))) }
        #expect(isOutcome(try fixture.post(3)))
        _ = try fixture.step([.headroom(.reserve), .tick])
        let before = fixture.log.lastIndex
        #expect(isReadOnly(try fixture.post(4)))
        #expect(fixture.log.lastIndex == before, "a refusal costs no log entry")
        // A repeated post had its effect before, so answering it needs no disk space.
        #expect(isOutcome(try fixture.ask(.post(board: "default", jobs: [NewJob(id: JobID(high: 1, low: 2), name: "n")]))))
        let job = try #require(try fixture.claim())
        let more = NewJob(id: JobID(high: 1, low: 9), name: "more")
        #expect(isReadOnly(try fixture.consume(job, followUps: [more])), "the follow-up would be a post")
        #expect(isOutcome(try fixture.consume(job)))
        #expect(fixture.engine.status.clusterHeadroom == .reserve && fixture.engine.status.headroom == .reserve)
        #expect(fixture.notices.contains(.readOnly(true, cluster: .reserve)))

        _ = try fixture.step([.headroom(.ample), .tick])
        #expect(isOutcome(try fixture.post(4)), "no restart is needed")
        #expect(fixture.notices.last == .readOnly(false, cluster: .ample))
    }

    @Test func `without any room nothing is changed`() throws {
        var fixture = try EngineFixture()
        for number in 1...2 { _ = try fixture.post(UInt64(number)) }
        let job = try #require(try fixture.claim())
        _ = try fixture.step([.headroom(.exhausted), .tick])
        let before = fixture.log.lastIndex
        #expect(isReadOnly(try fixture.post(4)))
        #expect(isReadOnly(try fixture.consume(job)))
        #expect(try fixture.claim() == nil)
        #expect(fixture.log.lastIndex == before)
        let client = ClientReference(connection: 1, request: 99)
        let counted = try fixture.step([.request(client, .read(.count(board: "default", state: nil), fresh: true))])
        #expect(counted == [.count(2)], "reads need no disk space")
        _ = try fixture.step([.headroom(.reserve), .tick])
        #expect(isOutcome(try fixture.consume(job)))
    }

    @Test func `jobs that take all memory are worked off and none are posted`() throws {
        var fixture = try EngineFixture { settings in
            settings.replica.memoryBytes = 400_000
            settings.limits.completedJobs = 1
        }
        var posted: UInt64 = 0
        while posted < 2000, isOutcome(try fixture.post(posted + 1)) { posted += 1 }
        #expect(posted > 500 && posted < 1000)
        _ = try fixture.step([.tick])
        #expect(isReadOnly(try fixture.post(posted + 1)))
        #expect(fixture.engine.status.isShortOfMemory && fixture.engine.status.isReadOnly)
        #expect(fixture.engine.state.machine.accountedBytes <= 360_000)
        guard case .memoryIsShort(true, _, limit: 400_000)? = fixture.notices.last else {
            return #expect(Bool(false), "no warning: \(fixture.notices)")
        }
        let job = try #require(try fixture.claim())
        let more = NewJob(id: JobID(high: 1, low: 5000), name: "more")
        #expect(isOutcome(try fixture.consume(job, followUps: [more])), "follow-ups draw on the reserve")
        for _ in 1...60 { #expect(isOutcome(try fixture.consume(try #require(try fixture.claim())))) }
        _ = try fixture.step([.tick])
        #expect(isOutcome(try fixture.post(6000)), "there is memory again")
        guard case .memoryIsShort(false, _, _)? = fixture.notices.last else {
            return #expect(Bool(false), "no all-clear: \(fixture.notices)")
        }
    }

    @Test func `a warning refuses nothing`() throws {
        var fixture = try EngineFixture()
        _ = try fixture.step([.headroom(.low), .tick])
        #expect(isOutcome(try fixture.post(1)))
        #expect(fixture.notices.contains(.headroom(.low)))
    }
}
