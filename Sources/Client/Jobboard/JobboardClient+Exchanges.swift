package import BoardRules
import WireFormat

// For gateways, whose callers put exchanges together themselves. Other calls share them without asking.
extension JobboardClient {
    private static var callerSessionMilliseconds: UInt32 { 600_000 }

    /// Carries out independent operations in order, and returns the outcome of each.
    /// - Parameter number: makes a retry exact even if it comes through another gateway.
    /// - Parameter isRepeated: without a number, has the exchange logged even if it has no effect, which uses up its key.
    /// - Throws: `session_expired` if the number's session is gone.
    package func exchange(
        _ operations: [Command], as number: CallerNumber? = nil, isRepeated: Bool = false, timeout: Duration? = nil
    ) async throws(JobboardError) -> [Outcome] {
        let command = Command.exchange(operations)
        let work: Work =
            if let number { .numbered(command, number) } else if isRepeated { .repeated(command) } else { .write(command) }
        let reply = await ask(work, timeout: timeout)
        guard case .exchanged(var outcomes) = try reply.outcome(), outcomes.count == operations.count else {
            throw .unexpectedResponse
        }
        for offset in outcomes.indices {
            if case .refused(let error) = outcomes[offset] { outcomes[offset] = .refused(error.reworded) }
            guard idempotencyKey != nil, case .claimed(let jobs) = outcomes[offset], let job = jobs.first else { continue }
            do throws(JobboardError) {
                try await check(job, of: operations[offset].owningSession, timeout: timeout)
            } catch {
                // The other operations were applied.
                outcomes[offset] = .refused(error)
            }
        }
        return outcomes
    }

    /// Claims the next jobs, and waits for them if there are none.
    package func claimNext(_ want: ClaimNext, wait: Duration) async throws(JobboardError) -> [Job] {
        let response = try await ask(.claimNext(want, wait: wait.clampedNanoseconds), timeout: nil).response()
        guard case .outcome(.claimed(let jobs)) = response else { throw .unexpectedResponse }
        if let first = jobs.first { try await check(first, of: want.session, timeout: nil) }
        return jobs
    }

    private func check(_ job: Job, of secret: SessionKey?, timeout: Duration?) async throws(JobboardError) {
        guard let secret else { return try checkLease(of: job) }
        let token = SessionToken(high: secret.high, low: secret.low)
        try await check(job, isOwnedBy: JobSession(number: 0, worker: "", ttl: .zero, token: token), timeout: timeout)
    }

    /// Opens a session in which a caller numbers its exchanges.
    /// - Throws: `overloaded` if the cluster has too many.
    package func openCallerSession() async throws(JobboardError) -> SessionToken {
        let token = SessionToken(high: .random(in: 0...(.max)), low: .random(in: 0...(.max)))
        let command = Command.openSession(SessionKey(high: 0, low: 0), ttlMilliseconds: Self.callerSessionMilliseconds)
        let number = CallerNumber(session: token, number: 0, acknowledgedBelow: 0, isRepeated: false)
        _ = try await ask(.numbered(command, number), timeout: nil).outcome()
        return token
    }

    /// Closes such a session, if it still exists.
    package func closeCallerSession(_ token: SessionToken) async throws(JobboardError) {
        let number = CallerNumber(session: token, number: .max - 1, acknowledgedBelow: .max - 1, isRepeated: false)
        do throws(JobboardError) {
            _ = try await ask(.numbered(.closeSession, number), timeout: nil).outcome()
        } catch {
            guard error.code == .sessionExpired else { throw error }
        }
    }
}
