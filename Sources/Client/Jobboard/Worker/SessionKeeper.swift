import BoardRules
import Logging
import NIOConcurrencyHelpers

/// Keeps a worker's session alive with one heartbeat for all its jobs, and opens another one if it ends.
final class SessionKeeper: Sendable {
    private struct State {
        var session: WorkerSession?
        var waiters: [UInt64: AsyncStream<WorkerSession>.Continuation] = [:]
        var lastWaiter: UInt64 = 0
    }

    /// How long a job runs before its claim is checked, and the pause between checks. Together they stay below a second.
    private static let firstCheck = Duration.milliseconds(250)
    private static let checkPause = Duration.milliseconds(700)

    private let board: any JobBoard
    private let ttl: Duration
    private let checksClaims: Bool
    /// What people see of the worker.
    private let entity: NewEntity
    private let clock: WorkerClock
    private let logger: Logger
    private let state = NIOLockedValueBox(State())
    /// The worker says only once that its cluster is too old for output.
    let hasWarnedOfOutput = NIOLockedValueBox(false)

    init(board: any JobBoard, ttl: Duration, checksClaims: Bool, entity: NewEntity, clock: WorkerClock, logger: Logger) {
        self.board = board
        self.ttl = ttl
        // With a short time to live, the regular heartbeats are frequent enough.
        self.checksClaims = checksClaims && ttl / 4 > Self.checkPause
        self.entity = entity
        self.clock = clock
        self.logger = logger
    }

    /// The session that lives now; waits for one if there is none. Nil if the task is cancelled first.
    func current() async -> WorkerSession? {
        let (sessions, waiter) = AsyncStream.makeStream(of: WorkerSession.self)
        let (session, number) = state.withLockedValue { state in
            state.lastWaiter += 1
            if state.session == nil { state.waiters[state.lastWaiter] = waiter }
            return (state.session, state.lastWaiter)
        }
        if let session { return session }
        defer { state.withLockedValue { $0.waiters[number] = nil } }
        return await sessions.first { _ in true }
    }

    private func change(to session: WorkerSession?) {
        let waiters = state.withLockedValue { state in
            state.session = session
            defer { if session != nil { state.waiters = [:] } }
            return session == nil ? [] : Array(state.waiters.values)
        }
        if let session { for waiter in waiters { waiter.yield(session) } }
    }

    /// Opens sessions and keeps them, until the task is cancelled. The last one stays open until `close`.
    /// - Throws: an error that a retry can't fix.
    func run() async throws(JobboardError) {
        var pauses = JobLoop.backoff(shortest: 500, longest: 5000)
        while !Task.isCancelled {
            var asked = clock.now
            do throws(JobboardError) {
                let session = try await board.openSession(worker: entity.name, ttl: ttl, timeout: nil)
                if clock.now - asked > ttl / 4 {
                    // The answer came late, and the time to live may have begun long before it.
                    asked = clock.now
                    _ = try await board.sendHeartbeat(of: session, timeout: ttl / 4)
                }
                let live = WorkerSession(session)
                pauses.reset()
                change(to: live)
                // Beside the heartbeats, which must not wait for it.
                async let _: Void = announce(session)
                guard let end = await attend(live, until: asked + ttl) else { return }
                logger.warning(
                    "the worker's session has ended and its claims are lost", metadata: ["jobboard.reason": "\(end.reason)"])
                change(to: nil)
                live.end(end)
            } catch {
                if error.code == .cancelled { return }
                guard error.isRetriable else { throw error }
                logger.warning("can't open a session, retrying", metadata: ["jobboard.error": "\(error)"])
                try? await clock.sleep(for: .nanoseconds(pauses.next()))
            }
        }
    }

    /// Asks for the fences of the session's claims, including any whose answer is still on its way. Nil if it has just ended.
    func claims() async throws(JobboardError) -> [UInt64]? {
        guard let live = state.withLockedValue({ $0.session }) else { return [] }
        do throws(JobboardError) {
            return try await board.sendHeartbeat(of: live.session, timeout: nil)
        } catch {
            guard error.code == .sessionExpired else { throw error }
            return nil
        }
    }

    /// The worker is done. What its session still owns is given back.
    func close() async {
        guard let session = state.withLockedValue({ $0.session })?.session else { return }
        // In a separate task, which a cancellation does not reach.
        let closing = Task { [board] in try? await board.closeSession(session, timeout: .seconds(2)) }
        await closing.value
    }

    private func announce(_ session: JobSession) async {
        do {
            try await board.register(entity, session: session, timeout: nil)
        } catch {
            if error.code == .cancelled { return }
            logger.notice("can't register the worker", metadata: ["jobboard.error": "\(error)"])
        }
    }

    /// Only a real cluster can lose an answer, and only its client names the jobs.
    private func heartbeat(of session: JobSession, timeout: Duration) async throws(JobboardError) -> ([UInt64], [ClaimedJob]) {
        guard let client = board as? JobboardClient else {
            return (try await board.sendHeartbeat(of: session, timeout: timeout), [])
        }
        let answer = try await client.sendHeartbeat(of: session.token, timeout: timeout)
        return (answer.fences, answer.jobs)
    }

    /// The next heartbeat names those again for which this fails.
    private func abandon(_ strays: [(fence: UInt64, job: ClaimedJob)], timeout: Duration) async {
        await withDiscardingTaskGroup { group in
            for (fence, job) in strays {
                group.addTask { [board, entity] in
                    _ = try? await board.abandon(
                        job.id, worker: entity.name, fence: fence, delay: nil, failure: nil, board: job.board, timeout: timeout)
                }
            }
        }
    }

    /// Keeps the session and checks its claims, until it has ended. Nil if the task was cancelled.
    private func attend(_ live: WorkerSession, until end: Duration) async -> WorkerSession.End? {
        await withTaskGroup(of: WorkerSession.End?.self, returning: WorkerSession.End?.self) { group in
            group.addTask { await self.keep(live, until: end) }
            if checksClaims { group.addTask { await self.check(live) } }
            let first = await group.next()
            group.cancelAll()
            return first ?? nil
        }
    }

    /// Sends further heartbeats while a job runs for long, so that its handler soon learns if the claim has ended. Short jobs and
    /// an idle worker cause none. Nil if the task was cancelled.
    private func check(_ live: WorkerSession) async -> WorkerSession.End? {
        var rest = Self.firstCheck
        while true {
            await live.waitForClaim()
            let before = live.fences
            do { try await clock.sleep(for: rest) } catch { return nil }
            let known = live.fences
            rest = Self.firstCheck
            guard !known.isDisjoint(with: before) else { continue }
            rest = Self.checkPause
            do throws(JobboardError) {
                live.end(known, except: try await board.sendHeartbeat(of: live.session, timeout: ttl / 4))
            } catch {
                // Other errors are for the regular heartbeats to judge.
                if error.code == .sessionExpired { return WorkerSession.End(reason: "\(error)", isCertain: true) }
            }
        }
    }

    /// Sends a heartbeat every quarter of the time to live, until the session has ended. Nil if the task was cancelled.
    /// - Parameter end: when the session may end by our clock unless a heartbeat is answered.
    private func keep(_ live: WorkerSession, until end: Duration) async -> WorkerSession.End? {
        var end = end
        let pause = ttl / 4
        var rest = pause
        var trouble = ""
        while true {
            do { try await clock.sleep(for: rest) } catch { return nil }
            let asked = clock.now
            guard asked < end else {
                return WorkerSession.End(reason: "heartbeats timed out\(trouble)", isCertain: false)
            }
            let known = live.fences
            do {
                let (fences, jobs) = try await heartbeat(of: live.session, timeout: min(end - asked, pause))
                end = asked + ttl
                rest = pause
                trouble = ""
                live.end(known, except: fences)
                let strays = live.strays(among: jobs.isEmpty ? [] : fences)
                await abandon(zip(fences, jobs).filter { strays.contains($0.0) }, timeout: pause)
            } catch {
                if error.code == .cancelled { return nil }
                if error.code == .sessionExpired { return WorkerSession.End(reason: "\(error)", isCertain: true) }
                rest = min(pause, .milliseconds(100))
                trouble = ": \(error)"
                logger.notice("heartbeat failed", metadata: ["jobboard.error": "\(error)"])
            }
        }
    }
}
