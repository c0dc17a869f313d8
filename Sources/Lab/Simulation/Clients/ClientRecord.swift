import BoardState
import WireFormat

/// What the simulated clients asked for and were told.
struct ClientRecord {
    /// Each client's commands, by request number.
    private var calls: [[UInt64: SessionCommand]]
    /// Answers of requests that had an effect.
    private var outcomes: [CallKey: Outcome] = [:]
    /// The same by idempotency key.
    private var keyOutcomes: [IdempotencyKey.Name: Outcome] = [:]
    private(set) var history: [Operation] = []
    /// Requests whose clients were told that they had no effect. Never iterated, since a set's order varies between runs.
    private var withoutEffect: Set<CallKey> = []
    /// Jobs whose clients were told that they were posted.
    private(set) var postedJobs: [JobID] = []
    /// Jobs that a client posted or tried to post.
    private(set) var knownJobs: [JobID] = []
    /// The answers that the client of a `RoomTrial` has yet to take, by request number.
    var trialAnswers: [UInt64: Response] = [:]

    init(clients: Int) {
        calls = Array(repeating: [:], count: clients)
    }

    mutating func posts(_ job: JobID) { knownJobs.append(job) }
    mutating func posted(_ job: JobID) { postedJobs.append(job) }
    mutating func sent(_ call: SessionCommand, number: UInt64, by client: Int) { calls[client][number] = call }
    mutating func ended(_ operation: Operation) { history.append(operation) }

    /// The client was told that its request had no effect.
    mutating func hadNoEffect(_ call: CallKey) {
        // Requests that open a session have no number, and neither have the commands of leaders.
        if call.session != 0 { withoutEffect.insert(call) }
    }

    /// A request has one effect and one answer, however often it is sent.
    mutating func check(
        _ response: Response, to number: UInt64, of client: Int, _ coverage: inout Coverage
    ) throws(Violation) {
        guard var outcome = response.commandOutcome, let call = calls[client][number] else { return }
        let key = CallKey(session: call.session, sequence: call.sequence)
        switch outcome {
        case .claimed(let jobs) where jobs.isEmpty: return
        case .claimed, .changed, .bulk: break
        case .exchanged(let outcomes):
            let pairs = zip(outcomes, call.command.operations)
            guard pairs.contains(where: { $0.provesEffect(of: $1) }) else { return }
            outcome = .exchanged(pairs.map { $0.expanded(for: $1) })
        case .sessionOpened, .sessionClosed, .posted, .created, .done, .refused: return
        }
        if let name = call.key?.name {
            let earlier = keyOutcomes[name] ?? outcome
            guard outcome.isSameAnswer(as: earlier) else {
                throw Violation("requests with one idempotency key were answered \(earlier), then \(outcome)")
            }
            keyOutcomes[name] = earlier
        }
        if let earlier = outcomes[key] {
            coverage.add(.duplicatesAnswered)
            guard outcome.isSameAnswer(as: earlier) else {
                throw Violation("request \(call.sequence) of session \(call.session) was answered \(earlier), then \(outcome)")
            }
        } else {
            outcomes[key] = outcome
        }
    }

    /// If a client was told that a request had no effect, no late copy of it may have one.
    func checkLateCopies(_ reference: ReferenceBoard) throws(Violation) {
        for call in reference.effects where withoutEffect.contains(call.key) {
            throw Violation(
                "request \(call.key.sequence) of session \(call.key.session) was answered as having no effect, but entry "
                    + "\(call.index) of term \(call.term) applies it")
        }
    }
}

extension Outcome {
    fileprivate func provesEffect(of operation: Command) -> Bool {
        switch (self, operation) {
        // It may repeat an earlier consume.
        case (.changed, .consume): false
        // The job may have had all these steps.
        case (.changed, .workflow(.record(let want))): want.wait != nil
        case (.changed, .workflow(.windUp)): false
        case (.changed, _), (.created, _): true
        case (.claimed(let jobs), _): !jobs.isEmpty
        case (.posted(_, let duplicates), _): duplicates.contains(false)
        default: false
        }
    }
}
