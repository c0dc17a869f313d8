import Consensus
import BoardState
import WireFormat

// Requests that are parked at this node: claims (at the leader), waits and watches.
extension Engine {
    var parkedCount: Int { leader.claims.parked.count + parked.count }
    var parkedBytes: Int { leader.claims.parked.byteCount + parked.byteCount }

    mutating func tooManyParked(_ client: ClientReference, bytes: Int) -> Bool {
        let isFull = parkedCount >= settings.parkedRequests
        guard isFull || parkedBytes + bytes > settings.parkedBytes else { return false }
        let error = JobboardError(.overloaded, "too many waiting requests on this node")
        refuse(client, error, over: isFull ? .parkedRequests : .parkedBytes)
        return true
    }

    /// Why no request can wait for a board of this name; nil if it can.
    func refusal(ofBoard name: String?) -> JobboardError? {
        guard let name, name.utf8.count > settings.limits.boardNameBytes else { return nil }
        return JobboardError(.invalidArgument, "a board's name must be at most \(settings.limits.boardNameBytes) bytes")
    }

    // MARK: Waits

    /// Answers a wait whose condition holds already, or parks it.
    mutating func park(
        _ kind: ParkedWaits.Kind, deadline: UInt64, _ client: ClientReference
    ) {
        if let response = response(to: kind) { return end(kind, with: response, client) }
        guard connections.contains(client.connection) else { return }
        guard !tooManyParked(client, bytes: ParkedWaits.bytes(of: kind)) else { return }
        parked.waits.park(kind, client, deadline: deadline)
    }

    private mutating func end(_ wait: ParkedWaits.Kind, with response: Response, _ client: ClientReference) {
        if case .end(let board, let id) = wait, case .failed = response { return findFinished(id, on: board, client) }
        turn.bytes -= response.byteCount
        effects.append(.reply(client, response))
    }

    private func response(to wait: ParkedWaits.Kind) -> Response? {
        switch wait {
        case .claimable(let board):
            return state.machine.hasClaimableJob(board: board) ? .ready(true) : nil
        case .end(let board, let id):
            guard let job = state.machine.job(id, on: board) else { return .failed(BoardMachine.noJob(id, on: board)) }
            return job.state == .complete || job.state == .trashed ? .job(job) : nil
        case .output(let query):
            let response = finalAnswer(on: wait)
            // A follower of one topic gets an empty page too if it skips much, so that no wake-up has to skip that again.
            guard case .output(let page) = response, page.entries.isEmpty, page.unknownJobsDroppedThrough == nil,
                state.machine.countEntries(of: query) < Self.mostSkippedEntries
            else { return response }
            return nil
        case .answer:
            let response = finalAnswer(on: wait)
            if case .request(let status) = response, status.state == .pending { return nil }
            return response
        }
    }

    private static let mostSkippedEntries = 256

    /// Wakes the requests that wait for a change that an applied entry has made.
    mutating func wakeParked(_ events: [JobEvent]) {
        if !parked.waits.isEmpty {
            for event in events where event.kind == .consumed || event.kind == .trashed {
                guard let job = event.job else { continue }
                parked.waits.wake(.end(board: event.board, job))
                parked.waits.wakeFollowers(of: JobKey(board: event.board, id: job))
            }
            for job in state.machine.newOutput { parked.waits.wakeFollowers(of: job) }
            for key in state.machine.newAnswers { parked.waits.wake(.answer(key)) }
        }
        wakeReopened()
        leader.claims.parked.expireClaims(ofSessionsEndedIn: state.machine)
        if state.machine.hasNewlyReady, !parked.waits.isEmpty || !leader.claims.parked.isEmpty {
            var last: String?
            for job in state.machine.newlyReady {
                leader.claims.parked.jobIsReady(job, in: state.machine)
                if job.board != last { parked.waits.wake(.claimable(job.board)) }
                last = job.board
            }
        }
        answerWaits()
        serveParkedClaims()
    }

    /// A pause has ended or changed: wakes what waits for jobs that were there all the time.
    mutating func wakeReopened() {
        for board in state.takeReopened() {
            leader.claims.parked.boardReopened(board)
            parked.waits.wake(.claimable(board))
        }
    }

    /// Answers woken waits, as far as the turn's budget goes.
    mutating func answerWaits() {
        while turn.answers > 0, turn.bytes > 0, let kind = parked.waits.firstDue {
            guard let response = response(to: kind) else {
                parked.waits.dropFirstDue()
                continue
            }
            guard let client = parked.waits.popFirstDue() else { continue }
            turn.answers -= 1
            if connections.contains(client.connection) { end(kind, with: response, client) }
        }
    }

    // MARK: Time

    /// Ends parked requests whose deadline has passed, as far as the turn's budget goes.
    mutating func expireParked() {
        while turn.answers > 0, leader.claims.parked.hasExpired(at: turn.now.monotonic) {
            guard let write = leader.claims.parked.popExpired(at: turn.now.monotonic) else { break }
            turn.answers -= 1
            if connections.contains(write.client.connection) { endWait(of: write) }
        }
        while turn.answers > 0, turn.bytes > 0, parked.waits.hasExpired(at: turn.now.monotonic) {
            guard let (client, kind) = parked.waits.popExpired(at: turn.now.monotonic) else { break }
            turn.answers -= 1
            if connections.contains(client.connection) { end(kind, with: finalAnswer(on: kind), client) }
        }
    }

    private func finalAnswer(on wait: ParkedWaits.Kind) -> Response {
        do throws(JobboardError) {
            return switch wait {
            case .claimable(let board): .ready(state.machine.hasClaimableJob(board: board))
            case .end(let board, let id):
                state.machine.job(id, on: board).map { .job($0) } ?? .failed(BoardMachine.noJob(id, on: board))
            case .output(let query): .output(try state.machine.output(query, at: time))
            case .answer(let key): .request(try state.machine.status(of: key, at: time))
            }
        } catch {
            return .failed(error)
        }
    }

    // MARK: Leaving

    /// The client no longer waits for a request. A parked claim is answered, so that its client knows that it got no job;
    /// watches and waits end without an answer.
    mutating func cancel(_ client: ClientReference) {
        if parked.cancel(client) { return }
        guard let write = leader.claims.cancel(client) else {
            // A read or a write that is still in flight here.
            reads.cancel(client)
            return leader.writes.cancel(client)
        }
        if let shared = leader.claims.joinCopy(write) { return perform(shared, of: write) }
        if state.machine.wasAnswered(write.call) { return answerAgain(write) }
        // A copy may have taken a job, and its outcome is gone with the session.
        guard state.machine.hasSession(write.call.session) else { return effects.append(.reply(client, Self.sessionEnded)) }
        remember(.claimed([]), of: write.call)
        effects.append(.reply(client, .outcome(.claimed([]))))
    }

    var hasAbandonedParked: Bool { leader.claims.parked.hasAbandoned || parked.hasAbandoned }

    /// Removes the parked requests of closed connections. Takes at most half of the turn's budget, so that others are still
    /// answered.
    mutating func removeAbandonedParked() {
        guard hasAbandonedParked else { return }
        let half = max(1, turn.answers / 2)
        var left = half
        leader.claims.parked.removeAbandoned(&left)
        parked.removeAbandoned(&left)
        turn.answers -= half - left
    }

    mutating func forget(_ connection: UInt64) {
        connections.closed(connection)
        parked.close(connection)
        leader.claims.parked.close(connection)
        reads.close(connection)
    }

    /// The client reads again, so the answers that were held back for it can be made.
    mutating func unblock(_ connection: UInt64) {
        guard connections.unblock(connection) else { return }
        reads.unblocked(connection)
        parked.watches.unblocked(connection)
    }
}
