import BoardRules
import Consensus
import WireFormat

/// What a simulated client does with cancel, time limits, checkpoints, parents and finished jobs. It uses a board of its own,
/// which keeps one complete job in memory, and which `ResultCheck` judges from the log.
struct SimulatedResults {
    static let board = "results"
    static let group = "parts"
    /// In milliseconds. Much shorter than a lease.
    static let maxRun: Int64 = 400

    private var random: SplitMix64
    private var known: [JobID] = []
    private var held: [ClaimCredential] = []
    /// The jobs that it has consumed, and not purged for that reason, the oldest first.
    private var consumed: [JobID] = []
    private var isConfigured = false
    /// The question for the rest of a job's parents.
    var nextPage: FlowQuery?
    /// The last committed position when the present request began.
    var askedAt: UInt64 = 0
    /// The archive of finished jobs had a plan then.
    var hasArchive = false

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    static func details(of job: JobID) -> [UInt8] { Array("[\(job.high % 1000)]".utf8) }
    static func result(of job: JobID) -> [UInt8] { Array("\(job.low % 1000)".utf8) }

    /// Nil if the client is to work on another board.
    mutating func goal(as who: String) -> SimulatedClient.Goal? {
        guard random.below(2) == 0 else { return nil }
        if let query = nextPage.take() { return .result(.flow(board: Self.board, query)) }
        guard isConfigured else {
            var settings = BoardSettings()
            settings.keepComplete = 1
            settings.firstBackoff = .milliseconds(50)
            return .board(.configure(board: Self.board, settings, resets: false))
        }
        if random.below(3) > 0, let claim = held.popLast() { return .board(work(on: claim)) }
        // By then, some nodes have this job in other files than the mark.
        if hasArchive, consumed.count > 1, random.below(4) == 0 {
            return .board(.purge(board: Self.board, job: consumed.removeFirst()))
        }
        let dice = random.below(100)
        if dice < 20 || known.isEmpty { return .board(.post(board: Self.board, jobs: [newJob(), newJob()])) }
        let job = anyJob()
        switch dice {
        case ..<50: return .board(.claimNext(ClaimNext(board: Self.board, who: who, count: 2, leaseMilliseconds: 5000)))
        case ..<57: return .board(.cancel(board: Self.board, job: held.last?.job ?? job))
        case ..<62: return .board(.revive(board: Self.board, job: job))
        case ..<66: return .board(.purge(board: Self.board, job: job))
        case 66 where hasArchive:
            let filter = JobFilter([.state([.complete]), .group(Self.group)])
            return .board(.startBulk(BulkRequest(board: Self.board, filter: filter, action: .purge)))
        case ..<72 where hasArchive:
            var query = JobsQuery(board: Self.board, filter: JobFilter(), limit: 1 + Int(random.below(12)))
            query.isStored = true
            return .result(.jobs(query))
        case ..<85: return .result(.job(board: Self.board, job))
        default: return .result(.flow(board: Self.board, .parents(job, from: "", limit: 3)))
        }
    }

    mutating func took(_ outcome: Outcome) {
        switch outcome {
        case .done: isConfigured = true
        case .changed(let job) where job.state == .complete && random.below(2) == 0: consumed.append(job.id)
        case .posted(let jobs, _): known = (known + jobs.map(\.id)).suffix(10)
        case .claimed(let jobs):
            held += jobs.map { ClaimCredential(board: Self.board, job: $0.id, who: $0.owner ?? "", fence: $0.fence) }
            known = (known + jobs.map(\.id)).suffix(10)
        default: break
        }
    }

    private mutating func anyJob() -> JobID { known[Int(random.below(UInt64(known.count)))] }

    private mutating func work(on claim: ClaimCredential) -> Command {
        switch random.below(10) {
        case 0: return .abandon(claim, delayMilliseconds: nil, failure: nil)
        case 1, 2:
            // Otherwise the claim is left to reach its limit.
            if random.below(2) == 0 { held.append(claim) }
            return .extend(claim, leaseMilliseconds: 5000, checkpoint: random.below(6) == 0 ? [] : Array("\(random.next())".utf8))
        default: return .consume(claim, result: Self.result(of: claim.job), followUps: random.below(6) == 0 ? [newJob()] : [])
        }
    }

    /// Its time limit needs format 3, so the board has no older jobs.
    private mutating func newJob() -> NewJob {
        let id = JobID.random(using: &random)
        var job = NewJob(id: id, name: SimulatedClient.names[0], details: Self.details(of: id))
        job.maxRunMilliseconds = UInt64(Self.maxRun)
        switch random.below(8) {
        case 0, 1, 2: job.group = Self.group
        case 3: job.afterGroup = Self.group
        case 4 where !known.isEmpty: job.after = [anyJob(), anyJob()]
        default: break
        }
        if job.extras?.values.isWaiting == true, random.below(2) == 0 { job.afterFailed = .run }
        return job
    }
}
