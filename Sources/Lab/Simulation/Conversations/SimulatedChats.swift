import BoardRules
import Consensus

/// What a simulated client does with chats: it sends them messages and requests, runs them, and acts as their operator. It uses
/// a board of its own, which `ConversationCheck` judges from the log.
struct SimulatedChats {
    static let board = "chats"
    static let name = "chat"

    private var random: SplitMix64
    private var known: [JobID] = []
    private var trashed: JobID?
    /// The last job that the client saw suspended after a failed attempt.
    private var failing: JobID?
    /// A request that the client will make again, as after a crash.
    private var repeated: SignalRequest?
    private var run: ChatRun?

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    /// Nil if the client is to work on another board.
    mutating func command(as who: String) -> Command? {
        guard random.below(4) > 0 else { return nil }
        if random.below(12) == 0, let want = repeated.take() {
            let id = JobID.random(using: &random)
            return want.mappingPost { job in
                var job = job
                job.id = id
                return job
            }
        }
        if let job = failing.take(), random.below(4) > 0 {
            var changes = JobChanges()
            changes.notBefore = JobTimestamp(milliseconds: 0)
            return .set(board: Self.board, job: job, changes)
        }
        if let command = run?.next, random.below(8) > 0 { return command }
        let dice = random.below(100)
        guard dice >= 24, !known.isEmpty else { return send(to: .post(chat())) }
        let job = known[Int(random.below(UInt64(known.count)))]
        switch dice {
        case ..<29: return send(to: .existing(random.below(2) == 0 ? .job(job) : .key("chat 0")))
        case ..<32: return .cancel(board: Self.board, job: job)
        case ..<34: return .release(board: Self.board, job: job, reason: "taken away", toTrash: false)
        case ..<36: return .purge(board: Self.board, job: known[0])
        case ..<44:
            guard let job = trashed.take() else { fallthrough }
            return .purge(board: Self.board, job: job)
        case ..<70:
            guard let job = trashed.take() else { fallthrough }
            let resets: [StepReset] = [.keepSteps, .keepSteps, .fromStep("think 0"), .afresh]
            return .workflow(.restore(board: Self.board, job: job, resets[Int(random.below(4))], revives: false))
        default: return run?.next ?? claimNext(as: who)
        }
    }

    /// The same after all faults have ended: it only works.
    mutating func commandToDrain(as who: String) -> Command? { run?.next ?? (random.below(2) == 0 ? claimNext(as: who) : nil) }

    mutating func took(_ outcome: Outcome, of command: Command) {
        run?.took(outcome, of: command)
        switch outcome {
        case .posted(let jobs, _):
            know(jobs)
            if case .workflow(.send(let want)) = command, want.request != nil, repeated == nil { repeated = want }
        case .claimed(let jobs):
            know(jobs)
            if let job = jobs.first, !job.isPartial, !job.isGone { run = ChatRun(job, seed: random.next()) }
        case .changed(let job) where job.state == .trashed: trashed = job.id
        case .changed(let job) where job.suspension?.step.kind == .sleep: failing = job.id
        default: break
        }
    }

    private mutating func know(_ jobs: [Job]) { known = (known + jobs.map(\.id).filter { !known.contains($0) }).suffix(3) }

    private func claimNext(as who: String) -> Command {
        var want = ClaimNext(board: Self.board, who: who, count: 1, leaseMilliseconds: 1200)
        want.stepSupport = .attempts
        return .claimNext(want)
    }

    private mutating func chat() -> NewJob {
        // Some details count as large.
        let details = ChatValue.json((0..<(random.below(4) == 0 ? 12 : 1)).map { _ in random.next() })
        var job = NewJob(id: JobID.random(using: &random), name: Self.name, details: details)
        job.key = "chat \(random.below(4))"
        // If memory is too short for its steps, lost claims end it.
        job.maxLostClaims = 3
        return job
    }

    /// Its value is unique.
    private mutating func send(to recipient: SignalRequest.Recipient) -> Command {
        let number = random.next()
        var want = SignalRequest(board: Self.board, to: recipient, name: ChatRun.signal, value: ChatValue.json([number]))
        if want.post == nil || random.below(2) == 0 { want.request = "\(number)" }
        return .workflow(.send(want))
    }
}
