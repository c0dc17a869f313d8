import BoardState
import Primitives
import Testing

@testable import WireFormat

/// The answer to every accepted request fits into a frame, also when the request is repeated later. Otherwise the client would
/// get `too_large` for something that was done, and again for each retry.
@Suite struct AnswerSizeTests {
    private static let limits = BoardLimits()
    private static let board = String(repeating: "b", count: limits.boardNameBytes)
    private static let who = name("w")
    private static let largeText = json(limits.oldJSONBytes)

    private var machine = BoardMachine(limits: limits)
    private var calls: [SessionCommand] = []
    private var time: Int64 = 253_402_200_000_000
    private var number: UInt64 = 0

    /// A name of the maximum length that begins with `start`.
    private static func name(_ start: String) -> String {
        start + String(repeating: "n", count: limits.nameBytes - start.utf8.count)
    }

    private static func json(_ bytes: Int) -> [UInt8] { [0x22] + [UInt8](repeating: 0x78, count: bytes - 2) + [0x22] }

    init() {
        begin()
        var events: [JobEvent] = []
        let open = Command.openSession(SessionKey(high: 1, low: 1), ttlMilliseconds: 3_600_000)
        _ = machine.apply(SessionCommand(session: 0, sequence: 1, acknowledgedBelow: 0, command: open), events: &events)
    }

    private mutating func begin() {
        var events: [JobEvent] = []
        time += 1
        machine.beginBlock(at: JobTimestamp(milliseconds: time), events: &events)
    }

    /// A job in which all fields except the texts have their maximum size.
    private mutating func job(name: String = "n", details: [UInt8] = [], key: String? = nil) -> NewJob {
        number += 1
        var job = NewJob(id: JobID(high: .max, low: number), name: name, details: details)
        job.key = key
        job.delayMilliseconds = 1
        job.expiresAfterMilliseconds = 1_000_000
        job.leaseMilliseconds = Self.limits.leaseMilliseconds.upperBound
        job.maxFailures = .max
        job.maxLostClaims = .max
        return job
    }

    /// Returns the size of the answer's frame in bytes; nil if the request is refused.
    private mutating func send(_ command: Command) throws -> Int? {
        let call = SessionCommand(session: 1, sequence: UInt64(calls.count + 1), acknowledgedBelow: 0, command: command)
        if case .refused = try answer(call) { return nil }
        calls.append(call)
        return try size(.outcome(answer(call)))
    }

    private mutating func answer(_ call: SessionCommand) throws -> Outcome {
        switch machine.precheck(call) {
        case .none(let settled): return settled
        case .answered: return try #require(machine.answeredBefore(RepeatedRequest(call)))
        case .effect:
            var events: [JobEvent] = []
            return machine.apply(call, events: &events)
        }
    }

    /// The size of a response's body in bytes. Checks that it fits into a frame, and that `answerBytes` is not too low an
    /// estimate.
    private func size(_ response: Response) throws -> Int {
        var frame: [UInt8] = []
        ClientCodec.append(response, number: .max, to: &frame)
        let body = frame.count - Framing.prefixLength
        #expect(body <= Framing.maximumClientFrame)
        if case .outcome(let outcome) = response { #expect(body <= outcome.answerBytes) }
        return body
    }

    /// Repeats all accepted requests after everything that was done since.
    private mutating func repeatAll() throws {
        for call in calls { _ = try size(.outcome(answer(call))) }
    }

    private func request(_ command: Command) -> Int {
        var frame: [UInt8] = []
        let call = SessionCommand(session: .max, sequence: .max, acknowledgedBelow: .max, command: command)
        ClientCodec.append(.write(call, Sending(term: .max)), number: .max, to: &frame)
        return frame.count - Framing.prefixLength
    }

    @Test mutating func `the largest post of new jobs`() throws {
        // The maximum number of jobs in one post, with the maximum size of text altogether.
        let text = Self.limits.postBytes / Self.limits.postJobs
        var jobs: [NewJob] = []
        for number in 0..<Self.limits.postJobs {
            var job = job(name: Self.name("\(number)"), key: Self.name("\(number)"))
            job.book = JobBook(uuid: job.id, name: Self.name("b"))
            job.details = Array("\"\(String(repeating: "x", count: text - 3 * Self.limits.nameBytes - 2))\"".utf8)
            jobs.append(job)
        }
        let post = Command.post(board: Self.board, jobs: jobs)
        #expect(request(post) <= Framing.maximumClientFrame)
        #expect(try #require(try send(post)) > Self.limits.postBytes)
        try repeatAll()
    }

    /// Posts jobs with the largest details under the keys `k0`, `k1` and so on.
    private mutating func postLarge(_ count: Int) throws {
        for offset in 0..<count {
            _ = try #require(try send(.post(board: Self.board, jobs: [job(details: Self.largeText, key: "k\(offset)")])))
        }
    }

    @Test mutating func `posts of jobs that are there already and are far larger, with as many new ones`() throws {
        try postLarge(30)
        let filler = Self.limits.postJobs - 30
        var accepted = 0
        for known in 0...30 {
            var jobs: [NewJob] = []
            for offset in 0..<known { jobs.append(job(key: "k\(offset)")) }
            for offset in 0..<filler {
                let name = Self.name("\(known).\(offset)")
                jobs.append(job(name: name, key: name))
            }
            guard try send(.post(board: Self.board, jobs: jobs)) != nil else { break }
            accepted = known
        }
        #expect((1..<30).contains(accepted))
        try repeatAll()
    }

    @Test mutating func `a post in which one large job stands many times`() throws {
        var most = 0
        for count in [1, 8, 16, 32, Self.limits.postJobs] {
            var jobs: [NewJob] = []
            for _ in 0..<count { jobs.append(job(name: jobs.isEmpty ? Self.name("j") : "n", key: "same \(count)")) }
            jobs[0].details = Self.largeText
            if try send(.post(board: Self.board, jobs: jobs)) != nil { most = count }
        }
        #expect(most == 16)
    }

    @Test mutating func `claims, verdicts and lists of jobs, also after these have grown`() throws {
        try postLarge(30)
        var small: [NewJob] = []
        for _ in 0..<Self.limits.claimCount { small.append(job(name: Self.name("j"))) }
        _ = try #require(try send(.post(board: Self.board, jobs: small)))
        begin()
        begin()
        // The first claims end when their answer is large enough, the last one when no jobs are left.
        let claim = Command.claimNext(ClaimNext(board: Self.board, who: Self.who, count: Self.limits.claimCount))
        while machine.claimableCount(board: Self.board) > 0 { _ = try #require(try send(claim)) }
        let failure = String(repeating: "f", count: Self.limits.failureBytes)
        for (offset, job) in small.enumerated() {
            let credential = ClaimCredential(board: Self.board, job: job.id, who: Self.who)
            let verdict: Command =
                offset < 100
                ? .consume(credential, result: Self.largeText, followUps: [])
                : .abandon(credential, delayMilliseconds: nil, failure: failure)
            _ = try #require(try send(verdict))
        }
        try repeatAll()
        let states: JobStates = [.unclaimed, .claimed, .complete, .trashed]
        var query = JobsQuery(board: Self.board, states: states, limit: Int(Self.limits.pageJobs))
        repeat {
            let page = try machine.jobs(query)
            _ = try size(.jobs(page))
            query.cursor = page.cursor
        } while query.cursor != nil
    }

    @Test mutating func `claims of the largest jobs of format 4, alone and late in an exchange`() throws {
        let limits = Self.limits
        machine.raise(to: .four)
        var small = job(details: Self.json(limits.exchangeBytes - 4096))
        var full = job(details: Self.json(limits.jsonBytes))
        full.onTrash = NewJob(name: "undo", details: Self.json(limits.hookBytes))
        small.delayMilliseconds = nil
        full.delayMilliseconds = nil
        _ = try #require(try send(.post(board: Self.board, jobs: [small, full])))
        let owner = ClaimCredential(board: Self.board, job: full.id, who: Self.who)
        let claim = Command.claim(board: Self.board, job: full.id, who: Self.who, leaseMilliseconds: nil, stepSupport: .steps)
        let steps = ["a", "b", "c"].map { NewStep($0, .value(Self.json(limits.stepBytes / 3 - StateCost.step - 1))) }
        let failure = String(repeating: "f", count: limits.failureBytes)
        let filling: [Command] = [
            claim, .workflow(.record(StepRequest(owner, steps: steps))),
            .extend(owner, leaseMilliseconds: nil, checkpoint: Self.json(limits.checkpointBytes)),
            .abandon(owner, delayMilliseconds: 0, failure: failure),
        ]
        for command in filling { _ = try #require(try send(command)) }
        var want = ClaimNext(board: Self.board, who: Self.who, count: 2)
        want.stepSupport = .steps
        let before = machine
        let sent = calls
        // The claim ends before the job that would make it too large.
        #expect(try #require(try send(.claimNext(want))) < limits.exchangeBytes)
        #expect(try #require(try send(.claimNext(want))) > limits.jsonBytes + limits.stepBytes)
        machine = before
        calls = sent
        #expect(try #require(try send(.exchange([.claimNext(want), claim]))) > 5 << 20)
        try repeatAll()
    }

    /// The answer does not contain the follow-up jobs.
    @Test mutating func `a consume whose follow-ups are there already and are large`() throws {
        try postLarge(30)
        begin()
        begin()
        let claimed = try #require(
            try send(.claim(board: Self.board, job: JobID(high: .max, low: 1), who: Self.who, leaseMilliseconds: nil)))
        #expect(claimed > Self.largeText.count)
        let followUps = (1..<30).map { number in
            var job = NewJob(id: JobID(high: 1, low: UInt64(number)), name: "n")
            job.key = "k\(number)"
            return job
        }
        let credential = ClaimCredential(board: Self.board, job: JobID(high: .max, low: 1), who: Self.who)
        let consume = Command.consume(credential, result: Self.largeText, followUps: followUps)
        #expect(try #require(try send(consume)) < 4096)
    }
}
