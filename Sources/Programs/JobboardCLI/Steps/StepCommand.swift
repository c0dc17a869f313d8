import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard step`: workflows in scripts.
struct StepCommand: ScriptCommand {
    static let configuration = CommandConfiguration(
        commandName: "step",
        abstract: "In a script under 'jobboard work': run a step once, sleep, wait for a signal, or call jobs.",
        discussion: """
            Each command prints the value of its step if that is settled. Otherwise it ends the script, which runs again from \
            the top when the job wakes. Exit code 10 means that the step failed or timed out.

            Example:
              set -e
              charge=$(jobboard step run charge -- ./charge.sh)
              answer=$(jobboard step wait approval --for 3d)

            Manual: Docs/CommandLine.md#workflows-in-scripts, Docs/Commands/Workflows.md#jobboard-step
            """,
        subcommands: [
            StepRunCommand.self, Sleep.self, Wait.self, StepAnswerCommand.self, Call.self, CallAll.self, StepFirstCommand.self,
            StepContinueCommand.self, StepVersionCommand.self,
        ])

    struct Sleep: ScriptCommand {
        static let configuration = CommandConfiguration(
            commandName: "sleep", abstract: "Suspend the job for some time.",
            discussion: """
                Example:
                  jobboard step sleep cool-off 1h

                Manual: Docs/Workflows.md#steps
                """)

        @OptionGroup var options: StepOptions

        @Argument(help: ArgumentHelp("How long to sleep; a negative duration counts as 0.", valueName: "duration"))
        var length: WaitLength?

        @Option(help: ArgumentHelp("Sleep until this time (RFC 3339).", valueName: "time"))
        var until: JobTimestamp?

        @OptionGroup var board: BoardOptions
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            if (length == nil) == (until == nil) { throw ValidationError("specify either a duration or --until") }
        }

        func run() async throws {
            let end: StepDeadline = until.map { .at($0) } ?? length?.deadline ?? .after(.zero)
            try await options.withRun(board, cluster) { run in
                _ = try await run.settled(.wait(NewStep(options.step, .sleep(end))))
            }
        }
    }

    struct Wait: ScriptCommand {
        static let configuration = CommandConfiguration(
            commandName: "wait", abstract: "Wait for a signal, and print its value as JSON.",
            discussion: """
                In a loop, each wait takes the next signal. If that is a request, 'jobboard step answer' answers it.

                Example:
                  jobboard step wait approval --for 3d

                Manual: Docs/Workflows.md#signals
                """)

        @OptionGroup var options: StepOptions

        @Option(help: ArgumentHelp("The signal's name. Default: the step's name.", valueName: "name"))
        var signal: String?

        @Option(name: .customLong("for"), help: ArgumentHelp("How long to wait. Default: forever.", valueName: "duration"))
        var limit: WaitLength?

        @Option(help: ArgumentHelp("Wait until this time (RFC 3339).", valueName: "time"))
        var until: JobTimestamp?

        @OptionGroup var board: BoardOptions
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            if limit != nil, until != nil { throw ValidationError("--for and --until can't be used together") }
        }

        func run() async throws {
            let end: StepDeadline? = until.map { .at($0) } ?? limit?.deadline
            if end == nil, CommandLine.arguments.contains(where: { $0.hasPrefix("--timeout") }) {
                Console.note("--timeout limits only requests to the cluster; to limit the wait, use --for")
            }
            try await options.withRun(board, cluster) { run in
                let wait = NewStep(options.step, .signal(signal ?? options.step, timeout: end))
                let step = try await run.settled(.wait(wait)).steps[0]
                try run.folder?.note(step, asWaitNamed: options.step)
                try ScriptRun.print(json: run.result(of: step))
            }
        }
    }

    struct Call: ScriptCommand {
        static let configuration = CommandConfiguration(
            commandName: "call", abstract: "Post a child job, wait for it, and print its result as JSON.",
            discussion: """
                Example:
                  jobboard step call label print-label --details '{"order":7}' --max-failures 3

                Manual: Docs/Workflows.md#children, Docs/JobRules.md#children
                """)

        @OptionGroup var options: StepOptions

        @Argument(help: ArgumentHelp("The child's name.", valueName: "name"))
        var name: String

        @OptionGroup var fields: NewJobOptions

        @Option(help: ArgumentHelp("The child's key. If a job of this name holds it, wait for that one.", valueName: "key"))
        var key: String?

        @Flag(help: "Give the child nothing of this job's priority, tags and group.")
        var noInherit = false

        @OptionGroup var children: ChildOptions
        @OptionGroup var board: BoardOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            var child = try fields.newJob(named: name, id: .random())
            child.markIDAsMadeUp()
            child.key = key
            child.inherits = !noInherit
            let call = children.call(child, as: options.step)
            try await options.withRun(board, cluster) { run in
                let request = ScriptReplay.Request.calls([call], list: nil, board: children.childBoard ?? run.board)
                for step in try await run.settled(request, childBoard: children.childBoard).steps {
                    try ScriptRun.print(json: run.result(of: step))
                }
            }
        }
    }

    struct CallAll: ScriptCommand {
        static let configuration = CommandConfiguration(
            commandName: "call-all", abstract: "Post a file of child jobs, wait for all, and print their results in order.",
            discussion: """
                The file is read as by 'jobboard post --from', and must have the same jobs in each run. The steps are named \
                STEP[0], STEP[1] and so on. Each result is a line of JSON; if a child was trashed, none is printed.

                Example:
                  jq -c '.items[] | {name: "pack", details: .}' |
                    jobboard step call-all pack --from -

                Manual: Docs/Workflows.md#children, Docs/Values.md#job-files
                """)

        @OptionGroup var options: StepOptions

        @Option(help: ArgumentHelp("The file of jobs (\"-\": standard input).", valueName: "file"), completion: .file())
        var from: String

        @OptionGroup var children: ChildOptions
        @OptionGroup var board: BoardOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let calls = try await readCalls()
            try await options.withRun(board, cluster) { run in
                let request = ScriptReplay.Request.calls(calls, list: options.step, board: children.childBoard ?? run.board)
                let steps = try await run.settled(request, childBoard: children.childBoard).steps
                if calls.isEmpty { try run.folder?.add([options.step], to: .empty) }
                for result in try run.results(of: steps) { try ScriptRun.print(json: result) }
            }
        }

        private func readCalls() async throws -> [NewStep] {
            var reader = try JobFileReader(from, encoding: .utf8, rules: RowRules(), skipsBad: false)
            var calls: [NewStep] = []
            while let item = try await reader.next() {
                let place = "\(PostingTally.name(of: from)), line \(item.line)"
                guard calls.count < BoardLimits().steps else {
                    throw CommandFailure.usage("\(place): a job can have at most \(calls.count) steps")
                }
                switch item.job {
                case .success(let filed) where filed.board != nil && filed.board != children.childBoard ?? board.board:
                    throw CommandFailure.usage("\(place): all children go to one board; use --child-board")
                case .success(let filed): calls.append(children.call(filed.job, as: "\(options.step)[\(calls.count)]"))
                case .failure(let error): throw CommandFailure.usage(Console.printable("\(place): \(error.message)"))
                }
            }
            return calls
        }
    }
}

/// What `step call` and `step call-all` share.
struct ChildOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The children's board, if it is not the job's own.", valueName: "name"))
    var childBoard: String?

    @Flag(help: "Don't cancel the children when the job is trashed.")
    var detach = false

    func call(_ job: NewJob, as step: String) -> NewStep {
        var child = job
        child.inheritTrace()
        return NewStep(step, calling: child, isDetached: detach)
    }
}
