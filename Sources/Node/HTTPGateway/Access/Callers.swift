import BoardRules
import Jobboard
import Logging
import NIOConcurrencyHelpers
import NIOCore
import Transport
import WireFormat

/// Finds out who the gateway's callers are. A gateway on its own asks a node, and remembers the answers briefly.
final class Callers: Sendable {
    private typealias Question = Task<Result<Grant, JobboardError>, Never>

    private struct State {
        var known: [Caller: (grant: Grant, asked: ContinuousClock.Instant)] = [:]
        var questions: [Caller: Question] = [:]
        var isCutOff = false
        var failedLogins = FailedLogins<String>()
    }

    /// A revoked token can read from the gateway's memory for at most twice this long.
    private static let fresh = Duration.seconds(1)
    /// Without an access file, nodes accept any token.
    private static let maxKnown = 4096
    private static let linesPerWindow = 5

    private let client: BoardClient
    private let security: GatewaySecurity
    private let logger: Logger
    private let state = NIOLockedValueBox(State())

    init(_ client: BoardClient, _ security: GatewaySecurity, logger: Logger) {
        self.client = client
        self.security = security
        self.logger = logger
    }

    var reading: BudgetReading {
        state.withLockedValue {
            BudgetReading(
                "http_failed_logins", $0.failedLogins.most(at: .now()), of: SecurityLimits.failedLogins,
                refused: $0.failedLogins.delayed)
        }
    }

    /// Throws `unauthorized` if the cluster does not know the caller.
    func admit(_ caller: Caller, from address: String) async throws(Problem) -> Grant {
        do {
            return try await grant(of: caller)
        } catch {
            guard error.code == .unauthorized, caller.token != nil else { throw Problem(error) }
            let (delay, recent) = state.withLockedValue {
                ($0.failedLogins.add(from: address, at: .now()), $0.failedLogins.recent)
            }
            if recent <= Self.linesPerWindow {
                logger.warning("access refused", metadata: ["net.address": "\(address)", "error.reason": "\(error.message)"])
            }
            if let delay { try? await Task.sleep(for: .nanoseconds(delay.nanoseconds)) }
            throw Problem(error)
        }
    }

    /// Runs a stream, and cancels it when the caller's grant changes or can't be confirmed.
    func whileUnchanged(
        _ caller: Caller, _ grant: Grant, _ stream: @escaping @Sendable () async throws -> [UInt8]
    ) async throws -> [UInt8] {
        try await withThrowingTaskGroup(of: [UInt8]?.self) { tasks in
            tasks.addTask { try await stream() }
            tasks.addTask {
                while (try? await Task.sleep(for: Self.fresh)) != nil, (try? await self.grant(of: caller)) == grant {}
                return nil
            }
            var last: [UInt8] = []
            for try await result in tasks {
                tasks.cancelAll()
                last = result ?? last
            }
            return last
        }
    }

    private func grant(of caller: Caller) async throws(JobboardError) -> Grant {
        if let lookUp = security.lookUp { return try lookUp(caller) }
        let now = ContinuousClock.now
        if let known = state.withLockedValue({ $0.known[caller] }), now - known.asked < Self.fresh { return known.grant }
        let question = state.withLockedValue { state in
            let question = state.questions[caller] ?? Task { await self.ask(caller, at: now) }
            state.questions[caller] = question
            return question
        }
        return try await question.value.get()
    }

    private func ask(_ caller: Caller, at asked: ContinuousClock.Instant) async -> Result<Grant, JobboardError> {
        let answer: Result<Grant, JobboardError>
        do throws(JobboardError) {
            let grant = try await client.acting(for: caller).near.grant(timeout: .seconds(3))
            guard grant.principal != nil || !security.requiresAccessFile else {
                throw JobboardError(
                    .unavailable, "the cluster has no access file, and the gateway was started without --insecure")
            }
            answer = .success(grant)
        } catch {
            answer = .failure(error)
        }
        state.withLockedValue { state in
            if case .failure(let error) = answer, error.code == .unavailable {
                if !state.isCutOff {
                    logger.error("can't ask the nodes who a caller is", metadata: ["error.reason": "\(error.message)"])
                }
                state.isCutOff = true
            } else {
                state.isCutOff = false
            }
            if state.known.count >= Self.maxKnown { state.known = [:] }
            state.known[caller] = (try? answer.get()).map { ($0, asked) }
            state.questions[caller] = nil
        }
        return answer
    }
}
