import Consensus
import BoardRules
import WireFormat

/// A client that has one request at a time, and repeats it with the same sequence number until it is answered. A request with an
/// idempotency key may also be repeated in a new session.
struct SimulatedClient {
    static let board = "default"
    /// Names of jobs. There are only a few, so that claims by name compete.
    static let names = ["work", "work-1", "work-2"]
    /// Every job's own lease, in milliseconds. The default is longer than a run waits for a claim whose client has died.
    static let jobLease: UInt32 = 3000
    let number: Int
    /// Changes when the client dies: its successor does not know which jobs it owned.
    var name: String { deaths == 0 ? "client-\(number)" : "client-\(number).\(deaths)" }
    private var deaths = 0
    var node: AskedNode
    /// The session's number in the cluster; 0 for none.
    var session: UInt64 = 0
    /// The session's number on this client's connections.
    private(set) var localSession: UInt64 = 0
    private(set) var token = SessionToken(high: 0, low: 0)
    var sequence: UInt64 = 0
    var goal: Goal?
    /// Each part of the present goal as it will appear in the history, if it will.
    private(set) var operations: [Operation?] = []
    var copies = RequestCopies()
    var jobs = KnownJobs()
    var choices = RareChoices()
    var bulk = SimulatedBulk()
    /// In runs with sessions that own claims.
    var owning: SimulatedSession?
    var idempotency = SimulatedKeys()

    /// Each write names its session, as for callers of a gateway. Otherwise the session is presented on the connection.
    var hasCallerSession: Bool { choices.exchanges?.hasCallerSession ?? false }

    init(number: Int, target: Int) {
        self.number = number
        node = AskedNode(number: target)
    }

    /// A new client without any knowledge takes its place.
    mutating func die() {
        deaths += 1
        session = 0
        sequence = 0
        owning?.ended()
        jobs = KnownJobs()
        bulk.last = nil
        endRequest()
        copies.number += 1
    }

    /// Chooses what to do next. `known` are jobs that any client tried to post. `format`: the cluster's.
    mutating func choose(_ random: inout SplitMix64, known: [JobID], format: DataFormat, at time: UInt64) {
        operations = []
        choices.exchanges?.isSupported = format >= .oldestServed
        if session == 0 { return openSession(&random) }
        // The engine that writes old data would take anything, so it gets only what every format has.
        guard format >= .oldestServed else {
            let chosen = (boardCommand() ?? bulk.command()).map(Goal.board) ?? owning?.choose() ?? jobGoal(&random, known: known)
            return begin(chosen, at: time)
        }
        let who = name
        var chosen =
            sideGoal() ?? (boardCommand() ?? bulk.command() ?? choices.flow?.command(as: who)).map(Goal.board)
            ?? owning?.choose() ?? jobGoal(&random, known: known)
        if isOperation(chosen), let count = choices.exchanges?.operationCount() {
            chosen = exchange(beginningWith: chosen, atMost: count, &random, known: known)
        }
        begin(chosen, at: time)
        if operations.contains(where: { $0?.changesBoard == true }) || chosen.isSignal { idempotency.chooseKey(for: who) }
    }

    /// Sometimes, something to do on the boards of results, workflows and chats.
    mutating func sideGoal() -> Goal? {
        let who = name
        return choices.results?.goal(as: who)
            ?? (choices.workflows?.command(as: who) ?? choices.chats?.command(as: who)).map(Goal.board)
    }

    /// Something to do with the jobs of the usual board.
    mutating func jobGoal(_ random: inout SplitMix64, known: [JobID]) -> Goal {
        let dice = random.below(100)
        if dice < 60, let claim = jobs.held.last { return holderGoal(claim, dice, &random) }
        if dice < 64, let stale = jobs.stale.take() {
            return random.below(2) == 0
                ? .consume(stale.job, fence: stale.fence, followUp: nil)
                : .extend(stale.job, fence: stale.fence, lease: 500, progress: nil)
        }
        if dice < 67, let trashed = jobs.trashed.take() { return random.below(3) > 0 ? .restore(trashed) : .purge(trashed) }
        if dice < 68, let consumed = jobs.consumed.take() {
            let claim = consumed.claim
            // With another follow-up it must be refused.
            return random.below(3) > 0
                ? .consume(claim.job, fence: claim.fence, followUp: followUp() ?? consumed.followUp) : .purge(claim.job)
        }
        if !known.isEmpty, dice >= 90 {
            let job = known[Int(random.below(UInt64(known.count)))]
            return random.below(3) == 0
                ? careGoal(job, &random) : [.owner(job), .show(job), .claim(job), .list][Int(random.below(4))]
        }
        if dice < 80, random.below(2) == 0 { return .post(newJob(&random)) }
        return .claimNext(count: 1 + UInt32(random.below(3)), lease: random.below(6) == 0 ? 8000 : 2000, name: nameToClaim())
    }

    /// Makes the present request again in a new session, as another process of the same caller would. Only for requests with an
    /// idempotency key, and only sometimes unless `always`: false if it does not.
    mutating func changeSession(always: Bool = false) -> Bool {
        guard let goal, var random = idempotency.changeSession(during: goal, always: always) else { return false }
        session = 0
        openSession(&random)
        return true
    }

    /// The cluster has opened a session. Returns whether a request goes on in it.
    mutating func opened(_ number: UInt64) -> Bool {
        session = number
        sequence = 0
        goal = idempotency.takeGoal()
        guard goal != nil else { return false }
        sequence = 1
        copies.addressed = AddressedTerm()
        copies.open = 0
        return true
    }

    private mutating func openSession(_ random: inout SplitMix64) {
        goal = .openSession
        localSession += 1
        choices.exchanges?.chooseSession()
        token = SessionToken(high: random.next(), low: random.next())
    }

    /// The request that gives the session its number on a connection.
    func presentation(sessionTTL: UInt32, resumed: Bool) -> Request {
        .session(local: localSession, token, ttlMilliseconds: sessionTTL, resumed: resumed)
    }

    /// What an operator may do with any job.
    private func careGoal(_ job: JobID, _ random: inout SplitMix64) -> Goal {
        switch random.below(8) {
        case 0, 1: .release(job, toTrash: random.below(4) == 0)
        case 2: .trash(job, fence: nil)
        case 3: .restore(job)
        case 4: .purge(job)
        default: .set(job, JobPriority.allCases[Int(random.below(5))])
        }
    }

    /// `claim`: the last one that the client holds.
    private mutating func holderGoal(_ claim: Operation.Claim, _ dice: UInt64, _ random: inout SplitMix64) -> Goal {
        if (38..<48).contains(dice) {
            let progress = claim.fence % 2 == 0 ? Array("\(claim.fence)".utf8) : nil
            return .extend(claim.job, fence: claim.fence, lease: 500 + UInt32(random.below(2000)), progress: progress)
        }
        jobs.held.removeLast()
        if dice < 38 { return .consume(claim.job, fence: claim.fence, followUp: followUp()) }
        jobs.stale = claim
        if dice < 49 { return .trash(claim.job, fence: claim.fence) }
        // Forget the job, so that its lease expires.
        guard dice < 56 else { return .owner(claim.job) }
        let failure = random.below(3) == 0 ? "it broke" : nil
        let delay = random.below(2) == 0 ? random.below(500) : nil
        if failure == nil, choices.exchanges?.isUnstarted() == true {
            return .abandonUnstarted(claim.job, fence: claim.fence, delay: delay)
        }
        return .abandon(claim.job, fence: claim.fence, delay: delay, failure: failure)
    }

    private mutating func nameToClaim() -> String? {
        guard let dice = choices.names?.below(6), dice < Self.names.count else { return nil }
        return Self.names[Int(dice)]
    }

    private func newJob(_ random: inout SplitMix64) -> NewJob {
        var details = Array(#"{"by":"\#(name)"}"#.utf8)
        if random.below(6) == 0 {
            // Long and incompressible, so that blocks span sectors and pages.
            let digits = (0..<20 + random.below(130)).map { _ in String(random.next(), radix: 16) }
            details = Array("\"\(digits.joined())\"".utf8)
        }
        let id = JobID.random(using: &random)
        let kind = choices.names == nil ? 0 : Int(id.low % UInt64(Self.names.count))
        var job = NewJob(id: id, name: Self.names[kind], details: details)
        if random.below(8) == 0 { job.delayMilliseconds = random.below(800) }
        job.leaseMilliseconds = Self.jobLease
        job.maxFailures = 1 + Int(random.below(3))
        // Small limits, since few leases expire in a run.
        let lost = Int(id.low >> 16 % 8)
        if lost < 4 { job.maxLostClaims = lost }
        if bulk.random != nil, id.high % 2 == 0 { job.tags = ["even"] }
        if choices.board != nil, id.low >> 24 % 4 == 0 {
            job.key = "key"
            job.onConflict = .replace
            job.delayMilliseconds = nil
            if id.low >> 26 % 2 == 0 { job.keyUntil = .claimed }
        }
        return job
    }

    /// Called after all faults have ended, to claim and consume all remaining jobs.
    mutating func chooseToDrain(_ random: inout SplitMix64, at time: UInt64, hasJobs: (_ board: String) -> Bool) {
        operations = []
        owning?.chooseToDrain()
        if session == 0 { return openSession(&random) }
        let who = name
        if hasJobs(SimulatedWorkflows.board), let command = choices.workflows?.commandToDrain(as: who) {
            return begin(.board(command), at: time)
        }
        if hasJobs(SimulatedChats.board), let command = choices.chats?.commandToDrain(as: who) {
            return begin(.board(command), at: time)
        }
        guard let claim = jobs.held.popLast() else { return begin(.claimNext(count: 4, lease: 5000, name: nil), at: time) }
        begin(.consume(claim.job, fence: claim.fence, followUp: nil), at: time)
    }

    /// Starts the goal's operations for the history and gives it a sequence number.
    private mutating func begin(_ goal: Goal, at time: UInt64) {
        self.goal = goal
        copies.addressed = AddressedTerm()
        copies.open = 0
        operations = goal.parts.map { operation(for: $0, called: time) }
        if command(for: goal) != nil { sequence += 1 }
    }

    mutating func endRequest() {
        goal = nil
        operations = []
        idempotency.endRequest()
    }

    /// The request for the present goal.
    func makeRequest(sessionTTL: UInt32) -> Request {
        var sending = Sending(term: node.term, isRepeated: copies.open > 0, waitMilliseconds: sequence % 4 == 0 ? 300 : 0)
        if hasCallerSession { sending.session = token }
        switch goal! {
        case .openSession where hasCallerSession:
            let open = Command.openSession(SessionKey(high: token.high, low: token.low), ttlMilliseconds: sessionTTL)
            return .write(SessionCommand(session: 0, sequence: 0, acknowledgedBelow: 0, command: open), sending)
        case .openSession: return presentation(sessionTTL: sessionTTL, resumed: false)
        case .list: return .read(.jobs(JobsQuery(board: Self.board, limit: 10)), fresh: true)
        case .result(let query): return .read(query, fresh: true)
        case .owner(let job): return .read(.owner(board: Self.board, job), fresh: true)
        case .show(let job): return .read(.job(board: Self.board, job), fresh: true)
        case let goal:
            guard let command = command(for: goal) else { preconditionFailure("\(goal) is neither a read nor a write") }
            let call = SessionCommand(
                session: hasCallerSession ? 0 : localSession, sequence: sequence, acknowledgedBelow: sequence,
                key: idempotency.key(for: command), command: command)
            return .write(call, sending)
        }
    }

    /// A copy was answered without an effect. If no other copy is in flight, a request refused as overloaded gets a new number.
    mutating func takeBack(isShed: Bool) {
        copies.open -= 1
        guard copies.open == 0 else { return }
        copies.addressed.noneIsLeft()
        guard isShed else { return }
        switch goal {
        // Callers' sessions have a smaller budget.
        case .openSession: choices.exchanges?.hasCallerSession = false
        case .openOwning, .closeOwning: break
        case let goal?: if command(for: goal) != nil { sequence += 1 }
        case nil: break
        }
    }
}
