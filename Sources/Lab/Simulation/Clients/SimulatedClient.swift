import Consensus
import BoardRules
import WireFormat

/// A client that has one request at a time, and repeats it with the same sequence number until it is answered. A request with an
/// idempotency key may also be repeated in a new session.
struct SimulatedClient {
    enum Goal {
        case openSession
        case post(NewJob)
        case claim(JobID)
        case claimNext(count: UInt32, lease: UInt32, name: String?)
        case extend(JobID, fence: UInt64, lease: UInt32, progress: [UInt8]?)
        case abandon(JobID, fence: UInt64, delay: UInt64?, failure: String?)
        case consume(JobID, fence: UInt64, followUp: NewJob?)
        /// `fence`: nil for a job that the client has not claimed.
        case trash(JobID, fence: UInt64?)
        case restore(JobID)
        case purge(JobID)
        case set(JobID, JobPriority)
        case release(JobID, toTrash: Bool)
        /// A command that is not in the history: a pause, its end, settings, or one for another board.
        case board(Command)
        /// A read of `SimulatedResults`.
        case result(Query)
        case owner(JobID)
        case show(JobID)
        case list
        /// Opens or closes a session that owns claims.
        case openOwning(SessionToken, ttl: UInt32)
        case closeOwning(SessionToken)
    }

    static let board = "default"
    /// Names of jobs. There are only a few, so that claims by name compete.
    static let names = ["work", "work-1", "work-2"]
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
    /// The present goal as it will appear in the history.
    var operation: Operation?
    var copies = RequestCopies()
    var jobs = KnownJobs()
    var choices = RareChoices()
    var bulk = SimulatedBulk()
    /// In runs with sessions that own claims.
    var owning: SimulatedSession?
    var idempotency = SimulatedKeys()

    init(number: Int, target: Int) {
        self.number = number
        node = AskedNode(number: target)
    }

    /// A new client without any knowledge takes its place.
    mutating func die() {
        deaths += 1
        (session, sequence, goal, operation) = (0, 0, nil, nil)
        owning?.ended()
        (jobs, bulk.last) = (KnownJobs(), nil)
        idempotency.endRequest()
        copies.number += 1
    }

    /// Chooses what to do next. `known` are jobs that any client tried to post.
    mutating func choose(_ random: inout SplitMix64, known: [JobID], sessionTTL: UInt32, at time: UInt64) {
        operation = nil
        if session == 0 { return openSession(&random) }
        let who = name
        if let chosen = choices.results?.goal(as: who) {
            goal = chosen
            return begin(at: time)
        }
        if let command = boardCommand() ?? bulk.command() ?? choices.flow?.command(as: who) {
            goal = .board(command)
            return begin(at: time)
        }
        if let chosen = owning?.choose() {
            goal = chosen
            return begin(at: time)
        }
        let dice = random.below(100)
        if let offset = jobs.held.indices.last, dice < 60 {
            holderGoal(jobs.held[offset], offset, dice, &random)
        } else if let stale = jobs.stale, dice < 64 {
            goal =
                random.below(2) == 0
                ? .consume(stale.job, fence: stale.fence, followUp: nil)
                : .extend(stale.job, fence: stale.fence, lease: 500, progress: nil)
            jobs.stale = nil
        } else if let trashed = jobs.trashed, dice < 67 {
            goal = random.below(3) > 0 ? .restore(trashed) : .purge(trashed)
            jobs.trashed = nil
        } else if let consumed = jobs.consumed, dice < 68 {
            let claim = consumed.claim
            // With another follow-up it must be refused.
            goal =
                random.below(3) > 0
                ? .consume(claim.job, fence: claim.fence, followUp: followUp() ?? consumed.followUp) : .purge(claim.job)
            jobs.consumed = nil
        } else if !known.isEmpty, dice >= 90 {
            let job = known[Int(random.below(UInt64(known.count)))]
            goal =
                random.below(3) == 0
                ? careGoal(job, &random) : [.owner(job), .show(job), .claim(job), .list][Int(random.below(4))]
        } else if dice < 80, random.below(2) == 0 {
            goal = .post(newJob(&random))
        } else {
            goal = .claimNext(count: 1 + UInt32(random.below(3)), lease: random.below(6) == 0 ? 8000 : 2000, name: nameToClaim())
        }
        begin(at: time)
        if let operation, operation.changesBoard { idempotency.chooseKey(for: name) }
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
        (session, sequence, goal) = (number, 0, idempotency.takeGoal())
        guard goal != nil else { return false }
        (sequence, copies.addressed, copies.open) = (1, AddressedTerm(), 0)
        return true
    }

    private mutating func openSession(_ random: inout SplitMix64) {
        goal = .openSession
        localSession += 1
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

    private mutating func holderGoal(_ claim: Operation.Claim, _ offset: Int, _ dice: UInt64, _ random: inout SplitMix64) {
        if dice < 38 {
            goal = .consume(claim.job, fence: claim.fence, followUp: followUp())
            jobs.held.remove(at: offset)
        } else if dice < 48 {
            let progress = claim.fence % 2 == 0 ? Array("\(claim.fence)".utf8) : nil
            goal = .extend(claim.job, fence: claim.fence, lease: 500 + UInt32(random.below(2000)), progress: progress)
        } else if dice < 49 {
            goal = .trash(claim.job, fence: claim.fence)
            jobs.held.remove(at: offset)
            jobs.stale = claim
        } else if dice < 56 {
            let failure = random.below(3) == 0 ? "it broke" : nil
            goal = .abandon(
                claim.job, fence: claim.fence, delay: random.below(2) == 0 ? random.below(500) : nil, failure: failure)
            jobs.held.remove(at: offset)
            jobs.stale = claim
        } else {
            // Forget the job, so that its lease expires.
            jobs.held.remove(at: offset)
            jobs.stale = claim
            goal = .owner(claim.job)
        }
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
        job.leaseMilliseconds = 3000
        job.maxFailures = 1 + Int(random.below(3))
        // Small limits, since few leases expire in a run.
        let lost = Int(id.low >> 16 % 8)
        if lost < 4 { job.maxLostClaims = lost }
        if bulk.random != nil, id.high % 2 == 0 { job.tags = ["even"] }
        if choices.board != nil, id.low >> 24 % 4 == 0 {
            (job.key, job.onConflict, job.delayMilliseconds) = ("key", .replace, nil)
            if id.low >> 26 % 2 == 0 { job.keyUntil = .claimed }
        }
        return job
    }

    /// Called after all faults have ended, to claim and consume all remaining jobs.
    mutating func chooseToDrain(_ random: inout SplitMix64, at time: UInt64) {
        operation = nil
        owning?.chooseToDrain()
        if session == 0 {
            openSession(&random)
        } else if let claim = jobs.held.popLast() {
            goal = .consume(claim.job, fence: claim.fence, followUp: nil)
        } else {
            goal = .claimNext(count: 4, lease: 5000, name: nil)
        }
        if session != 0 { begin(at: time) }
    }

    /// Starts the goal's operation for the history and gives it a sequence number.
    private mutating func begin(at time: UInt64) {
        (copies.addressed, copies.open) = (AddressedTerm(), 0)
        func operation(_ action: Operation.Action, _ job: JobID?) -> Operation {
            var operation = Operation(client: name, action, jobs: job.map { [$0] } ?? [], called: time)
            operation.who = name
            return operation
        }
        var new: Operation
        switch goal! {
        case .openSession, .list, .result: return
        case .openOwning, .closeOwning, .board:
            sequence += 1
            return
        case .post(let job):
            new = operation(.post, job.id)
            new.board = Self.board
            new.isDelayed = job.delayMilliseconds != nil
        case .claim(let job): new = operation(.claim, job)
        case .claimNext(_, let lease, let wanted):
            new = operation(.claimNext, nil)
            new.board = Self.board
            // A claim that a session owns can end at any time, as far as the history tells. `SessionCheck` knows more.
            new.leaseMilliseconds = owning?.secret == nil ? UInt64(lease) : nil
            // A pause can keep back what is ready.
            new.isFiltered = wanted != nil || choices.board != nil
        case .extend(let job, let fence, let lease, _):
            new = operation(.extend, job)
            new.fence = fence
            new.leaseMilliseconds = owning?.fences.contains(fence) == true ? nil : UInt64(lease)
        case .abandon(let job, let fence, let delay, let failure):
            new = operation(.abandon, job)
            (new.fence, new.isDelayed) = (fence, delay != nil || failure != nil)
        case .consume(let job, let fence, _):
            new = operation(.consume, job)
            new.fence = fence
        case .trash(let job, let fence):
            new = operation(.trash, job)
            new.fence = fence
        case .restore(let job): new = operation(.restore, job)
        case .purge(let job): new = operation(.purge, job)
        case .set(let job, _): new = operation(.set, job)
        case .release(let job, _): new = operation(.release, job)
        case .owner(let job): new = operation(.owner, job)
        case .show(let job): new = operation(.show, job)
        }
        if new.changesBoard { sequence += 1 }
        self.operation = new
    }

    /// The request for the present goal.
    func makeRequest(sessionTTL: UInt32) -> Request {
        let command: Command
        switch goal! {
        case .openSession: return presentation(sessionTTL: sessionTTL, resumed: false)
        case .list: return .read(.jobs(JobsQuery(board: Self.board, limit: 10)), fresh: true)
        case .result(let query): return .read(query, fresh: true)
        case .owner(let job): return .read(.owner(board: Self.board, job), fresh: true)
        case .show(let job): return .read(.job(board: Self.board, job), fresh: true)
        case .post(let job): command = .post(board: Self.board, jobs: [job])
        case .claim(let job): command = .claim(board: Self.board, job: job, who: name, leaseMilliseconds: nil)
        case .claimNext(let count, let lease, let wanted):
            command = .claimNext(
                ClaimNext(
                    board: Self.board, who: name, count: count, leaseMilliseconds: lease, name: wanted, session: owning?.secret))
        case .extend(let job, let fence, let lease, let progress):
            command = .extend(
                ClaimCredential(board: Self.board, job: job, who: name, fence: fence), leaseMilliseconds: lease,
                progress: progress)
        case .abandon(let job, let fence, let delay, let failure):
            command = .abandon(
                ClaimCredential(board: Self.board, job: job, who: name, fence: fence), delayMilliseconds: delay, failure: failure)
        case .consume(let job, let fence, let followUp):
            command = .consume(
                ClaimCredential(board: Self.board, job: job, who: name, fence: fence), result: nil,
                followUps: followUp.map { [$0] } ?? [])
        case .board(let wanted): command = wanted
        case .trash(let job, let fence):
            command = .trash(ClaimCredential(board: Self.board, job: job, who: name, fence: fence), reason: "no use")
        case .restore(let job): command = .restore(board: Self.board, job: job)
        case .purge(let job): command = .purge(board: Self.board, job: job)
        case .set(let job, let priority):
            var changes = JobChanges()
            (changes.priority, changes.notBefore) = (priority, JobTimestamp(milliseconds: 0))
            command = .set(board: Self.board, job: job, changes)
        case .release(let job, let toTrash):
            command = .release(board: Self.board, job: job, reason: "taken away", toTrash: toTrash)
        case .openOwning(let token, let ttl):
            command = .openOwningSession(
                SessionKey(high: token.high, low: token.low), who: name, ttlMilliseconds: ttl)
        case .closeOwning(let token): command = .closeOwningSession(SessionKey(high: token.high, low: token.low))
        }
        let call = SessionCommand(
            session: localSession, sequence: sequence, acknowledgedBelow: sequence, key: idempotency.key(for: command),
            command: command)
        return .write(
            call, Sending(term: node.term, isRepeated: copies.open > 0, waitMilliseconds: sequence % 4 == 0 ? 300 : 0))
    }

    /// A copy was answered without an effect. If no other copy is in flight, a request refused as overloaded gets a new number.
    mutating func takeBack(isShed: Bool) {
        copies.open -= 1
        guard copies.open == 0 else { return }
        copies.addressed.noneIsLeft()
        if isShed, case .board = goal { sequence += 1 }
        if isShed, operation?.changesBoard == true { sequence += 1 }
    }
}

extension SimulatedClient.Goal {
    /// A post whose key another job has may change that job, and says that it posted nothing.
    var mayChangeAnotherJob: Bool { if case .post(let job) = self { job.onConflict != .same } else { false } }
}
