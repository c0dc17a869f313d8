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
            The command's standard output is recorded. Under 'jobboard work --strict', a command that fails is tried again, \
            while the job is suspended. The last error is recorded and printed as JSON, and the exit code is 10. Without \
            --strict, each failure exits with 10, and is not recorded.

            Examples:
              jobboard step run charge -- ./charge.sh "$order"
              jobboard step run ship --attempts 5 --backoff 1h --reject-on 3 -- ./ship.sh

            Manual: Docs/Workflows.md#steps, Docs/Commands/Workflows.md#jobboard-step-run
            """)

    @OptionGroup var options: StepOptions

    @Flag(help: "The output is JSON; record and print it as that.")
    var json = false

    @Flag(help: "Record the first failure, so that later runs get it without running the command.")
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
            guard run.isStrict || !policy.areGiven else {
                throw CommandFailure.usage("--attempts, --backoff, --max-run and --reject-on require 'jobboard work --strict'")
            }
            let job = try await run.begin([options.step])
            try run.require(options.step, toBe: .step, in: job)
            let recorded = try run.step(options.step, kind: .value, of: job)
            let step = if let recorded { recorded } else { try await perform(in: run, job) }
            try run.pass([options.step])
            if run.isStrict, step.state == .failed { try ScriptRun.print(json: step.value) }
            let value = try run.result(of: step)
            guard !json, let text = (try? JSONReader.read(value))?.string else { return try ScriptRun.print(json: value) }
            if !text.isEmpty { try ScriptRun.print(Array(text.utf8)) }
        }
    }

    private func perform(in run: ScriptRun, _ job: Job) async throws -> JobStep {
        let earlier: [JobStep] = job.stepList.attempts(of: options.step)
        if let last = earlier.last, last.state == .pending { throw run.suspend(forAttempt: last.name) }
        try await prepare(run, job, isNew: earlier.isEmpty)
        let signals = job.ownerSeesRaces && run.folder != nil ? try Self.outliveCancel(of: run) : nil
        defer { withExtendedLifetime(signals) {} }
        let outcome = try await outcome(in: run)
        if signals != nil, StopSignals.hasArrived {
            let late: NewStep.Action = (try? .value(value(of: outcome.output))) ?? .unstored
            if outcome.end == .exited(0) { await run.recordLate(NewStep(options.step, late)) }
            Self.terminate()
        }
        if outcome.wasKilled { throw run.hold("step '\(options.step)' did not end when it was stopped: \(outcome.failure)") }
        func timed(_ name: String, _ action: NewStep.Action) -> NewStep {
            var new = NewStep(name, action)
            if run.isStrict { new.runMilliseconds = outcome.milliseconds }
            return new
        }
        var step = JobStep(options.step, .value, startedOn: .now)
        guard outcome.end == .exited(0) else {
            if run.isStrict, try !isLast(outcome, earlier: earlier.count, run, job) {
                let name = job.stepList.nameOfNextAttempt(of: step.name)
                let delay = policy.delay(earlier: earlier.count)
                try await run.record([timed(name, .attempt(of: step.name, error: outcome.errorJSON, delayMilliseconds: delay))])
                Console.warn("job \(job.id): attempt \(earlier.count + 1) of step '\(step.name)' failed: \(outcome.failure)")
                throw run.suspend(forAttempt: name)
            }
            guard keepError || run.isStrict else {
                run.note(errorsOf: [step])
                try? run.folder?.add([step.name], to: .unrecorded)
                let message = Console.printable("step '\(step.name)' failed: \(outcome.failure)")
                throw CommandFailure(.stepFailed, code: "failed", message)
            }
            let kept = Array(#"{"type":"CommandFailed","message":"\#(outcome.end.text)"}"#.utf8)
            step.settle(as: .failed, value: run.isStrict ? outcome.errorJSON : kept, at: .now)
            try await run.record(result: timed(step.name, .error(step.value)), of: job)
            return step
        }
        do {
            step.settle(as: .done, value: try value(of: outcome.output), at: .now)
            try await run.record(result: timed(step.name, .value(step.value)), of: job)
        } catch let error as JobboardError where error.code == .tooLarge || error.code == .invalidArgument {
            try await run.record(result: NewStep(step.name, .unstored), of: job)
            throw run.rejection("step '\(step.name)' has run, but its result can't be stored: \(error.message)")
        }
        return step
    }

    /// What must happen before the command runs. `isNew`: this is its first attempt.
    private func prepare(_ run: ScriptRun, _ job: Job, isNew: Bool) async throws {
        try run.endIfCheck()
        try run.requireRunningWorker()
        try run.requireRoom(for: [NewStep(options.step, .unstored)], in: job)
        if job.workflow == nil, !run.isStrict {
            // An older cluster must refuse before the work is done.
            _ = try await run.repeating { try await run.client.stepsPage(of: job.id, limit: 1) }
        }
        run.warnOfOlderCode(in: job)
        if run.isStrict, CommandLine.arguments.dropLast(command.count).contains(where: { $0.hasPrefix("--timeout") }) {
            Console.note("--timeout limits only requests to the cluster; to limit the command, use --max-run")
        }
        let failed: [String] = run.folder?.lines(of: .unrecorded) ?? []
        if failed.contains(where: { $0 != options.step && !run.passed.contains(Array($0.utf8)) }) {
            run.folder?.advise("a step began after another had failed without a record, so a later run may take both paths")
        }
        let handled: [String] = isNew ? try await run.errorsToMark(in: job) : []
        if !handled.isEmpty { try await run.record([], handled: handled) }
        // The folder tells the worker that the run has steps, whose end the cluster may wait for.
        try? run.folder?.add([options.step], to: .performed)
    }

    private func outcome(in run: ScriptRun) async throws -> StepProcess.Outcome {
        var process = StepProcess(words: SystemText.lastArguments(command), job: run.id)
        guard run.isStrict else { return try await process.run() }
        (process.keepsErrors, process.limit, process.grace) = (true, policy.maxRun ?? RunFolder.inheritedLimit, policy.grace)
        do {
            return try await process.run()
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
