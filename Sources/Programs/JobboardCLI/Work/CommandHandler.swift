import BoardRules
import CommandSupport
import Jobboard
import Logging
import ServiceLifecycle
import WireFormat

/// Runs the user's command for each job that a worker has claimed.
struct CommandHandler: Sendable {
    /// The command. Its environment has the variables that are the same for all jobs.
    let command: Spawn.Command
    /// A command that runs longer is stopped, and counts as failed.
    let limit: Duration?
    let thread: CommandThread
    /// Commands may finish after the worker has been told to end.
    var drains = false
    /// Only a strict worker has one.
    var client: JobboardClient?
    let advice = StrictAdvice()

    /// How much later than a command the worker may get a signal that is sent to both.
    private static let signalDelay = Duration.milliseconds(500)

    /// - Throws: `CannotRun` if the command could not be started. Then nothing was done for the job, and it has not failed.
    func handle(_ claim: JobboardWorker.Context) async throws -> JobboardWorker.Verdict {
        let folder = RunFolder.random(client == nil ? .plain : .strict)
        defer { folder.remove() }
        let result: JobProcess.Result
        do {
            result = try await withGracefulShutdownHandler {
                try await run(claim.job, worker: claim.worker, jobFile: Self.jobFile(claim, folder), in: folder)
            } onGracefulShutdown: {
                // No other worker could go on with a job that runs at most once.
                if folder.isStrict, !claim.runsAtMostOnce { folder.closeToSteps() }
            }
        } catch let error as StartFailure {
            throw JobboardWorker.CannotRun(error.description, isPassing: error.isPassing)
        }
        if folder.exists {
            advice.give(folder.lines(of: .advice), for: claim.job.name)
            await reportLateResult(notedIn: folder, claim)
        }
        if await wasInterrupted(result) {
            // Until it is shutting down, the worker would claim the job again.
            try? await gracefulShutdown()
            // A success does not wait for the command's group. All commands are being stopped, so this wait is short.
            if result.isSuccess { await thread.untilNoneIsLeft() }
            return .abandon()
        }
        let noted: JobboardWorker.Verdict? = folder.exists ? try await Self.verdict(notedIn: folder, result, claim) : nil
        let verdict = noted ?? verdict(result)
        if case .abandon(_, let failure?) = verdict { Self.report(failure, of: claim) }
        return verdict
    }

    func run(_ job: Job, worker: String, jobFile: String, in folder: RunFolder) async throws -> JobProcess.Result {
        var command = command
        command.environment += Self.environment(job, worker, jobFile, folder)
        if let limit, folder.isStrict {
            command.environment.append(Array("\(RunFolder.limitVariable)=\(limit.inMilliseconds)ms".utf8))
        }
        let steps: RunFolder? = folder.isStrict ? folder : nil
        return try await JobProcess(command: command, input: job.details, limit: limit, steps: steps, thread: thread).run()
    }

    /// What the command's steps and consumes have decided. A script that has to wait is not done, however it exits.
    private static func verdict(
        notedIn folder: RunFolder, _ result: JobProcess.Result, _ claim: JobboardWorker.Context
    ) async throws -> JobboardWorker.Verdict? {
        if folder.isStrict, let verdict = try strictVerdict(notedIn: folder) { return verdict }
        if let details = folder.lines(of: .continued).first {
            let passed = folder.passed
            let unread = Set(folder.lines(of: .unread).filter { !passed.contains(Array($0.utf8)) }).sorted()
            throw JobboardWorker.Suspend(continuingWith: Array(details.utf8), unread: unread)
        }
        if let reason = folder.lines(of: .postponed).first {
            claim.logger.warning("job postponed", metadata: ["jobboard.reason": "\(reason)"])
            throw JobboardWorker.Suspend(delay: ScriptRun.postponement)
        }
        let racing = folder.lines(of: .racing)
        let awaited = (racing + folder.lines(of: .awaited)).prefix(BoardLimits().stepsAtOnce)
        if !awaited.isEmpty { throw JobboardWorker.Suspend(wait: StepWait(Array(awaited), needsAll: racing.isEmpty)) }
        let isOfStep = result.end == .exited(ExitStatus.stepFailed.rawValue)
        let unhandled = folder.lines(of: .unhandled)
        if isOfStep, let reason = folder.lines(of: .rejected).last {
            await claim.report(unhandled: unhandled)
            throw JobboardWorker.Reject(reason)
        }
        if !result.isSuccess, let reason = folder.lines(of: .refused).last {
            throw JobboardWorker.Reject("the command has run, but its result or follow-ups were refused: \(reason)")
        }
        if !result.isSuccess, result.stopReason == nil, !isOfStep || unhandled.isEmpty {
            // The script has given up, and its last steps may only have reported a child's failure.
            await claim.report(unhandled: folder.lines(of: .failedChildren))
        }
        return nil
    }

    /// The path of a file with the job, if it has more than suits variables. Empty otherwise.
    private static func jobFile(_ claim: JobboardWorker.Context, _ folder: RunFolder) -> String {
        let job = claim.job
        let isLarge = job.details.count + (job.checkpoint?.count ?? 0) > 64 << 10
        guard isLarge || (job.workflow?.values.entryCount ?? 0) > 0 else { return "" }
        do {
            return try folder.save(job.printedJSON)
        } catch {
            // Commands that read only their input need no temporary folder.
            claim.logger.warning("JOBBOARD_JOB_FILE is empty", metadata: ["jobboard.error": "\(error.message)"])
            return ""
        }
    }

    /// Whether the command was ended together with the worker or its claim. The job has then neither failed nor succeeded: a
    /// command that cleans up may well exit with 0.
    private func wasInterrupted(_ result: JobProcess.Result) async -> Bool {
        if let reason = result.stopReason { return reason == .interrupted }
        guard StopSignals.hasEnded(result.end) else { return !drains && StopSignals.hasArrived }
        try? await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.signalDelay) }
        return StopSignals.hasArrived
    }

    /// Tells the people who run the worker what the board is told.
    private static func report(_ failure: String, of claim: JobboardWorker.Context) {
        let most = claim.job.maxFailures.map { " of \($0)" } ?? ""
        claim.logger.warning(
            "job failed",
            metadata: [
                "jobboard.name": "\(claim.job.name)", "jobboard.failure": "\(failure)",
                "jobboard.failures": "\(claim.job.countedFailures + 1)\(most)",
            ])
    }

    /// The variables for this job.
    private static func environment(_ job: Job, _ worker: String, _ jobFile: String, _ folder: RunFolder) -> [[UInt8]] {
        let scheduledFor: String = job.scheduledFor.map { RFC3339.text($0) } ?? ""
        let variables: [String] = [
            "JOBBOARD_JOB=\(job.id)", "JOBBOARD_NAME=\(job.name)", "JOBBOARD_FENCE=\(job.fence ?? 0)",
            "JOBBOARD_BOARD=\(job.board)", "JOBBOARD_WHO=\(worker)",
            "JOBBOARD_LAST_PROGRESS=\(String(decoding: job.lastProgress ?? [], as: UTF8.self))",
            "JOBBOARD_CHECKPOINT=\(String(decoding: job.checkpoint ?? [], as: UTF8.self))",
            "JOBBOARD_GROUP=\(job.group ?? "")", "JOBBOARD_CLAIMS=\(job.claims)", "JOBBOARD_FAILURES=\(job.failures)",
            "JOBBOARD_SCHEDULED_FOR=\(scheduledFor)", "TRACEPARENT=\(job.traceparent ?? "")",
            "JOBBOARD_JOB_FILE=\(jobFile)", "\(RunFolder.variable)=\(folder.path)",
        ]
        let mode: [String] = folder.isStrict ? ["\(RunFolder.modeVariable)=\(folder.mode.rawValue)"] : []
        return (variables + mode).map { Array($0.utf8) }
    }

    /// The environment of this process, with what is needed to reach the cluster, and without the variables that are set for each
    /// job or meant for the worker alone.
    static func environment(nodes: String, credentials: [String: String] = [:]) -> [[UInt8]] {
        let names = [
            "JOBBOARD_JOB", "JOBBOARD_NAME", "JOBBOARD_FENCE", "JOBBOARD_BOARD", "JOBBOARD_WHO", "JOBBOARD_LAST_PROGRESS",
            "JOBBOARD_CHECKPOINT", "JOBBOARD_GROUP", "JOBBOARD_CLAIMS", "JOBBOARD_FAILURES", "JOBBOARD_SCHEDULED_FOR",
            "TRACEPARENT", "JOBBOARD_JOB_FILE", RunFolder.variable, ScriptRun.inStepVariable, ServiceManager.variable,
            RunFolder.modeVariable, RunFolder.limitVariable,
        ]
        let own = names.map { Array("\($0)=".utf8) }
        return SystemText.environment(with: credentials.merging(["JOBBOARD_NODES": nodes]) { $1 }).filter { entry in
            !own.contains { entry.starts(with: $0) }
        }
    }

    func verdict(_ result: JobProcess.Result) -> JobboardWorker.Verdict {
        if result.isSuccess { return .consume() }
        return .abandon(failure: failure(result))
    }

    /// `exit 3` or `signal 9`, and the last lines that the command wrote to standard error.
    func failure(_ result: JobProcess.Result) -> String {
        let reason =
            if result.stopReason == .ranTooLong, let limit {
                "ran longer than \(limit.defaultValueDescription)"
            } else {
                result.end.text
            }
        return result.lastErrorLines.isEmpty ? reason : "\(reason): \(result.lastErrorLines)"
    }
}
