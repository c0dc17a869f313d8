import ArgumentParser
import BoardRules
import CommandSupport
import Dispatch
import Glibc
import Jobboard
import WireFormat

/// `jobboard step run`.
struct StepRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a command unless it has succeeded before, and print its output.",
        discussion: """
            The command's standard output is recorded. A command that fails is not recorded, and the exit code is 10.

            Example:
              jobboard step run charge -- ./charge.sh "$order"

            Manual: Docs/Workflows.md#steps, Docs/Commands/Workflows.md#jobboard-step-run
            """)

    @OptionGroup var options: StepOptions

    @Flag(help: "The output is JSON; record and print it as that.")
    var json = false

    @Flag(help: "Record a failure too, so that later runs get it without running the command.")
    var keepError = false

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
            let recorded = try run.step(options.step, kind: .value, of: job)
            let step = if let recorded { recorded } else { try await perform(in: run, job) }
            try run.pass([options.step])
            let value = try run.result(of: step)
            guard !json, let text = (try? JSONReader.read(value))?.string else { return try ScriptRun.print(json: value) }
            if !text.isEmpty { try ScriptRun.print(Array(text.utf8)) }
        }
    }

    private func perform(in run: ScriptRun, _ job: Job) async throws -> JobStep {
        try run.requireRoom(for: [NewStep(options.step, .unstored)], in: job)
        if job.workflow == nil {
            // An older cluster must refuse before the work is done.
            _ = try await run.repeating { try await run.client.stepsPage(of: job.id, limit: 1) }
        }
        run.warnOfOlderCode(in: job)
        // The folder tells the worker that the run has steps, whose end the cluster may wait for.
        try? run.folder?.add([options.step], to: .performed)
        let signals = job.ownerSeesRaces && run.folder != nil ? try Self.outliveCancel(of: run) : nil
        defer { withExtendedLifetime(signals) {} }
        let (end, output) = try await Self.output(of: SystemText.lastArguments(command), job: job.id)
        if signals != nil, StopSignals.hasArrived {
            if end == .exited(0) { await run.recordLate(NewStep(options.step, (try? .value(value(of: output))) ?? .unstored)) }
            Self.terminate()
        }
        var step = JobStep(options.step, .value, startedOn: .now)
        guard end == .exited(0) else {
            guard keepError else {
                run.note(errorsOf: [step])
                throw CommandFailure(.stepFailed, code: "failed", Console.printable("step '\(step.name)' failed: \(end.text)"))
            }
            let error = Array(#"{"type":"CommandFailed","message":"\#(end.text)"}"#.utf8)
            step.settle(as: .failed, value: error, at: .now)
            try await run.record(result: NewStep(step.name, .error(error)), of: job)
            return step
        }
        do {
            step.settle(as: .done, value: try value(of: output), at: .now)
            try await run.record(result: NewStep(step.name, .value(step.value)), of: job)
        } catch let error as JobboardError where error.code == .tooLarge || error.code == .invalidArgument {
            try await run.record(result: NewStep(step.name, .unstored), of: job)
            throw run.rejection("step '\(step.name)' has run, but its result can't be stored: \(error.message)")
        }
        return step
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

    /// Runs the command in the script's process group, so that the worker can stop it. Of output that is too long anyway, it
    /// keeps only the start.
    private static func output(of words: [[UInt8]], job: JobID) async throws -> (RunningProcess.End, [UInt8]) {
        signal(SIGCHLD, SIG_DFL)
        let environment = SystemText.environment(with: [ScriptRun.inStepVariable: "\(job)"])
        var command = Spawn.Command(words: words, environment: environment, ignoresHangup: Hangup.isIgnored)
        command.staysInGroup = true
        let pipe = try Spawn.pipe(for: words[0])
        defer { close(pipe.read) }
        let pid: Int32
        do {
            defer { close(pipe.write) }
            pid = try Spawn.start(command, streams: .init(output: pipe.write))
        }
        return await withCheckedContinuation { continuation in
            DispatchQueue.global().async {
                var (output, piece) = ([UInt8](), [UInt8](repeating: 0, count: 64 << 10))
                while case let count = read(pipe.read, &piece, piece.count), count > 0 || count < 0 && errno == EINTR {
                    if count > 0, output.count <= BoardLimits().jsonBytes { output += piece[..<count] }
                }
                continuation.resume(returning: (.reaping(pid), output))
            }
        }
    }
}
