import Consensus
import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

/// A machine with an open session and a clock, which keeps tests short. Prechecks each command and compares the prediction with
/// the result.
struct BoardFixture {
    var machine: BoardMachine
    var session: UInt64 = 0
    var sequence: UInt64 = 0
    var events: [JobEvent] = []
    var time: Int64 = 1_000_000

    private var opened: UInt64 = 0

    init(format: DataFormat = .newest, limits: BoardLimits = BoardLimits()) {
        machine = BoardMachine(limits: limits)
        machine.raise(to: format)
        wait(0)
        session = openSession()
    }

    var kinds: [JobEvent.Kind] { events.map(\.kind) }

    mutating func openSession(ttl: UInt32 = 3_600_000) -> UInt64 {
        opened += 1
        let call = SessionCommand(
            session: 0, sequence: 1, acknowledgedBelow: 0, command: .openSession(sessionKey(opened), ttlMilliseconds: ttl))
        guard case .sessionOpened(let id) = machine.apply(call, events: &events) else { return 0 }
        return id
    }

    /// Starts a block `milliseconds` later. Afterwards, `events` has only the events from the start of that block.
    mutating func wait(_ milliseconds: Int64) {
        time += milliseconds
        events = []
        machine.beginBlock(at: JobTimestamp(milliseconds: time), events: &events)
    }

    mutating func send(_ call: SessionCommand, _ location: SourceLocation = #_sourceLocation) -> Outcome {
        let expected = machine.foreseen(call)
        events = []
        let outcome = machine.apply(call, events: &events)
        if let expected {
            #expect(expected == outcome, sourceLocation: location)
            #expect(events.isEmpty, sourceLocation: location)
        }
        return outcome
    }

    mutating func run(
        _ command: Command, key: IdempotencyKey? = nil, _ location: SourceLocation = #_sourceLocation
    ) -> Outcome {
        sequence += 1
        return send(
            SessionCommand(session: session, sequence: sequence, acknowledgedBelow: sequence, key: key, command: command),
            location)
    }

    @discardableResult
    mutating func post(_ jobs: NewJob..., board: String = "default", _ location: SourceLocation = #_sourceLocation) -> [Job] {
        guard case .posted(let posted, _) = run(.post(board: board, jobs: jobs), location) else {
            Issue.record("the post was refused", sourceLocation: location)
            return []
        }
        return posted
    }

    mutating func claim(_ job: JobID, who: String = "w1", lease: UInt32? = nil) -> Outcome {
        run(.claim(board: board(of: job), job: job, who: who, leaseMilliseconds: lease))
    }

    mutating func next(
        _ count: UInt32 = 1, who: String = "w1", board: String = "default", priorities: JobPriorities = [], name: String? = nil
    ) -> [Job] {
        guard
            case .claimed(let jobs) = run(
                .claimNext(ClaimNext(board: board, who: who, count: count, priorities: priorities, name: name)))
        else { return [] }
        return jobs
    }

    mutating func abandon(_ job: JobID, delay: UInt64? = nil, failure: String? = nil, fence: UInt64? = nil) -> Outcome {
        run(
            .abandon(
                ClaimCredential(board: board(of: job), job: job, who: "w1", fence: fence), delayMilliseconds: delay,
                failure: failure))
    }

    mutating func consume(_ job: JobID, result: String? = nil, followUps: [NewJob] = []) -> Outcome {
        let credential = ClaimCredential(board: board(of: job), job: job, who: "w1")
        return run(.consume(credential, result: result.map { Array($0.utf8) }, followUps: followUps))
    }

    /// Checks that a job has just begun this backoff, which is exact only in format 1. Returns its real length.
    @discardableResult
    func expectBackoff(of job: JobID, _ full: Int64, _ location: SourceLocation = #_sourceLocation) -> Int64 {
        let length = (machine.job(job)?.notBefore?.milliseconds ?? time) - time
        let least = machine.format == .one ? full : full - full / 4
        #expect((least...full).contains(length), sourceLocation: location)
        return length
    }

    private func board(of job: JobID) -> String { machine.job(job)?.board ?? "default" }
}

/// Random values from a seed, so that a failure can be reproduced.
struct SeededRandom: RandomNumberGenerator {
    private var source: SplitMix64

    init(seed: UInt64) { source = SplitMix64(seed: seed) }

    mutating func next() -> UInt64 { source.next() }
    mutating func below(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &self) }
    mutating func chance(_ percent: Int) -> Bool { below(100) < percent }
    mutating func pick<T>(_ choices: [T]) -> T { choices[below(choices.count)] }
}

/// A job whose id is derived from a small number.
func newJob(_ number: UInt64, _ name: String = "n", _ change: (inout NewJob) -> Void = { _ in }) -> NewJob {
    var job = NewJob(id: jobID(number), name: name)
    change(&job)
    return job
}

// Most tests use one board.
extension ClaimCredential {
    init(job: JobID, who: String, fence: UInt64? = nil) {
        self.init(board: "default", job: job, who: who, fence: fence)
    }
}

extension Command {
    static func claim(job: JobID, who: String, leaseMilliseconds: UInt32?) -> Command {
        .claim(board: "default", job: job, who: who, leaseMilliseconds: leaseMilliseconds)
    }
}

func sessionKey(_ number: UInt64) -> SessionKey { SessionKey(high: 1, low: number) }

func jobID(_ number: UInt64) -> JobID { JobID(high: 0, low: number) }

extension Outcome {
    var code: JobboardError.Code? { error?.code }
    var error: JobboardError? { if case .refused(let error) = self { error } else { nil } }
    var job: Job? {
        switch self {
        case .changed(let job): job
        case .claimed(let jobs): jobs.first
        case .posted(let jobs, _): jobs.first
        default: nil
        }
    }
    var jobs: [Job] {
        switch self {
        case .claimed(let jobs), .posted(let jobs, _): jobs
        default: []
        }
    }
    var outcomes: [Outcome] { if case .exchanged(let outcomes) = self { outcomes } else { [] } }
    var duplicates: [Bool]? { if case .posted(_, let duplicates) = self { duplicates } else { nil } }
}

extension BoardMachine {
    /// The outcome of a command that has no effect; nil if the command must be applied.
    func foreseen(_ call: SessionCommand) -> Outcome? {
        switch precheck(call) {
        case .effect: nil
        case .none(let outcome): outcome
        case .answered: answeredBefore(RepeatedRequest(call))
        }
    }
}
