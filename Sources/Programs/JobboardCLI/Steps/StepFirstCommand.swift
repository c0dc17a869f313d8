import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard step first`.
struct StepFirstCommand: ScriptCommand {
    static let configuration = CommandConfiguration(
        commandName: "first", abstract: "Wait for the first of several signals, sleeps and children, and print the winner.",
        discussion: """
            A wait is signal:NAME, sleep:DURATION, until:TIME, or call:JOB. It prints {"index":N,"value":V}: the winner's \
            position, from 0, and the signal's value or the child's result. If a trashed child wins, the exit code is 10.

            Example:
              jobboard step first reply signal:approval signal:refusal sleep:3d

            Manual: Docs/WorkflowRecipes.md#a-race, Docs/Commands/Workflows.md#jobboard-step-first
            """)

    @OptionGroup var options: StepOptions

    @Argument(help: ArgumentHelp("What to wait for.", valueName: "wait"))
    var waits: [String]

    @OptionGroup var children: ChildOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        let most = BoardLimits().stepsAtOnce
        if waits.count > most { throw ValidationError("specify at most \(most) waits") }
    }

    func run() async throws {
        let members = try waits.map(step(for:))
        try await options.withRun(board, cluster) { run in
            _ = try run.requireFolder(for: "first")
            let request = ScriptReplay.Request.race(options.step, members, board: children.childBoard ?? run.board)
            let winner = try await run.settled(request, childBoard: children.childBoard)
            try run.folder?.note(winner.steps[0], asWaitNamed: options.step)
            let value = try run.result(of: winner.steps[0])
            try ScriptRun.print(json: Array(#"{"index":\#(winner.index),"value":"#.utf8) + value + [UInt8(ascii: "}")])
        }
    }

    private func step(for wait: String) throws -> NewStep {
        let kind = String(wait.unicodeScalars.prefix { $0 != ":" })
        let text = String(wait.unicodeScalars.dropFirst(kind.unicodeScalars.count + 1))
        let action: NewStep.Action?
        switch text.isEmpty ? "" : kind {
        case "signal": action = .signal(text)
        case "sleep": action = WaitLength(argument: text).map { .sleep($0.deadline) }
        case "until": action = JobTimestamp(argument: text).map { .sleep(.at($0)) }
        case "call": return children.call(try JSONArgument.job(namedBy: text, option: "call"), as: "")
        default: action = nil
        }
        guard let action else {
            throw CommandFailure.usage(Console.printable("'\(wait)' is not signal:NAME, sleep:DURATION, until:TIME or call:JOB"))
        }
        return NewStep("", action)
    }
}
