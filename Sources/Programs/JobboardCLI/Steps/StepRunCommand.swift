import ArgumentParser
import BoardRules
import CommandSupport
import Glibc
import Jobboard
import WireFormat

/// `jobboard step run`.
struct StepRunCommand: ScriptCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a command unless it has succeeded before, and print its output.",
        discussion: """
            The command's standard output is recorded. A command that fails is tried again, while the job is suspended. The \
            last error is recorded and printed as JSON, with the end of standard error as its stack, and the exit code is 10.

            Examples:
              jobboard step run charge -- ./charge.sh "$order"
              jobboard step run ship --attempts 5 --backoff 1h --reject-on 3 -- ./ship.sh

            Manual: Docs/Workflows.md#steps, Docs/Commands/Workflows.md#jobboard-step-run
            """)

    @OptionGroup var options: StepOptions

    @Flag(help: "The output is JSON; record and print it as that.")
    var json = false

    @Flag(help: "Record the first failure as the last error, as with --attempts 1.")
    var keepError = false

    @OptionGroup var policy: AttemptOptions

    @Argument(
        parsing: .postTerminator, help: ArgumentHelp("The program and its arguments.", valueName: "command"), completion: .file())
    var command: [String] = []

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if command.isEmpty { throw ValidationError("specify a command after --") }
    }

    func run() async throws {
        try await options.withRun(board, cluster) { run in
            let job = try await run.begin()
            var replay = run.replay(of: job)
            let recorded = try run.ask(&replay) { try $0.step(options.step) }
            let step = if let recorded { recorded } else { try await perform(in: run, job, &replay) }
            try run.pass([options.step])
            if step.state == .failed { try ScriptRun.print(json: step.value) }
            let value = try run.result(of: step)
            guard !json, let text = (try? JSONReader.read(value))?.string else { return try ScriptRun.print(json: value) }
            if !text.isEmpty { try ScriptRun.print(Array(text.utf8)) }
        }
    }

    private func perform(in run: ScriptRun, _ job: Job, _ replay: inout ScriptReplay) async throws -> JobStep {
        if let backoff = replay.backoff(of: options.step) { throw try await run.suspend(forAttempt: backoff) }
        let earlier: Int = replay.failedAttempts(of: options.step)
        try await prepare(run, job, replay, isNew: earlier == 0)
        let signals = run.folder != nil ? try Self.outliveCancel(of: run) : nil
        defer { withExtendedLifetime(signals) {} }
        let outcome = await outcome(in: run)
        if signals != nil, StopSignals.hasArrived {
            let late: NewStep.Action = (try? .value(value(of: outcome.output))) ?? .unstored
            if outcome.isSuccess { await run.recordLate(NewStep(options.step, late)) }
            Self.terminate()
        }
        func timed(_ name: String, _ action: NewStep.Action) -> NewStep {
            var new = NewStep(name, action)
            if run.folder != nil { new.runMilliseconds = outcome.milliseconds }
            return new
        }
        var step = JobStep(options.step, .value, startedOn: .now)
        guard outcome.isSuccess else {
            // Without a worker, the failed attempts are failures of the job.
            let count: Int = run.folder == nil ? job.countedFailures : earlier
            let isLast = try isLast(outcome, earlier: count, run, job)
            try await run.markUnrecordedErrors(of: job)
            let delay = policy.delay(earlier: count)
            let error = outcome.errorJSON(in: job)
            if !isLast, let attempt = replay.attempt(of: step.name, error: error, delayMilliseconds: delay) {
                let text = Console.printable("attempt \(count + 1) of step '\(step.name)' failed: \(outcome.failure)")
                guard run.folder != nil else {
                    let pause: Duration? = delay.map { .milliseconds($0) }
                    _ = try await run.client.abandon(job.id, worker: run.who, fence: run.fence, delay: pause, failure: text)
                    throw CommandFailure(.suspended, code: "postponed", text)
                }
                try await run.record([timed(attempt.name, attempt.action)])
                Console.warn("job \(job.id): \(text)")
                throw try await run.suspend(forAttempt: attempt.name)
            }
            step.settle(as: .failed, value: error, at: .now)
            try? await run.record(marks: replay.marks(for: step.name, hasFailed: true))
            try await run.record(result: timed(step.name, .error(step.value)))
            return step
        }
        do {
            step.settle(as: .done, value: try value(of: outcome.output), at: .now)
            try await run.record(result: timed(step.name, .value(step.value)))
        } catch let error as JobboardError where error.code == .tooLarge || error.code == .invalidArgument {
            try await run.record(result: NewStep(step.name, .unstored))
            throw run.rejection("step '\(step.name)' has run, but its result can't be stored: \(error.message)")
        }
        return step
    }

    /// What must happen before the command runs. `isNew`: this is its first attempt.
    private func prepare(_ run: ScriptRun, _ job: Job, _ replay: ScriptReplay, isNew: Bool) async throws {
        try await run.requireNoObstacle(before: [options.step], in: job)
        try run.endIfCheck()
        try run.requireRunningWorker()
        try await run.record(marks: replay.marks(for: options.step))
        if CommandLine.arguments.dropLast(command.count).contains(where: { $0.hasPrefix("--timeout") }) {
            Console.note("--timeout limits only requests to the cluster; to limit the command, use --max-run")
        }
        let handled: [String] = isNew ? try await run.errorsToMark(in: job) : []
        if !handled.isEmpty { try await run.record([], handled: handled) }
        run.folder?.noteNewWork()
        try? run.folder?.add([options.step], to: .performed)
    }

    private func outcome(in run: ScriptRun) async -> StepProcess.Outcome {
        let words = SystemText.lastArguments(command)
        let limit = policy.maxRun ?? RunFolder.inheritedLimit
        do {
            return try await StepProcess(words: words, job: run.id, step: options.step, limit: limit, grace: policy.grace).run()
        } catch {
            // As a shell would say.
            return StepProcess.Outcome(end: .exited(127), lastErrorLines: [Console.printable(error.description)])
        }
    }

    /// A command that only passes on the exit code of a step inside it has no failure of its own to retry.
    private func isLast(_ outcome: StepProcess.Outcome, earlier: Int, _ run: ScriptRun, _ job: Job) throws -> Bool {
        let inner: [String] = run.folder?.lines(of: .inner) ?? []
        func hasInnerStep(endedWith status: ExitStatus) -> Bool {
            inner.contains("\(getpid()) \(RunningProcess.End.exited(status.rawValue).text)")
        }
        // A wrapper may have changed the exit code.
        if hasInnerStep(endedWith: .suspended) { throw CommandFailure(.suspended, code: "", "") }
        if hasInnerStep(endedWith: .stepFailed), outcome.end == .exited(ExitStatus.stepFailed.rawValue) { return true }
        return keepError || job.isInLastClaim || policy.isLast(outcome, earlier: earlier, of: job)
    }

    /// The worker signals the script's whole group. This process stays for its command's result if the claim has ended, until the
    /// worker kills it. Any other signal ends it.
    private static func outliveCancel(of run: ScriptRun) throws -> StopSignals {
        let check: @Sendable () -> Void = {
            Task {
                let job = try? await run.client.job(run.id, timeout: .seconds(2))
                if job?.state == .claimed, job?.fence == run.fence { terminate() }
            }
        }
        return try StopSignals(ignoringHangup: true, first: check, again: {})
    }

    private static func terminate() -> Never {
        let number = StopSignals.last
        signal(number, SIG_DFL)
        kill(getpid(), number)
        while true { pause() }
    }

    private func value(of output: [UInt8]) throws(JobboardError) -> [UInt8] {
        let most = BoardLimits().jsonBytes
        guard output.count <= most else { throw JobboardError(.tooLarge, "the output is longer than \(most) bytes") }
        guard String(validating: output, as: UTF8.self) != nil else {
            throw JobboardError(.invalidArgument, "the output is not UTF-8")
        }
        guard json else { return JSONMember.quoted(output.last == 0x0a ? output.dropLast() : output[...]) }
        guard output.isEmpty || JSONSyntax.isValid(output) else {
            throw JobboardError(.invalidArgument, "the output is not JSON")
        }
        return JSONSyntax.compacted(output)
    }
}
