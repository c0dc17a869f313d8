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
    let client: JobboardClient
    let drain: Drain

    /// Which commands may go on after the worker has been told to end.
    enum Drain: Sendable {
        /// Those that have asked for a step, so that their open steps are recorded.
        case steps
        case all, nothing
    }

    /// How long scripts have to end their open steps, unless `--drain` says otherwise.
    static let stepDrain = Duration.seconds(30)
    /// How much later than a command the worker may get a signal that is sent to both.
    private static let signalDelay = Duration.milliseconds(500)

    /// - Throws: `Suspend`, which gives the job back unstarted, if its command would only be stopped again.
    func refuseWhileStopping() throws {
        if drain != .all, Task.isShuttingDownGracefully { throw JobboardWorker.Suspend(delay: .zero) }
    }

    /// - Throws: `CannotRun` if the command could not be started. Then nothing was done for the job, and it has not failed.
    func handle(_ claim: JobboardWorker.Context) async throws -> JobboardWorker.Verdict {
        let folder = RunFolder.random(for: claim.job)
        defer { folder.remove() }
        // The cluster doesn't see the steps in a checkpoint, so it would take the next one for the job's first.
        if claim.job.stepList.isEmpty { try await markUnrecordedErrors(claim, folder) }
        // Without its folder, the script fails at its first step.
        try? folder.noteEarlierRuns(of: claim.job, claim: scriptRun(claim, folder).credential)
        // No other worker could go on with a job that runs at most once.
        let result = try await supervise(in: folder, closingToSteps: !claim.runsAtMostOnce) { stop in
            try await run(claim.job, worker: claim.worker, jobFile: Self.jobFile(claim, folder), in: folder, stop: stop)
        }
        let hasNotes = folder.exists
        if hasNotes { await reportLateResult(notedIn: folder, claim) }
        if await waitIfInterrupted(result, folder) { return .abandon() }
        let noted: JobboardWorker.Verdict? = hasNotes ? try await verdict(notedIn: folder, result, claim) : nil
        if noted == nil, result.isSuccess, let reason = try await scriptRun(claim, folder).prepareToConsume(claimed: claim.job) {
            throw JobboardWorker.Suspend(holding: reason)
        }
        let verdict = noted ?? result.verdict(limit: limit)
        if case .abandon(_, let failure?) = verdict { Self.report(failure, of: claim.job, to: claim.logger) }
        return verdict
    }

    /// Runs a command, and stops it as `drain` says if the worker is told to end.
    /// - Throws: `CannotRun`.
    func supervise(
        in folder: RunFolder, closingToSteps: Bool, _ run: (StopButton) async throws -> JobProcess.Result
    ) async throws -> JobProcess.Result {
        let stop = StopButton()
        do {
            return try await withGracefulShutdownHandler {
                try await run(stop)
            } onGracefulShutdown: {
                if closingToSteps { folder.closeToSteps() }
                if drain == .steps { stopUnlessInSteps(folder, stop) }
            }
        } catch let error as StartFailure {
            throw JobboardWorker.CannotRun(error.description, isPassing: error.isPassing)
        }
    }

    /// Returns whether the command was interrupted, and if so, not before its job can be abandoned.
    func waitIfInterrupted(_ result: JobProcess.Result, _ folder: RunFolder) async -> Bool {
        guard await wasInterrupted(result, folder) else { return false }
        // Until it is shutting down, the worker would claim the job again.
        try? await gracefulShutdown()
        // A success does not wait for the command's group, which is being stopped.
        if result.isSuccess { await thread.untilNoneIsLeft() }
        return true
    }

    func run(
        _ job: Job, worker: String, jobFile: String, in folder: RunFolder, stop: StopButton = StopButton()
    ) async throws -> JobProcess.Result {
        var command = command
        command.environment += Self.environment(job, worker, jobFile, folder)
        if let limit { command.environment.append(Array("\(RunFolder.limitVariable)=\(limit.inMilliseconds)ms".utf8)) }
        return try await JobProcess(command: command, input: job.details, limit: limit, steps: folder, stop: stop, thread: thread)
            .run()
    }

    private func stopUnlessInSteps(_ folder: RunFolder, _ stop: StopButton) {
        guard folder.has(.asked) else {
            stop.press()
            return thread.look()
        }
        let time = Self.stepDrain.defaultValueDescription
        Console.report("draining: a script has \(time) to end its open steps; signal again to stop it", .info)
    }

    /// A cancelled child whose `consume` was refused has done its work, so its caller's `on_trash` has that to undo.
    private func reportLateResult(notedIn folder: RunFolder, _ claim: JobboardWorker.Context) async {
        guard claim.job.calledBy != nil, let result = folder.lines(of: .lateResult).first else { return }
        let credential = scriptRun(claim, folder).credential
        let command = WorkflowCommand.windUp(credential, steps: [], hasEnded: true, result: Array(result.utf8))
        // This task is usually cancelled. The command is refused unless the job was trashed while this run had it.
        _ = await Task { try? await client.perform(command) }.value
    }

    private func scriptRun(_ claim: JobboardWorker.Context, _ folder: RunFolder) -> ScriptRun {
        ScriptRun(client: client, board: claim.job.board, id: claim.job.id, who: claim.worker, fence: claim.fence, folder: folder)
    }

    private func markUnrecordedErrors(_ claim: JobboardWorker.Context, _ folder: RunFolder) async throws {
        do { try await scriptRun(claim, folder).markUnrecordedErrors(of: claim.job) } catch {
            throw JobboardWorker.Suspend(delay: ScriptRun.postponement)
        }
    }

    /// What the command's steps and consumes have decided. A script that has to wait is not done, however it exits.
    private func verdict(
        notedIn folder: RunFolder, _ result: JobProcess.Result, _ claim: JobboardWorker.Context
    ) async throws -> JobboardWorker.Verdict? {
        if let reason = folder.lines(of: .trashed).first { throw JobboardWorker.Reject(reason) }
        if let reason = folder.reasonToHold(after: result) {
            try await markUnrecordedErrors(claim, folder)
            throw JobboardWorker.Suspend(holding: reason)
        }
        if let failure = folder.failureOfStepCommand { return .abandon(failure: failure) }
        if folder.has(.putOff) { throw JobboardWorker.Suspend(delay: .zero) }
        if let details = folder.lines(of: .continued).first {
            throw JobboardWorker.Suspend(continuingWith: Array(details.utf8), unread: folder.unreadWaits)
        }
        if let reason = folder.lines(of: .postponed).first {
            claim.logger.warning("job postponed", metadata: ["jobboard.reason": "\(reason)"])
            throw JobboardWorker.Suspend(delay: ScriptRun.postponement)
        }
        let racing = folder.lines(of: .racing)
        let awaited = (racing + folder.lines(of: .awaited)).prefix(BoardLimits().stepsAtOnce)
        if !awaited.isEmpty { throw JobboardWorker.Suspend(wait: StepWait(Array(awaited), needsAll: racing.isEmpty)) }
        let isOfStep = result.end == .exited(ExitStatus.stepFailed.rawValue)
        if isOfStep, let reason = folder.lines(of: .rejected).last {
            await claim.report(unhandled: folder.lines(of: .unhandled))
            throw JobboardWorker.Reject(reason)
        }
        if !result.isSuccess, let reason = folder.lines(of: .refused).last {
            throw JobboardWorker.Reject("the command has run, but its result or follow-ups were refused: \(reason)")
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
    private func wasInterrupted(_ result: JobProcess.Result, _ folder: RunFolder) async -> Bool {
        if let reason = result.stopReason { return reason == .interrupted }
        guard StopSignals.hasEnded(result.end) else {
            // Only with --drain has the user promised to signal the worker alone. What a step has noted holds in any case.
            return drain != .all && StopSignals.hasArrived && !folder.hasEnding
        }
        try? await cancelWhenGracefulShutdown { try await Task.sleep(for: Self.signalDelay) }
        return StopSignals.hasArrived
    }

    /// Tells the people who run the worker what the board is told.
    static func report(_ failure: String, of job: Job, to logger: Logger) {
        let most = job.maxFailures.map { " of \($0)" } ?? ""
        logger.warning(
            "job failed",
            metadata: [
                "jobboard.job": "\(job.id)", "jobboard.name": "\(job.name)", "jobboard.failure": "\(failure)",
                "jobboard.failures": "\(job.countedFailures + 1)\(most)",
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
            "JOBBOARD_JOB_FILE=\(jobFile)",
        ]
        return (variables + folder.variables).map { Array($0.utf8) }
    }

    /// The environment of this process, with what is needed to reach the cluster, and without the variables that are set for each
    /// job or meant for the worker alone.
    static func environment(nodes: String, credentials: [String: String] = [:]) -> [[UInt8]] {
        let names = [
            "JOBBOARD_JOB", "JOBBOARD_NAME", "JOBBOARD_FENCE", "JOBBOARD_BOARD", "JOBBOARD_WHO", "JOBBOARD_LAST_PROGRESS",
            "JOBBOARD_CHECKPOINT", "JOBBOARD_GROUP", "JOBBOARD_CLAIMS", "JOBBOARD_FAILURES", "JOBBOARD_SCHEDULED_FOR",
            "TRACEPARENT", "JOBBOARD_JOB_FILE", RunFolder.variable, ScriptRun.inStepVariable, ServiceManager.variable,
            RunFolder.modeVariable, RunFolder.startVariable, RunFolder.limitVariable, RunFolder.workerVariable,
            StepProcess.nameVariable, RunFolder.outcomesVariable,
        ]
        let own = names.map { Array("\($0)=".utf8) }
        return SystemText.environment(with: credentials.merging(["JOBBOARD_NODES": nodes]) { $1 }).filter { entry in
            !own.contains { entry.starts(with: $0) }
        }
    }
}
