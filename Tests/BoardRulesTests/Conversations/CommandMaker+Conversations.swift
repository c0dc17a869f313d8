import BoardRules
import Primitives

/// Commands that take a few chats through their lives, and that make any job emit or get requests.
extension CommandMaker {
    private static let thoughts = ["t0", "t1"]
    private static let waits = ["w0", "w1", "w2"]

    mutating func conversationCommand() -> Command {
        if random.chance(9), let job = trash.filter(\.isChat).suffix(3).randomElement(using: &random) { return revisit(job) }
        if random.chance(6), let job = live.filter({ $0.state == .claimed }).randomElement(using: &random) { return emit(job) }
        // The newest ones, so that each gets far.
        let chats = live.filter(\.isChat).sorted { $0.position > $1.position }.prefix(3)
        guard let job = chats.randomElement(using: &random), random.chance(84) else { return send() }
        if random.chance(3) { return .cancel(board: job.board, job: job.id) }
        guard job.state == .claimed else { return wake(job) }
        switch random.below(100) {
        case ..<40: return emit(job)
        case ..<76: return recordInChat(job)
        case ..<82:
            var want = StepRequest(job.credential, steps: [])
            want.unread = Self.waits.shuffled(using: &random).dropLast(random.below(2))
            return .workflow(.record(want))
        case ..<86:
            return .workflow(.continueWith(job.credential, details: [], unread: random.chance(50) ? Self.waits : []))
        case ..<90: return .abandon(job.credential, delayMilliseconds: 0, failure: random.pick(["again", nil]))
        default: return .consume(job.credential, result: nil, followUps: random.chance(25) ? [rival(of: job)] : [])
        }
    }

    private mutating func wake(_ job: Job) -> Command {
        if job.steps.contains(where: { $0.attemptOf != nil && $0.state == .pending }), random.chance(70) {
            if let id = operations.last, random.chance(40) { return .stepBulk(id, changes: 100) }
            let retry = BulkRequest(
                board: job.board, filter: JobFilter([.name(job.name), .failures(atLeast: 1)]), action: .retry)
            if random.chance(50) { return .startBulk(retry) }
            var changes = JobChanges()
            changes.notBefore = JobTimestamp(milliseconds: 0)
            return .set(board: job.board, job: job.id, changes)
        }
        if job.suspension != nil { return send() }
        if random.chance(4) {
            var other = rival(of: job)
            other.onConflict = job.key == nil ? .same : .replace
            return .post(board: job.board, jobs: [other])
        }
        return .claim(board: job.board, job: job.id, who: "w1", leaseMilliseconds: 9000, stepSupport: .attempts)
    }

    /// A job with the same key.
    private mutating func rival(of job: Job) -> NewJob {
        var other = freshJob()
        other.key = job.key
        if random.chance(70) { other.name = job.name }
        return other
    }

    private mutating func send() -> Command {
        if var want = asked, random.chance(12) {
            if random.chance(30) { want.value = Array("0".utf8) }
            return .workflow(.send(want))
        }
        var want = SignalRequest(
            board: board(), to: .post(chat()), name: random.pick(["go", "go", "go", "stop"]), value: Array("\(nextID)".utf8))
        if random.chance(25), let job = live.filter({ $0.isChat || !$0.steps.isEmpty }).suffix(6).randomElement(using: &random) {
            want.board = job.board
            want.recipient = .existing(random.chance(50) ? .job(job.id) : .key(job.key ?? "k1"))
        }
        if want.post == nil || random.chance(60) {
            want.request = "r\(nextID)"
            asked = want
        }
        return .workflow(.send(want))
    }

    /// Its key decides all but its id. Jobs of other names hold `k1`, some of them beyond their end.
    private mutating func chat() -> NewJob {
        var job = freshJob()
        job.name = Model.chatName
        job.key = random.pick(["c0", "c0", "c0", "c1", "c1", "k1", nil])
        if job.key == "k1" { job.onConflict = .same }
        if job.key == "c1" { job.onTrash = newJob(0, Model.hookName) }
        return job
    }

    /// Some batches repeat values, and some leave a gap.
    private mutating func emit(_ job: Job) -> Command {
        let known = emitted[job.fence ?? 0] ?? 0
        let first = random.chance(75) ? known : max(0, known + random.below(5) - 2)
        let step = random.chance(40) ? nil : random.pick(job.isChat ? Self.thoughts : ["s0", "s1"])
        let values = (0..<random.pick([0, 1, 1, 1, 2, 3])).map { offset in
            let topic = random.pick([
                "a", "a", "a", "a", "b", "b", OutputEntry.logTopic, step == nil ? "a" : EmitRequest.voidTopic,
            ])
            return EmitRequest.Value(topic, json: Array("\(first + offset)".utf8), step: random.chance(90) ? step : nil)
        }
        emitted[job.fence ?? 0] = max(known, first + values.count)
        let counts: [UInt8]? = step == nil && random.chance(85) ? Array("[\(first)]".utf8) : nil
        let claim = random.chance(95) ? job.credential : credential()
        return .workflow(
            .emit(EmitRequest(claim, first: UInt64(first), values: values, counts: counts, isFinal: random.chance(8))))
    }

    mutating func recordInChat(_ job: Job) -> Command {
        let thought = random.pick(Self.thoughts)
        let error = Array(random.pick(Model.errorTexts.keys.sorted()).utf8)
        var step = NewStep.wait(random.pick(Self.waits), timeout: random.pick([nil, 300, 3000]))
        switch random.below(10) {
        case 0, 1: step = .value(thought)
        case 2: step = NewStep(thought, .error(error))
        case 3, 4:
            step = NewStep(
                "a\(random.below(4))", .attempt(of: thought, error: error, delayMilliseconds: random.pick([nil, 9000])))
        case 5, 6:
            guard let wait = job.steps.filter({ $0.request != nil }).randomElement(using: &random) else { break }
            step = .value("$answer:\(wait.name)", "\(nextID)")
            step.answer = wait.request.map { StepAnswer(to: $0, refuses: random.chance(30)) }
        default: break
        }
        let suspends = random.chance(step.attemptOf != nil ? 70 : step.signal != nil ? 40 : 0)
        var want = StepRequest(job.credential, steps: [step], wait: suspends ? StepWait([step.name]) : nil)
        want.recordsErrors = step.attemptOf != nil
        return .workflow(.record(want))
    }
}

extension Job {
    var isChat: Bool { name == Model.chatName }
    fileprivate var credential: ClaimCredential { ClaimCredential(board: board, job: id, who: owner ?? "w1", fence: fence) }
}
