import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard step continue-with`.
struct StepContinueCommand: ScriptCommand {
    static let configuration = CommandConfiguration(
        commandName: "continue-with", abstract: "Start the job again with new details, and without its steps.",
        discussion: """
            It ends the script, and the job starts again. The job loses its checkpoint and progress too.

            Example:
              balance=$(cat)
              amount=$(jobboard step wait deposit)
              jobboard step continue-with --details $((balance + amount))

            Manual: Docs/WorkflowRecipes.md#a-job-that-lives-forever, Docs/JobRules.md#children
            """)

    @Option(help: ArgumentHelp("The job's new details. At most 1 MiB.", valueName: "JSON|@FILE|-"))
    var details: String

    @OptionGroup var claim: StepClaimOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let json = JSONSyntax.compacted(try JSONArgument.read(details, option: "--details"))
        try await claim.withRun(board, cluster) { run in
            guard !run.isInStep else { throw run.rejection("continue-with can't be called inside a step") }
            let folder = try run.requireFolder(for: "continue-with")
            let job = try await run.begin()
            if let reason = run.replay(of: job).obstacleToEnd(isContinuing: true) { throw run.hold(reason) }
            try folder.add(job.steps.filter(\.mayHaveSignal).map(\.name), to: .unread)
            try folder.add([String(decoding: json, as: UTF8.self)], to: .continued)
            throw CommandFailure(.suspended, code: "", "")
        }
    }
}
