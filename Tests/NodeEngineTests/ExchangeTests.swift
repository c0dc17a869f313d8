import BoardState
import Consensus
import DiskSimulation
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct ExchangeTests {
    private static let next = Command.claimNext(ClaimNext(board: "default", who: "w"))
    private static let large = Array("\"\(String(repeating: "x", count: 200_000))\"".utf8)

    private static func post(_ number: Int, _ change: (inout NewJob) -> Void = { _ in }) -> Command {
        var job = StoringNode.job(number)
        change(&job)
        return .post(board: "default", jobs: [job])
    }

    private static func claim(_ number: Int) -> Command {
        .claim(board: "default", job: StoringNode.id(number), who: "w", leaseMilliseconds: nil)
    }

    private static func consume(_ number: Int, result: [UInt8]? = nil) -> Command {
        .consume(ClaimCredential(board: "default", job: StoringNode.id(number), who: "w"), result: result, followUps: [])
    }

    // MARK: The log

    @Test func `an exchange takes one entry, and none if it has no effect`() throws {
        var node = try LoneEngine()
        let index = node.engine.state.index
        #expect(try node.exchange([Self.post(1), Self.next, Self.consume(1)]).codes == [nil, nil, nil])
        #expect(node.engine.state.index == index + 1)
        #expect(try node.exchange([Self.post(1), Self.next, Self.claim(2)]).codes == [nil, nil, .notFound])
        #expect(node.engine.state.index == index + 1)
    }

    @Test func `a repeated exchange without an effect is logged, so that a late copy has none under the next leader`() throws {
        let disk = SimulatedDisk()
        let token = SessionToken(high: 5, low: 6)
        var node = try LoneEngine(on: disk)
        _ = try node.open(token)
        let index = node.engine.state.index
        let answer = try node.ask(.exchange([Self.next]), in: token, number: 1, isRepeated: true)
        #expect(answer == .exchanged([.claimed([])]) && node.engine.state.index == index + 1)
        _ = try node.ask(Self.post(1))

        var successor = try LoneEngine(on: disk.copy(), leads: false)
        try successor.lead()
        try successor.turn([.connectionOpened(1)])
        #expect(try successor.ask(.exchange([Self.next]), in: token, number: 1) == answer)
        #expect(successor.engine.state.machine.claimableCount(board: "default") == 1)
    }

    @Test func `a repeated exchange that is refused uses up its key`() throws {
        var node = try LoneEngine()
        let command = Command.exchange([Self.claim(1)])
        func replay(isRepeated: Bool) throws -> Outcome? {
            guard case .request(let client, .write(var call, var sending)) = node.write(command) else { return nil }
            call.key = IdempotencyKey("auto-1", for: command)
            sending.isRepeated = isRepeated
            try node.turn([.request(client, .write(call, sending))])
            guard case .replayed(let outcome)? = node.takeReplies().last?.response else { return nil }
            return outcome
        }
        #expect(try replay(isRepeated: false) == nil)
        #expect(try replay(isRepeated: true) == nil)
        _ = try node.ask(Self.post(1))
        #expect(try replay(isRepeated: false)?.codes == [.notFound])
    }

    @Test func `a refusal that a full disk keeps out of the log is not final for a caller's retry`() throws {
        let token = SessionToken(high: 5, low: 6)
        var node = try LoneEngine()
        _ = try node.open(token)
        try node.turn([.headroom(.exhausted)])
        for (number, outcome) in [(1, JobboardError.Outcome.notApplied), (2, .unknown)] {
            let answer = try node.ask(.exchange([Self.post(1)]), in: token, number: UInt64(number), isRepeated: number == 2)
            guard case .exchanged(let outcomes) = answer else { throw JobboardError(.internal, "\(answer)") }
            #expect(outcomes.codes == [.readOnly] && outcomes.first?.refusal?.outcome == outcome)
        }
    }

    @Test func `the token of an owning session never reaches the log`() throws {
        let secret = SessionKey(high: 5, low: 6)
        var node = try LoneEngine()
        _ = try node.ask(.openOwningSession(secret, who: "w", ttlMilliseconds: 60_000))
        let outcomes = try node.exchange([
            Self.post(1), Self.post(2),
            .claim(board: "default", job: StoringNode.id(2), who: "w", leaseMilliseconds: nil, session: secret),
            .claimNext(ClaimNext(board: "default", who: "w", session: secret)),
        ])
        let calls = try node.entries().flatMap { try AppliedState.commands(in: $0, blockDecoder: node.engine.blockDecoder) }
        let logged = calls.flatMap(\.command.operations).compactMap(\.owningSession)
        #expect(logged.count == 3 && !logged.contains(secret))
        #expect(outcomes.flatMap(\.claimedJobs).map { $0.session != nil } == [true, true])
    }

    /// The leader applies the commands that it has in memory, and all others what they decode.
    @Test func `what the leader has refused is the same in its log`() throws {
        var node = try LoneEngine {
            $0.limits.namesAtOnce = 1
            $0.nameRecords = 1
        }
        _ = try node.exchange((1...50).map { Self.post($0) })
        let named = Command.claimNext(ClaimNext(board: "default", who: "w", name: "work"))
        try node.turn([node.write(.exchange([named]))], finishing: false)
        let second = node.write(.exchange([named, Self.post(51)]))
        try node.turn([second])
        #expect(try node.outcome(of: second).codes == [.overloaded, nil])
        var replayed = AppliedState(limits: node.engine.state.machine.limits)
        for entry in try node.entries() { _ = try replayed.replay(entry, blockDecoder: node.engine.blockDecoder) }
        #expect(Fingerprint.of(replayed.machine) == Fingerprint.of(node.engine.state.machine))
    }

    // MARK: Limits

    enum Shortage: CaseIterable { case memory, disk, archive }

    /// A node with job 1, which then refuses large posts.
    private static func node(with shortage: Shortage) throws -> LoneEngine {
        var node = try LoneEngine { if shortage == .memory { $0.replica.memoryBytes = 100_000 } }
        _ = try node.ask(post(1))
        if shortage == .disk { try node.turn([.headroom(.reserve)]) }
        if shortage == .archive {
            try node.tick(2000)
            try node.turn([.archive(.stored(PerPart(all: 0), stuck: PerPart(all: 1 << 30)))])
        }
        return node
    }

    @Test(arguments: Shortage.allCases) func `a shortage refuses only the operation, as it would alone`(shortage: Shortage) throws
    {
        var node = try Self.node(with: shortage)
        let large = Self.post(2) { $0.details = Self.large }
        let outcomes = try node.exchange([Self.post(1), large, Self.next])
        #expect(outcomes.codes == [nil, shortage == .archive ? .overloaded : .readOnly, nil])
        #expect(try outcomes[1] == node.ask(large) && outcomes[2].claimedJobs.count == 1)
        #expect(node.engine.room.memory.inFlight == 0)

        let index = node.engine.state.index
        #expect(try node.exchange([large, large]) == [outcomes[1], outcomes[1]])
        #expect(node.engine.state.index == index && node.engine.room.memory.inFlight == 0)
    }

    @Test(arguments: [Shortage.memory, .archive])
    func `an operation that a shortage refuses is not judged by the state before the exchange`(shortage: Shortage) throws {
        var node = try Self.node(with: shortage)
        let outcomes = try node.exchange([Self.claim(1), Self.consume(1, result: Self.large)])
        #expect(try outcomes[0].claimedJobs.count == 1 && outcomes[1] == node.ask(Self.consume(1, result: Self.large)))
    }

    @Test func `a copy that meets a shortage gets the outcomes of the earlier copy in flight`() throws {
        var node = try LoneEngine()
        _ = try node.ask(Self.post(1))
        node.diskIsStalled = true
        let first = node.write(.exchange([Self.post(2), Self.next]))
        guard case .request(_, .write(let call, let sending)) = first else { return }
        try node.turn([first])
        try node.turn([.headroom(.reserve)])
        let copy = node.request(1, .write(call, Sending(term: sending.term, isRepeated: true)))
        try node.turn([copy])
        node.diskIsStalled = false
        try node.turn([])
        #expect(try node.outcome(of: copy).isSameAnswer(as: node.outcome(of: first)))
        #expect(node.engine.state.machine.lastPosition == 3)
    }

    @Test func `a copy that a full disk keeps out of the log gets the outcomes of the earlier copy in flight`() throws {
        var node = try LoneEngine()
        _ = try node.ask(Self.post(1))
        node.diskIsStalled = true
        let first = node.write(.exchange([Self.post(2)]))
        guard case .request(_, .write(let call, let sending)) = first else { return }
        try node.turn([first])
        try node.turn([.headroom(.exhausted)])
        let copy = node.request(1, .write(call, Sending(term: sending.term, isRepeated: true)))
        try node.turn([copy])
        node.diskIsStalled = false
        try node.turn([])
        #expect(try node.outcome(of: copy).codes == [nil])
        #expect(try node.outcome(of: copy).isSameAnswer(as: node.outcome(of: first)))
    }

    @Test func `a copy that comes after a shortage gets the refusal of the earlier copy in flight, with one budget`() throws {
        var node = try Self.node(with: .archive)
        node.diskIsStalled = true
        let first = node.write(.exchange([Self.post(2), Self.next]))
        guard case .request(_, .write(let call, let sending)) = first else { return }
        try node.turn([first])
        try node.turn([.archive(.stored(PerPart(all: 0), stuck: PerPart(all: 0)))])
        try node.tick(2000)
        try #require(!node.engine.archive.refusesWrites)
        let copy = node.request(1, .write(call, Sending(term: sending.term, isRepeated: true)))
        try node.turn([copy])
        node.diskIsStalled = false
        try node.turn([])
        #expect(try node.outcome(of: first).codes == [.overloaded, nil])
        #expect(try node.outcome(of: copy).isSameAnswer(as: node.outcome(of: first)))
    }

    @Test(arguments: [false, true]) func `refusals name their budgets`(hasEffect: Bool) throws {
        var node = try LoneEngine {
            $0.limits.jobs = 1
            $0.limits.exchangeBytes = 400
        }
        if !hasEffect { _ = try node.ask(Self.post(1)) }
        let errors = try node.exchange((1...4).map { Self.post($0) }).compactMap(\.refusal)
        #expect(try errors.first == node.ask(Self.post(2)).refusal && errors.first?.message.hasSuffix("(budget jobs)") == true)
        #expect(errors.last?.message.hasSuffix("(budget \(Budget.exchangeAnswerBytes.name))") == true)
    }

    // MARK: Beside other requests

    @Test func `the parents of each operation are looked up on disk`() throws {
        var node = try StoringNode()
        try node.finish(0..<10)
        let posts = [(100, [1, 9]), (101, [99]), (102, [100, 2])].map { number, parents in
            Self.post(number) { $0.after = parents.map(StoringNode.id) }
        }
        #expect(try node.write(.exchange(posts)).codes == [nil, .notFound, nil])
        #expect(try node.parents(of: 100).map(\.result) == [StoringNode.result(1), StoringNode.result(9)])
        #expect(try node.parents(of: 102).map(\.state) == [.unclaimed, .complete])
    }

    @Test func `a claim in an exchange never waits, and a parked claim gets the job that it leaves`() throws {
        var node = try LoneEngine()
        let parked = node.claim()
        let waiting = node.write(.exchange([Self.next]), wait: 60_000)
        try node.turn([parked, waiting])
        #expect(try node.outcome(of: waiting) == .exchanged([.claimed([])]))
        #expect(try node.exchange([Self.post(1), Self.next]).flatMap(\.claimedJobs).map(\.id) == [StoringNode.id(1)])
        #expect(!node.replies.contains { $0.client == parked.client })
        _ = try node.exchange([Self.post(2), Self.post(3), Self.next])
        #expect(try node.outcome(of: parked).claimedJobs.map(\.id) == [StoringNode.id(3)])
    }

    @Test func `a parked claim whose job an exchange takes first goes on waiting`() throws {
        var node = try LoneEngine()
        let parked = node.claim()
        try node.turn([parked])
        try node.turn([node.write(Self.post(1) { $0.delayMilliseconds = 5 })])
        // The delay ends, and the parked claim is proposed, while the exchange is on its way.
        node.diskIsStalled = true
        try node.tick()
        let exchange = node.write(.exchange([Self.post(2) { $0.delayMilliseconds = 5000 }, Self.next]))
        try node.turn([exchange])
        node.diskIsStalled = false
        try node.turn([])
        #expect(try node.outcome(of: exchange).claimedJobs.map(\.id) == [StoringNode.id(1)])
        #expect(!node.replies.contains { $0.client == parked.client })
        _ = try node.ask(Self.post(3))
        #expect(try node.outcome(of: parked).claimedJobs.map(\.id) == [StoringNode.id(3)])
    }

    // MARK: Callers' sessions

    @Test func `a caller's session answers a retry on any connection, until it is closed`() throws {
        var node = try LoneEngine()
        let token = SessionToken(high: 5, low: 6)
        let command = Command.exchange([Self.post(1), Self.next])
        #expect(try node.ask(command, in: token, number: 1).refusal?.isOfRequestSession == true)
        let opened = try node.open(token)
        #expect(try opened.refusal == nil && node.open(token) == opened)
        let first = try node.ask(command, in: token, number: 1)
        try node.turn([.connectionOpened(2)])
        #expect(try node.ask(command, in: token, number: 1, isRepeated: true, on: 2).isSameAnswer(as: first))
        #expect(first.codes == [nil, nil] && node.engine.state.machine.lastPosition == 2)
        #expect(try node.ask(.closeSession, in: token, number: .max - 1) == .sessionClosed)
        #expect(try node.ask(command, in: token, number: 1, isRepeated: true).refusal?.isOfRequestSession == true)
    }

    @Test func `callers leave half of the sessions to others`() throws {
        var node = try LoneEngine { $0.limits.sessions = 6 }
        let outcomes = try (2...4).map { try node.open(SessionToken(high: 5, low: $0)) }
        #expect(outcomes.codes == [nil, nil, .overloaded])
        #expect(outcomes[2].refusal?.message.hasSuffix("(budget \(Budget.httpSessions.name))") == true)
        #expect(try node.open(SessionToken(high: 5, low: 2)) == outcomes[0])
        let presented = node.request(
            1, .session(local: 2, SessionToken(high: 6, low: 6), ttlMilliseconds: 60_000, resumed: false))
        try node.turn([presented])
        #expect(try node.outcome(of: presented).refusal == nil)
    }
}

extension LoneEngine {
    /// The answer to a request. A failure counts as a refusal.
    func outcome(of input: EngineInput) throws -> Outcome {
        let response = try #require(replies.last { $0.client == input.client }).response
        return try #require(response.commandOutcome ?? response.failure.map(Outcome.refused))
    }

    /// `token`: names a caller's session, in which the command has this `number`.
    mutating func ask(
        _ command: Command, in token: SessionToken? = nil, number: UInt64 = 0, isRepeated: Bool = false, on connection: UInt64 = 1
    ) throws -> Outcome {
        guard case .request(let client, .write(var call, var sending)) = write(command, on: connection) else {
            throw JobboardError(.internal, "not a write")
        }
        if token != nil { call = SessionCommand(session: 0, sequence: number, acknowledgedBelow: number, command: command) }
        sending.session = token
        sending.isRepeated = isRepeated
        let input = EngineInput.request(client, .write(call, sending))
        try turn([input])
        return try outcome(of: input)
    }

    mutating func exchange(_ operations: [Command]) throws -> [Outcome] {
        let outcome = try ask(.exchange(operations))
        guard case .exchanged(let outcomes) = outcome else { throw outcome.refusal ?? JobboardError(.internal, "\(outcome)") }
        return outcomes
    }

    fileprivate mutating func open(_ token: SessionToken) throws -> Outcome {
        try ask(.openSession(SessionKey(high: 0, low: 0), ttlMilliseconds: 600_000), in: token)
    }

    func entries() throws -> [Entry] {
        try (1...engine.state.index).map { try #require(engine.replica.log.entry(at: $0)) }
    }
}

extension Outcome {
    var refusal: JobboardError? { if case .refused(let error) = self { error } else { nil } }
    /// For each operation of an exchange, the code of its refusal.
    fileprivate var codes: [JobboardError.Code?] { if case .exchanged(let outcomes) = self { outcomes.codes } else { [] } }
}

extension [Outcome] {
    fileprivate var codes: [JobboardError.Code?] { map(\.refusal?.code) }
}
