import ArgumentParser
import BoardRules
import CommandSupport
import Glibc
import Jobboard
import WireFormat

/// `jobboard step run`.
struct StepRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a command unless it has succeeded before, and print its output.",
        discussion: """
            The command's standard output is recorded. A command that fails is tried again, while the job is suspended. The \
            last error is recorded and printed as JSON, and the exit code is 10.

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
            let job = try await run.begin([options.step])
            try run.require(options.step, toBe: .step, in: job)
            let recorded = try run.step(options.step, kind: .value, of: job)
            let step = if let recorded { recorded } else { try await perform(in: run, job) }
            try run.pass([options.step])
            if step.state == .failed { try ScriptRun.print(json: step.value) }
            let value = try run.result(of: step)
            guard !json, let text = (try? JSONReader.read(value))?.string else { return try ScriptRun.print(json: value) }
            if !text.isEmpty { try ScriptRun.print(Array(text.utf8)) }
        }
    }

    private func perform(in run: ScriptRun, _ job: Job) async throws -> JobStep {
        let earlier: [JobStep] = job.stepList.attempts(of: options.step)
        if let last = earlier.last, last.state == .pending { throw try await run.suspend(forAttempt: last.name) }
        try await prepare(run, job, isNew: earlier.isEmpty)
        let signals = run.folder != nil ? try Self.outliveCancel(of: run) : nil
        defer { withExtendedLifetime(signals) {} }
        let outcome = await outcome(in: run)
        if signals != nil, StopSignals.hasArrived {
            let late: NewStep.Action = (try? .value(value(of: outcome.output))) ?? .unstored
            if outcome.end == .exited(0) { await run.recordLate(NewStep(options.step, late)) }
            Self.terminate()
        }
        if outcome.wasKilled { throw run.hold("step '\(options.step)' did not end when it was stopped: \(outcome.failure)") }
        func timed(_ name: String, _ action: NewStep.Action) -> NewStep {
            var new = NewStep(name, action)
            if run.folder != nil { new.runMilliseconds = outcome.milliseconds }
            return new
        }
        var step = JobStep(options.step, .value, startedOn: .now)
        guard outcome.end == .exited(0) else {
            // Without a worker, the failed attempts are failures of the job.
            let count: Int = run.folder == nil ? job.countedFailures : earlier.count
            let isLast = try isLast(outcome, earlier: count, run, job)
            try await run.markUnrecordedErrors(of: job)
            guard isLast else {
                let text = Console.printable("attempt \(count + 1) of step '\(step.name)' failed: \(outcome.failure)")
                let delay = policy.delay(earlier: count)
                guard run.folder != nil else {
                    let pause: Duration? = delay.map { .milliseconds($0) }
                    _ = try await run.client.abandon(job.id, worker: run.who, fence: run.fence, delay: pause, failure: text)
                    throw CommandFailure(.suspended, code: "postponed", text)
                }
                let name = job.stepList.nameOfNextAttempt(of: step.name)
                try await run.record([timed(name, .attempt(of: step.name, error: outcome.errorJSON, delayMilliseconds: delay))])
                Console.warn("job \(job.id): \(text)")
                throw try await run.suspend(forAttempt: name)
            }
            step.settle(as: .failed, value: outcome.errorJSON, at: .now)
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
    private func prepare(_ run: ScriptRun, _ job: Job, isNew: Bool) async throws {
        if isNew { try await run.requireNoSkippedStep(before: options.step, asking: [options.step], in: job) }
        try run.endIfCheck()
        try run.requireRunningWorker()
        try run.requireRoom(for: [NewStep(options.step, .unstored)], in: job)
        run.warnOfOlderCode(in: job)
        if CommandLine.arguments.dropLast(command.count).contains(where: { $0.hasPrefix("--timeout") }) {
            Console.note("--timeout limits only requests to the cluster; to limit the command, use --max-run")
        }
        let handled: [String] = isNew ? try await run.errorsToMark(in: job) : []
        if !handled.isEmpty { try await run.record([], handled: handled) }
        try? run.folder?.add([options.step], to: .performed)
    }

    private func outcome(in run: ScriptRun) async -> StepProcess.Outcome {
        let (words, limit) = (SystemText.lastArguments(command), policy.maxRun ?? RunFolder.inheritedLimit)
        do {
            return try await StepProcess(words: words, job: run.id, limit: limit, grace: policy.grace).run()
        } catch {
            // As a shell would say.
            return StepProcess.Outcome(end: .exited(127), lastErrorLine: Console.printable(error.description))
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
