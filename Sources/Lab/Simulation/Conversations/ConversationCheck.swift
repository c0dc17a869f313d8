import BoardState

/// Checks what is promised of messages, requests, output and the failures of steps, on the board of `SimulatedChats`. It works
/// out from the commands what each chat must have, and compares that with the machine after each.
struct ConversationCheck {
    private struct Message {
        let number: UInt64
        let request: String?
        /// The key of its post; nil if it came without one.
        let key: String?
        var hasStartedJob = false
    }

    private struct Chat {
        /// In its waits and then in its inbox.
        var messages: [Message] = []
        var startingMessages = 0
        /// The failed attempts that have yet to get their event, and all that were ever recorded, by fence and name.
        var unreported = 0
        var failures: Set<String> = []
        var isComplete = false
        var wasTrashed = false
        var output = OutputLedger()
        var follower: Follower?
    }

    // The order of the dictionaries and the set is never used.
    private var chats: [JobID: Chat] = [:]
    private var answers: [String: RequestStatus] = [:]
    private var sent: Set<UInt64> = []
    private var purged: Set<JobID> = []
    /// In the order in which they came.
    private(set) var jobs: [JobID] = []
    private(set) var requests: [String] = []
    /// Grows with each step, and with each job that ends.
    private(set) var progress = 0
    /// What the present command has touched, and what its consumed jobs have left.
    private var changed: [JobID] = []
    private var orphans: [(messages: [Message], isFutile: Bool)] = []
    /// If that is a restore: how many messages were in the job's inbox before.
    private var inboxBeforeRestore = 0
    /// Whether the budgets are so small that the oldest output may go.
    let mayLoseOldest: Bool

    init(limits: BoardLimits) { mayLoseOldest = limits.outputBytes < BoardLimits().outputBytes }

    /// To be called before any command. Returns whether `take` must follow: not for a repeat.
    mutating func begin(_ call: SessionCommand, in machine: BoardMachine) -> Bool {
        if case .workflow(.restore(let board, let id, _, _)) = call.command {
            inboxBeforeRestore = machine.job(id, on: board)?.signals.count ?? 0
        }
        return call.command.operations.contains { $0.facts.board == SimulatedChats.board } && !machine.wasAnswered(call)
    }

    /// `machine`: after the command.
    mutating func take(_ command: Command, _ outcome: Outcome, in machine: BoardMachine, _ coverage: inout Coverage)
        throws(Violation)
    {
        for (operation, outcome) in zip(command.operations, outcome.ofOperations) {
            guard operation.facts.board == SimulatedChats.board else { continue }
            if case .refused = outcome { continue }
            try take(operation: operation, outcome.expanded(for: operation), in: machine, &coverage)
        }
        for orphan in orphans { try findSuccessor(with: orphan.messages, isFutile: orphan.isFutile, in: machine, &coverage) }
        orphans = []
        for id in changed where !purged.contains(id) { try compare(id, with: machine, &coverage) }
        changed = []
    }

    private mutating func take(operation: Command, _ outcome: Outcome, in machine: BoardMachine, _ coverage: inout Coverage)
        throws(Violation)
    {
        if let id = operation.facts.job, chats[id] != nil { touch(id) }
        switch (operation, outcome) {
        case (.workflow(.send(let want)), .changed(let job)): try take(want, to: job.id, isNew: false, &coverage)
        case (.workflow(.send(let want)), .posted(let jobs, let duplicates)):
            try take(want, to: jobs[0].id, isNew: !duplicates[0], &coverage)
        case (_, .claimed(let jobs)):
            for job in jobs {
                touch(job.id)
                chats[job.id]?.output.claimed()
            }
        case (.workflow(.emit(let want)), _):
            guard
                machine.job(want.claim.job, on: want.claim.board).map({ $0.state == .claimed && $0.fence == want.claim.fence })
                    == true
            else { throw Violation("a worker that has lost its claim of job \(want.claim.job) can still emit") }
            try chats[want.claim.job]?.output.take(want, &coverage)
        case (.workflow(.record(let want)), _) where want.unread.isEmpty: take(want, &coverage)
        case (.workflow(.continueWith(let claim, let read, _, _)), _): try endRound(of: claim.job, read: read)
        case (.consume(let claim, let read, _), _) where chats[claim.job]?.isComplete == false:
            try consume(claim.job, read: read ?? [])
        case (.workflow(.restore(_, let id, let reset, _)), _) where reset != .keepSteps:
            if let job = machine.job(id, on: SimulatedChats.board) { self.reset(job) }
        case (.set(_, let id, _), _):
            let attempts = machine.job(id, on: SimulatedChats.board)?.steps.filter { $0.attemptOf != nil } ?? []
            guard !attempts.contains(where: { $0.state == .pending }) else {
                throw Violation("a step of job \(id) keeps its backoff")
            }
            if attempts.last?.until == machine.now { coverage.add(.stepBackoffsEnded) }
        case (.purge(_, let id), _): try purge(id, in: machine)
        default: break
        }
    }

    private mutating func touch(_ id: JobID) {
        if !changed.contains(id) { changed.append(id) }
        guard chats[id] == nil else { return }
        chats[id] = Chat(follower: Follower(OutputQuery(board: SimulatedChats.board, job: id), mayLoseOldest: mayLoseOldest))
        jobs.append(id)
    }

    // MARK: Messages and requests

    private mutating func take(_ want: SignalRequest, to id: JobID, isNew: Bool, _ coverage: inout Coverage) throws(Violation) {
        touch(id)
        if let earlier = want.request.flatMap({ answers[$0] }) {
            guard earlier.job == id, !isNew else { throw Violation("a repeated request goes to job \(id), not \(earlier.job)") }
            return coverage.add(.asksResumed)
        }
        let number = ChatValue.numbers(in: want.value)[0]
        // A purge makes the cluster forget a request.
        guard sent.insert(number).inserted || want.request != nil else { throw Violation("a message to job \(id) is sent twice") }
        chats[id]?.messages.append(Message(number: number, request: want.request, key: want.post?.key, hasStartedJob: isNew))
        if isNew { chats[id]?.startingMessages = 1 }
        if want.post != nil { coverage.add(.postsWithSignals) }
        guard let request = want.request else { return }
        answers[request] = RequestStatus(.pending, job: id)
        requests.append(request)
    }

    private mutating func take(_ want: StepRequest, _ coverage: inout Coverage) {
        let id = want.claim.job
        progress += 1
        chats[id]?.output.take(want)
        for step in want.steps {
            if step.isFailure, chats[id]?.failures.insert("\(want.claim.fence ?? 0) \(step.name)").inserted == true {
                chats[id]?.unreported += 1
            }
            guard let answer = step.answer else { continue }
            close(answer.request, as: answer.refuses ? .refused : .answered, step.value)
            coverage.add(.requestsAnswered)
        }
    }

    private mutating func close(_ request: String?, as state: RequestStatus.State = .unanswered, _ value: [UInt8] = []) {
        guard let request, let old = answers[request], old.state == .pending else { return }
        answers[request] = RequestStatus(state, job: old.job, value: value)
    }

    /// `read`: the handler's own list, which must be of the oldest messages.
    private mutating func endRound(of id: JobID, read: [UInt8]) throws(Violation) {
        let numbers = ChatValue.numbers(in: read)
        let messages = chats[id]?.messages ?? []
        guard messages.map(\.number).starts(with: numbers) else {
            throw Violation("job \(id) has read a message twice, out of order, or that was not sent to it")
        }
        for message in messages.prefix(numbers.count) { close(message.request) }
        chats[id]?.messages.removeFirst(numbers.count)
        chats[id]?.output.endRound()
    }

    private mutating func consume(_ id: JobID, read: [UInt8]) throws(Violation) {
        try endRound(of: id, read: read)
        guard let chat = chats[id] else { return }
        for message in chat.messages where message.key == nil { close(message.request) }
        let posted = chat.messages.filter { $0.key != nil }
        if !posted.isEmpty { orphans.append((posted, posted.count(where: \.hasStartedJob) == chat.startingMessages)) }
        chats[id]?.messages = []
        chats[id]?.isComplete = true
    }

    private mutating func findSuccessor(
        with messages: [Message], isFutile: Bool, in machine: BoardMachine, _ coverage: inout Coverage
    )
        throws(Violation)
    {
        let query = JobsQuery(board: SimulatedChats.board, states: [.unclaimed, .claimed, .trashed], limit: 10_000)
        let all = ((try? machine.jobs(query).jobs) ?? []).compactMap { machine.job($0.id, on: $0.board) }
        guard let job = all.first(where: { $0.messages.contains(messages[0].number) }), job.key == messages[0].key else {
            throw Violation("a message that came with a post is lost: no successor with its key has it")
        }
        guard (job.state == .trashed) == isFutile else {
            throw Violation(
                "successor \(job.id) is \(job.state.name), after a job that has read \(isFutile ? "no" : "a") message")
        }
        coverage.add(isFutile ? .futileSuccessors : .successors)
        touch(job.id)
        chats[job.id]?.startingMessages = messages.count
        for var message in messages {
            message.hasStartedJob = true
            chats[job.id]?.messages.append(message)
            if let request = message.request, answers[request]?.state == .pending {
                answers[request] = RequestStatus(.pending, job: job.id)
            }
        }
    }

    /// The operator has chosen to drop steps, with the messages that they had taken. No message in the inbox goes.
    private mutating func reset(_ job: Job) {
        let messages = chats[job.id]?.messages ?? []
        let kept = job.messages.count - job.signals.count
        let taken = messages.count - inboxBeforeRestore
        guard kept <= taken else { return }
        for message in messages[kept..<taken] { close(message.request) }
        chats[job.id]?.messages.removeSubrange(kept..<taken)
        chats[job.id]?.output.reset(keeping: Array(job.steps))
    }

    private mutating func purge(_ id: JobID, in machine: BoardMachine) throws(Violation) {
        guard purged.insert(id).inserted else { return }
        let page = try? machine.output(OutputQuery(board: SimulatedChats.board, job: id), at: machine.now)
        guard page?.entries.isEmpty != false else { throw Violation("job \(id) is purged, and its output is still there") }
        for request in requests where answers[request]?.job == id {
            guard machine.status(ofChatRequest: request) == nil else {
                throw Violation("job \(id) is purged, but not its requests")
            }
            answers[request] = nil
        }
    }

    private mutating func compare(_ id: JobID, with machine: BoardMachine, _ coverage: inout Coverage) throws(Violation) {
        guard var chat = chats[id] else { return }
        let job = machine.job(id, on: SimulatedChats.board)
        guard job?.messages ?? [] == chat.messages.map(\.number) else {
            throw Violation("job \(id) has the messages \(job?.messages ?? []), not \(chat.messages.map(\.number))")
        }
        for request in requests {
            guard let due = answers[request], due.job == id else { continue }
            let isTrashed = due.state == .pending && job?.state == .trashed
            let found = machine.status(ofChatRequest: request)
            guard found == (isTrashed ? RequestStatus(.trashed, job: id) : due) else {
                throw Violation("a request to job \(id) is \(found?.state.name ?? "unknown"), and should be \(due)")
            }
        }
        while let query = chat.follower?.query, let page = try? machine.output(query, at: machine.now) {
            try chat.follower?.take(page, chat.output, &coverage)
            if page.cursor == query.after { break }
        }
        try chat.follower?.checkWhole(chat.output)
        chats[id] = chat
    }

    // MARK: Events

    mutating func take(_ event: JobEvent, isFailureOfStep: Bool, in machine: BoardMachine, _ coverage: inout Coverage)
        throws(Violation)
    {
        guard event.board == SimulatedChats.board, let id = event.job else { return }
        if event.kind == .consumed || event.kind == .trashed { progress += 1 }
        if event.kind == .trashed { chats[id]?.wasTrashed = true }
        if event.kind == .purged { try purge(id, in: machine) }
        guard isFailureOfStep else { return }
        guard chats[id]?.unreported ?? 0 > 0 else {
            throw Violation("event \(event.position) reports a failure that no step of job \(id) has had")
        }
        chats[id]?.unreported -= 1
        coverage.add(.stepsFailed)
    }

    func endEntry() throws(Violation) {
        for id in jobs where chats[id]?.unreported ?? 0 > 0 { throw Violation("a failed attempt of job \(id) has no event") }
    }

    // MARK: Answers

    /// A client was told this outcome. `mayBeShort`: of memory or disk, so that the cluster may leave values out.
    func check(_ outcome: Outcome, of command: Command, mayBeShort: Bool) throws(Violation) {
        if case .refused = outcome { return }
        switch command {
        case .workflow(.send(let want)) where !sent.contains(ChatValue.numbers(in: want.value)[0]):
            throw Violation("a message is acknowledged, but not in the log")
        case .workflow(.emit(let want)) where !mayBeShort:
            let stored = chats[want.claim.job]?.output.items.map(\.value) ?? []
            guard want.values.allSatisfy(stored.contains) else { throw Violation("a value is acknowledged, but not in the log") }
        default: break
        }
    }

    /// A node has answered a follower. Returns whether following ends.
    func check(_ page: OutputPage, for follower: inout Follower, _ coverage: inout Coverage) throws(Violation) -> Bool {
        let id = follower.query.job
        guard let chat = chats[id], !purged.contains(id) else { return true }
        try follower.take(page, chat.output, &coverage)
        guard let state = page.unknownJobsDroppedThrough == nil ? page.entries.last?.state : .complete else { return false }
        guard state == .complete ? chat.isComplete : chat.wasTrashed else {
            throw Violation("a follower is told that job \(id) is \(state.name), which it has never been")
        }
        if state == .complete { try follower.checkWhole(chat.output) }
        return true
    }

    /// A node has answered an asker; nil if it doesn't know the request. The node may be behind the log, but no answer changes.
    func check(_ status: RequestStatus?, of request: String) throws(Violation) {
        guard let due = answers[request], requests.count(where: { $0 == request }) == 1 else { return }
        let isOpen = status.map { $0.state == .pending || $0.state == .trashed && chats[$0.job]?.wasTrashed == true } ?? false
        guard isOpen || status == due else {
            throw Violation("an asker is told \(status.map { "\($0)" } ?? "nothing"), and the log has \(due)")
        }
    }
}

extension Job {
    fileprivate var messages: [UInt64] {
        let taken = steps.filter { $0.kind == .signal && $0.state == .done }
        return (taken.map(\.value) + signals.map(\.value)).flatMap(ChatValue.numbers)
    }
}

extension [JobEvent] {
    /// The positions of the failures of steps among an entry's events. `records`: those of the commands that record steps, each
    /// of which ends with another event of its claim.
    func failuresOfSteps(within records: [ClosedRange<UInt64>]) -> Set<UInt64> {
        let ends = filter { [.extended, .suspended, .abandoned].contains($0.kind) }
        let failures = filter { event in
            event.kind == .failed && records.contains { $0.contains(event.position) }
                && ends.contains { $0.position > event.position && $0.fence == event.fence }
        }
        return Set(failures.map(\.position))
    }
}

extension BoardMachine {
    func status(ofChatRequest id: String) -> RequestStatus? {
        try? status(of: RequestKey(board: SimulatedChats.board, id: id), at: now)
    }
}
