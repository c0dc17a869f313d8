import BoardRules
import NIOConcurrencyHelpers

/// The calls to the board that steps need.
extension JobLoop {
    /// What is known about the board's support for `record`.
    enum Records: Sendable {
        case unknown
        case supported
        /// At this time. The cluster may be finalized later.
        case refused(at: Duration)
    }

    private static let timeToRemember = Duration.seconds(10)

    /// Finds out before any work is done. A record without steps is always refused, and the kind of refusal is the answer.
    /// - Parameter mayRemember: whether a recent no will do.
    func recordsSteps(of job: Job, mayRemember: Bool) async throws -> Bool {
        switch records.withLockedValue({ $0 }) {
        case .supported: return true
        case .refused(let time) where mayRemember && clock.now - time < Self.timeToRemember: return false
        case .refused, .unknown: break
        }
        let refusal = try await persist { await record([], of: job) }
        if let refusal, refusal.code != .unsupported, refusal.code != .invalidArgument { throw refusal }
        let isSupported = refusal?.code != .unsupported
        let known: Records = isSupported ? .supported : .refused(at: clock.now)
        records.withLockedValue { $0 = known }
        return isSupported
    }

    /// Returns the refusal, if there is one.
    func record(_ steps: [NewStep], of job: Job) async -> JobboardError? {
        do throws(JobboardError) {
            _ = try await board.record(
                steps, of: job.id, worker: worker, fence: job.fence ?? 0, childBoard: nil, suspendingFor: nil, board: job.board,
                timeout: nil)
            return nil
        } catch {
            // A backup of an older format may have replaced the cluster.
            if error.code == .unsupported, !steps.isEmpty { records.withLockedValue { $0 = .unknown } }
            return error
        }
    }

    /// Writes a step.
    /// - Throws: `Reject` if it can never be stored.
    func store(_ step: String, by write: () async -> JobboardError?) async throws {
        guard let error = try await persist(write) else { return }
        switch error.code {
        case .unsupported, .tooLarge, .invalidArgument: throw JobboardWorker.Reject("can't store step '\(step)': \(error)")
        default: throw error
        }
    }

    /// Repeats a call until the board answers or the task is cancelled, as it is when the claim ends. Returns the refusal.
    func persist(_ call: () async -> JobboardError?) async throws -> JobboardError? {
        var pauses = Self.backoff(shortest: 200, longest: 2000)
        while let error = await call() {
            guard error.isRetriable else { return error }
            try await clock.sleep(for: .nanoseconds(pauses.next()))
        }
        return nil
    }
}
