import BoardRules
import Logging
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
    private static let timeBetweenWarnings = Duration.seconds(10)

    /// Finds out before any work is done. A record without steps is always refused, and the kind of refusal is the answer.
    /// - Parameter mayRemember: whether a recent no will do.
    func recordsSteps(of job: Job, mayRemember: Bool) async throws -> Bool {
        guard !isStrict(job) else { return true }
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
            if isStrict(job) {
                if let refusal = await attempt(.record(request(steps, of: job))) { throw refusal }
                return nil
            }
            _ = try await board.record(
                steps, of: job.id, worker: worker, fence: job.fence ?? 0, childBoard: nil, suspendingFor: nil, board: job.board,
                timeout: nil)
            return nil
        } catch {
            // A backup of an older format may have replaced the cluster.
            if error.code == .unsupported, !steps.isEmpty { records.withLockedValue { $0 = .unknown } }
            warnIfFull(error, job)
            return error
        }
    }

    func record(_ request: SuspensionPlan.Request, of job: Job, suspendingFor wait: StepWait?) async throws(JobboardError) {
        guard request.isRace || isStrict(job) else {
            _ = try await board.record(
                request.steps, of: job.id, worker: worker, fence: job.fence ?? 0, childBoard: request.childBoard,
                suspendingFor: wait, board: job.board, timeout: nil)
            return
        }
        var want = self.request(request.steps, of: job, childBoard: request.childBoard, wait: wait)
        want.isRace = request.isRace
        want.handled = request.handled
        if let refusal = await attempt(.record(want)) { throw refusal }
    }

    func request(_ steps: [NewStep], of job: Job, childBoard: String? = nil, wait: StepWait? = nil) -> StepRequest {
        var request = StepRequest(credential(of: job), steps: steps, childBoard: childBoard, wait: wait)
        request.recordsErrors = isStrict(job)
        return request
    }

    func credential(of job: Job) -> ClaimCredential {
        ClaimCredential(board: job.board, job: job.id, who: worker, fence: job.fence ?? 0)
    }

    /// Sends a command of format 5. Returns the refusal, if there is one.
    func attempt(_ command: WorkflowCommand) async -> JobboardError? {
        guard let racing = board as? any RacingJobBoard else { return lackOfRaces("this call") }
        do throws(JobboardError) {
            try await racing.perform(command, timeout: nil)
            return nil
        } catch {
            return error
        }
    }

    /// In a task of its own, since the run's is usually cancelled.
    func windUp(_ job: Job, with steps: [NewStep], hasEnded: Bool, result: [UInt8]? = nil) async -> JobboardError? {
        await Task { await attempt(.windUp(credential(of: job), steps: steps, hasEnded: hasEnded, result: result)) }.value
    }

    /// Why a job without `ownerSeesRaces` can't do this.
    func lackOfRaces(_ what: String) -> JobboardError {
        guard !(board is any RacingJobBoard) else { return .needsFormatFive(what) }
        return JobboardError(.unsupported, "\(what) needs a JobboardClient or an InMemoryJobBoard, not \(type(of: board))")
    }

    /// Returns whether steps or children were refused for lack of room. Many jobs may meet that again and again.
    @discardableResult
    func warnIfFull(_ error: JobboardError, _ job: Job) -> Bool {
        guard error.code == .readOnly || error.code == .quotaExceeded else { return false }
        let isDue = lastWarningOfRoom.withLockedValue { [now = clock.now] (last: inout Duration?) -> Bool in
            if let last, now - last < Self.timeBetweenWarnings { return false }
            last = now
            return true
        }
        let details: Logger.Metadata = ["jobboard.job": "\(job.id)", "jobboard.error": "\(error)"]
        if isDue { logger.warning("steps or children are refused for lack of room, retrying", metadata: details) }
        return true
    }

    func warn(ofLostSignals count: Int, _ job: Job) {
        guard count > 0 else { return }
        let call = configuration.runsScripts ? "'jobboard step continue-with'" : "continueWith"
        logger.warning(
            "the job is complete, but signals were not received; a loop keeps them with \(call)",
            metadata: ["jobboard.job": "\(job.id)", "jobboard.signals": "\(count)"])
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
