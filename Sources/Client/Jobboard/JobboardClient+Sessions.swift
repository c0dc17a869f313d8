public import BoardRules
import WireFormat

// Sessions that own claims, and the entities that they register.
extension JobboardClient {
    /// Opens a session that can own claims. Send a heartbeat at least every third of its time to live.
    /// - Parameters:
    ///   - worker: a name for people, such as that of the process.
    ///   - ttl: how long the session may be silent, from 1 s to 24 h.
    /// - Throws: `invalid_argument`, `overloaded`.
    public func openSession(worker: String, ttl: Duration, timeout: Duration? = nil) async throws(JobboardError) -> JobSession {
        let token = SessionToken(high: .random(in: 0...(.max)), low: .random(in: 0...(.max)))
        let command = Command.openOwningSession(
            SessionKey(high: token.high, low: token.low), who: worker,
            ttlMilliseconds: UInt32(clamping: ttl.clampedMilliseconds))
        let number = try await session(of: command, timeout: timeout)
        return JobSession(number: number, worker: worker, ttl: ttl, token: token)
    }

    /// Says that the session lives. If this returns, its claims last at least for its time to live from when the call began. It
    /// costs the cluster no log entry.
    /// - Returns: the fences of the claims that the session owns. One that is missing was taken away, by `jobboard release` or
    ///   by its own worker.
    /// - Throws: `session_expired` if the session has ended, or is about to: its claims are lost.
    @discardableResult
    public func sendHeartbeat(of session: JobSession, timeout: Duration? = nil) async throws(JobboardError) -> [UInt64] {
        try await sendHeartbeat(of: session.token, timeout: timeout).fences
    }

    /// A heartbeat of a session of which only the token is known. Also returns its number, time to live and jobs.
    package func sendHeartbeat(
        of token: SessionToken, timeout: Duration? = nil
    ) async throws(JobboardError) -> (session: UInt64, ttl: Duration, fences: [UInt64], jobs: [ClaimedJob]) {
        let response = try await ask(.heartbeat(token), timeout: timeout).response()
        guard case .alive(let number, let milliseconds, let fences, let jobs) = response else { throw .unexpectedResponse }
        return (number, .milliseconds(milliseconds), fences, jobs)
    }

    /// Ends a session and gives all its claims back at once, which does not count as a failure. Closing it again has no effect.
    public func closeSession(_ session: JobSession, timeout: Duration? = nil) async throws(JobboardError) {
        guard case .sessionClosed = try await outcome(of: .closeOwningSession(session.secret), timeout: timeout) else {
            throw .unexpectedResponse
        }
    }

    /// Claims one particular job for a session.
    /// - Parameters:
    ///   - worker: the name under which the job is claimed; extending, abandoning and consuming it need the same name.
    ///   - session: owns the claim, which has no lease. A session owns at most 1000 claims.
    /// - Throws: the errors of a claim with a lease, `session_expired`, and `overloaded` if the session owns too much.
    public func claim(
        _ id: JobID, worker: String, session: JobSession, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> Job {
        let command = Command.claim(
            board: board ?? self.board, job: id, who: worker, leaseMilliseconds: nil, session: session.secret,
            stepSupport: stepSupport)
        guard case .claimed(let jobs) = try await outcome(of: command, timeout: timeout), let job = jobs.first else {
            throw .unexpectedResponse
        }
        try await check(job, isOwnedBy: session, timeout: timeout)
        return job
    }

    /// Claims the first claimable jobs for a session; see `claimNext` with a lease.
    /// - Parameter session: owns the claims, which have no lease.
    /// - Throws: `invalid_argument`, `session_expired`, `overloaded`.
    public func claimNext(
        worker: String, count: Int = 1, wait: Duration = .zero, session: JobSession, priorities: JobPriorities = [],
        name: String? = nil, board: String? = nil, timeout: Duration? = nil
    ) async throws(JobboardError) -> [Job] {
        var claim = ClaimNext(
            board: board ?? self.board, who: worker, count: UInt32(clamping: count), priorities: priorities, name: name,
            session: session.secret)
        claim.stepSupport = stepSupport
        let response = try await ask(.claimNext(claim, wait: wait.clampedNanoseconds), timeout: timeout).response()
        guard case .outcome(.claimed(let jobs)) = response else { throw .unexpectedResponse }
        if let first = jobs.first { try await check(first, isOwnedBy: session, timeout: timeout) }
        return jobs
    }

    /// Throws if a claim under an idempotency key got the answer of one that was made for another session, or with a lease.
    /// The heartbeats of this session would not keep it, and it may be gone already. Nodes can't tell the two requests apart,
    /// since the key's digest must not cover a token.
    func check(_ job: Job, isOwnedBy session: JobSession, timeout: Duration?) async throws(JobboardError) {
        guard idempotencyKey != nil else { return }
        var number = session.number
        // A gateway knows only the token.
        if number == 0 {
            do throws(JobboardError) {
                number = try await sendHeartbeat(of: session.token, timeout: timeout).session
            } catch {
                if error.code == .sessionExpired { throw error }
                var uncertain = JobboardError(error.code, error.message, outcome: .unknown)
                uncertain.cause = error.cause
                throw uncertain
            }
        }
        guard job.session == number else {
            throw JobboardError(
                .idempotencyKeyReused,
                "this idempotency key was already used for a claim that this session does not own; use a new key")
        }
    }

    /// The same for a claim with a lease.
    func checkLease(of job: Job?) throws(JobboardError) {
        guard idempotencyKey != nil, job?.session != nil else { return }
        throw JobboardError(.idempotencyKeyReused, "this idempotency key was already used for a session's claim; use a new key")
    }

    /// Announces a worker, so that people see who is there. It is gone with its session.
    /// - Throws: `session_expired`, `invalid_argument`, `too_large`, `overloaded`.
    public func register(_ entity: NewEntity, session: JobSession, timeout: Duration? = nil) async throws(JobboardError) {
        _ = try await register(entity, of: session, timeout: timeout)
    }

    /// Returns the number of the session.
    package func register(
        _ entity: NewEntity, of session: JobSession, timeout: Duration? = nil
    ) async throws(JobboardError) -> UInt64 {
        try await self.session(of: .register(entity, session.secret), timeout: timeout)
    }

    /// The workers that have announced themselves, by session.
    /// - Parameter board: only those that work on this board, or on any; nil for all.
    public func entities(
        board: String? = nil, consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> [Entity] {
        var all: [Entity] = []
        var last: UInt64? = 0
        while let number = last {
            let page = try await entities(board: board, after: number, limit: 1000, consistency: consistency, timeout: timeout)
            all += page.entities
            last = page.next
        }
        return all
    }

    /// The entities of the sessions after a number; `limit` counts sessions.
    package func entities(
        board: String?, after number: UInt64, limit: UInt32, consistency: ReadConsistency, timeout: Duration? = nil
    ) async throws(JobboardError) -> EntitiesPage {
        let query = Query.entities(board: board, after: number, limit: limit)
        guard case .entities(let page) = try await read(query, consistency, timeout) else { throw .unexpectedResponse }
        return page
    }

    /// The sessions that can own claims, by number.
    public func sessions(
        consistency: ReadConsistency = .linearizable, timeout: Duration? = nil
    ) async throws(JobboardError) -> [SessionSummary] {
        var all: [SessionSummary] = []
        var last: UInt64? = 0
        while let number = last {
            let page = try await sessions(after: number, limit: 1000, consistency: consistency, timeout: timeout)
            all += page.sessions
            last = page.next
        }
        return all
    }

    /// The sessions after a number.
    package func sessions(
        after number: UInt64, limit: UInt32, consistency: ReadConsistency, timeout: Duration? = nil
    ) async throws(JobboardError) -> SessionsPage {
        guard case .sessions(let page) = try await read(.sessions(after: number, limit: limit), consistency, timeout) else {
            throw .unexpectedResponse
        }
        return page
    }

    private func session(of command: Command, timeout: Duration?) async throws(JobboardError) -> UInt64 {
        guard case .sessionOpened(let number) = try await outcome(of: command, timeout: timeout) else {
            throw .unexpectedResponse
        }
        return number
    }
}
