import BoardState
import Jobboard
import NodeEngine
import Primitives

/// The state of an `InMemoryJobBoard`: the boards, the calls that wait for a job, and the watchers.
struct InMemoryState: Sendable {
    static let closed = JobboardError(.closed, "the board was closed")
    /// The wall-clock time at which virtual time starts, in Unix milliseconds: 2026-01-01. Any other would do.
    private static let epoch: Int64 = 1_767_225_600_000

    /// A call that waits for a job until `deadline`.
    struct Waiting: Sendable {
        enum Query: Sendable {
            case claim(ClaimNext)
            /// Waits until this board has a claimable job.
            case claimable(String)
            /// Waits until this is true, and gets no job.
            case condition(@Sendable (BoardMachine) -> Bool)
        }

        var ticket: UInt64
        var query: Query
        var deadline: Duration
        var answer: @Sendable (Result<[Job], JobboardError>) -> Void
    }

    /// A session that owns claims, and until when it may be silent.
    private struct OpenSession: Sendable {
        var number: UInt64
        var key: SessionKey
        var worker: String
        var ttl: Duration
        var deadline: Duration
    }

    private struct Watcher: Sendable {
        var board: String?
        var continuation: AsyncThrowingStream<JobEvent, any Error>.Continuation
    }

    private static var limits: BoardLimits {
        var limits = BoardLimits.withoutFiles
        // A job beyond its rate would wait for a clock that stands still.
        limits.outputBytesPerSecond = .max
        return limits
    }

    private var machine = BoardMachine(limits: Self.limits)
    private var planner = SchedulePlanner(timeZoneFile: systemTimeZoneFile)
    private var now: Duration
    /// How far the board's date is ahead of the clock.
    private var skipped = Duration.zero
    private var session: UInt64 = 0
    private var sequence: UInt64 = 0
    private var sessions: UInt64 = 0
    private var owningSessions: [OpenSession] = []
    private var history: [JobEvent] = []
    private var waiting: [Waiting] = []
    private var watchers: [Watcher] = []
    /// Callers to resume after the lock is released.
    private var decided: [@Sendable () -> Void] = []
    private(set) var isClosed = false
    var skipsSleeps = false

    init(at now: Duration) {
        self.now = now
        machine.raise(to: .newest)
        beginBlock()
    }

    mutating func skip(_ duration: Duration) {
        skipped += .milliseconds(min(duration.clampedMilliseconds, BoardLimits().delayMilliseconds))
        move(to: now)
    }

    var date: JobTimestamp { timestamp(now) }

    /// Moves the date to the next timer before the target, if the workers have no jobs and all their claims wait. Returns whether
    /// they are idle at the target.
    mutating func jumpIfIdle(_ claims: [(worker: String, count: Int)], toward target: JobTimestamp) -> Bool {
        guard claims.allSatisfy({ isIdle($0.worker, claims: $0.count) }) else { return false }
        guard date < target else { return true }
        let leap = UInt64(max(1, min(target, machine.nextWake ?? target).milliseconds - date.milliseconds))
        _ = apply(.prolongClaims(milliseconds: leap))
        skip(.milliseconds(leap))
        return false
    }

    private func isIdle(_ worker: String, claims: Int) -> Bool {
        let open = waiting.count { if case .claim(let want) = $0.query { want.who == worker } else { false } }
        let slots = owningSessions.filter { $0.worker == worker }.compactMap { machine.owningSessionSlot(of: $0.key) }
        return open >= claims && slots.allSatisfy { machine.fences(ofSessionIn: $0).isEmpty }
    }

    mutating func takeDecided() -> [@Sendable () -> Void] {
        defer { decided.removeAll() }
        return decided
    }

    /// Advances the time to `moment`. Everything that is due before happens at its own time.
    mutating func move(to moment: Duration) {
        while let due = nextDeadline, due <= moment {
            now = max(now, due)
            beginBlock()
            expireSessions()
            fireSchedules()
            serve()
        }
        now = max(now, moment)
        beginBlock()
        serve()
    }

    /// The next time at which something ends by itself.
    private var nextDeadline: Duration? {
        let times = [machine.nextDeadline, machine.nextScheduleTime].compactMap { $0 }
        return (times.map { Duration.milliseconds($0.milliseconds - Self.epoch) - skipped } + owningSessions.map(\.deadline))
            .min()
    }

    private mutating func fireSchedules() {
        var steps = [ScheduleStep]()
        var planner = planner
        machine.forEachSchedule(dueBy: machine.now) { board, status in
            // The planner has accepted the timing before, and keeps its time zone.
            if let step = try? planner.step(of: status, on: board, at: machine.now) { steps.append(step) }
            return true
        }
        for step in steps { _ = apply(.stepSchedule(step)) }
    }

    mutating func answer(_ query: FlowQuery, on board: String) -> Result<FlowAnswer, JobboardError> {
        guard !isClosed else { return .failure(Self.closed) }
        do {
            return .success(try planner.answer(query, on: board, in: machine, at: machine.now))
        } catch {
            return .failure(error.reworded)
        }
    }

    /// Ends the sessions that were silent for too long, as a cluster's leader does.
    private mutating func expireSessions() {
        for session in owningSessions where session.deadline <= now { _ = apply(.expireSession(session.number)) }
        owningSessions.removeAll { $0.deadline <= now }
    }

    /// Opens a session that owns claims.
    mutating func openSession(_ key: SessionKey, worker: String, ttl: Duration) -> Result<UInt64, JobboardError> {
        let command = Command.openOwningSession(
            key, who: worker, ttlMilliseconds: UInt32(clamping: ttl.clampedMilliseconds))
        return run(command).map { outcome in
            guard case .sessionOpened(let number) = outcome else { preconditionFailure("\(outcome) for a new session") }
            owningSessions.append(OpenSession(number: number, key: key, worker: worker, ttl: ttl, deadline: now + ttl))
            return number
        }
    }

    /// Records a heartbeat, and returns the fences of the session's claims.
    mutating func heard(_ key: SessionKey) -> Result<[UInt64], JobboardError> {
        guard !isClosed else { return .failure(Self.closed) }
        guard let index = owningSessions.firstIndex(where: { $0.key == key }) else {
            return .failure(BoardMachine.owningSessionExpired.reworded)
        }
        owningSessions[index].deadline = now + owningSessions[index].ttl
        return .success(machine.owningSessionSlot(of: key).map { machine.fences(ofSessionIn: $0) } ?? [])
    }

    mutating func closeSession(_ key: SessionKey) -> Result<Void, JobboardError> {
        owningSessions.removeAll { $0.key == key }
        return run(.closeOwningSession(key)).map { _ in }
    }

    mutating func run(_ command: Command) -> Result<Outcome, JobboardError> {
        guard !isClosed else { return .failure(Self.closed) }
        if case .flow = command, let error = machine.validator.validate(command) ?? planner.refusal(ofTimingIn: command) {
            return .failure(error.reworded)
        }
        let outcome = apply(command)
        // A cluster spreads the dependants of a job over several entries.
        while let due = machine.nextDeadline, due <= machine.now { beginBlock() }
        serve()
        if case .refused(let error) = outcome { return .failure(error.reworded) }
        return .success(outcome)
    }

    func read<Answer>(_ answer: (BoardMachine) throws(JobboardError) -> Answer) throws(JobboardError) -> Answer {
        guard !isClosed else { throw Self.closed }
        do throws(JobboardError) {
            return try answer(machine)
        } catch {
            throw error.reworded
        }
    }

    /// Answers a call now if there is a claimable job, or when there is one; with no job when its deadline is over.
    mutating func wait(_ waiting: Waiting) {
        self.waiting.append(waiting)
        if isClosed { close() } else { serve() }
    }

    mutating func cancel(ticket: UInt64) {
        guard let index = waiting.firstIndex(where: { $0.ticket == ticket }) else { return }
        let answer = waiting.remove(at: index).answer
        let error = JobboardError(.cancelled, "the calling task was cancelled")
        decided.append { answer(.failure(error)) }
    }

    mutating func watch(
        _ board: String?, from position: UInt64?, _ continuation: AsyncThrowingStream<JobEvent, any Error>.Continuation
    ) {
        guard !isClosed else { return continuation.finish(throwing: Self.closed) }
        if let position {
            for event in history where event.position >= position && (board == nil || event.board == board) {
                continuation.yield(event)
            }
        }
        watchers.append(Watcher(board: board, continuation: continuation))
    }

    func history(of job: Job) -> JobHistory {
        JobHistory(events: history.filter { $0.job == job.id && $0.board == job.board })
    }

    mutating func close() {
        isClosed = true
        for waiting in waiting { decided.append { waiting.answer(.failure(Self.closed)) } }
        for watcher in watchers { decided.append { watcher.continuation.finish(throwing: Self.closed) } }
        waiting.removeAll()
        watchers.removeAll()
    }

    private func timestamp(_ moment: Duration) -> JobTimestamp {
        JobTimestamp(milliseconds: Self.epoch + Int64((moment + skipped).clampedMilliseconds))
    }

    private mutating func beginBlock() {
        var events: [JobEvent] = []
        machine.beginBlock(at: timestamp(now), events: &events)
        publish(events)
    }

    private mutating func apply(_ command: Command) -> Outcome {
        var events: [JobEvent] = []
        defer { publish(events) }
        var command = skipsSleeps ? command.skippingSleeps : command
        // As a client asks.
        command.stepSupport = max(command.stepSupport, .steps)
        // The board rules want a session, but no command is ever sent twice here. So if the session has expired, a new one will
        // do.
        for _ in 0..<2 {
            sequence += 1
            let call = SessionCommand(session: session, sequence: sequence, acknowledgedBelow: sequence, command: command)
            let outcome = machine.apply(call, events: &events)
            guard case .refused(let error) = outcome, error.isOfRequestSession else { return outcome }
            openSession()
        }
        preconditionFailure("a session that was just opened has expired")
    }

    private mutating func openSession() {
        sessions += 1
        sequence = 0
        let command = Command.openSession(SessionKey(high: 0, low: sessions), ttlMilliseconds: 3_600_000)
        var events: [JobEvent] = []
        let call = SessionCommand(session: 0, sequence: 1, acknowledgedBelow: 0, command: command)
        guard case .sessionOpened(let session) = machine.apply(call, events: &events) else {
            preconditionFailure("no session can be opened")
        }
        self.session = session
    }

    private mutating func publish(_ events: [JobEvent]) {
        history += events
        for event in events {
            for watcher in watchers where watcher.board == nil || watcher.board == event.board {
                watcher.continuation.yield(event)
            }
        }
    }

    /// Gives the waiting calls the jobs that there are, in the order of the calls.
    private mutating func serve() {
        var left: [Waiting] = []
        for waiting in waiting {
            let jobs: [Job]
            let isOver: Bool
            switch waiting.query {
            case .claim(let want):
                switch apply(.claimNext(want)) {
                case .claimed(let claimed):
                    jobs = claimed
                    isOver = !claimed.isEmpty
                case .refused(let error):
                    decided.append { waiting.answer(.failure(error.reworded)) }
                    continue
                default: preconditionFailure("unexpected response to a claim")
                }
            case .claimable(let board):
                // The caller only learns whether there is a job, so any job will do for the answer.
                isOver = machine.claimableCount(board: board) > 0
                jobs = isOver ? firstUnclaimed(on: board) : []
            case .condition(let isMet):
                isOver = isMet(machine)
                jobs = []
            }
            if isOver || waiting.deadline <= now {
                decided.append { waiting.answer(.success(jobs)) }
            } else {
                left.append(waiting)
            }
        }
        waiting = left
    }

    private func firstUnclaimed(on board: String) -> [Job] {
        (try? machine.jobs(JobsQuery(board: board, states: [.unclaimed], limit: 1)).jobs) ?? []
    }
}
