import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard step version`.
struct StepVersionCommand: ScriptCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print whether the job should take the new path of a changed script.",
        discussion: """
            It prints false, for good, if the job had got past this point before the command was added, and otherwise true. The \
            answer is the step $version:NAME. Don't ask while steps run in the background, since it counts the steps that the \
            script has not passed yet.

            Example:
              by_mail=$(jobboard step version by-mail)
              if $by_mail; then jobboard step run mail -- ./mail.sh
              else jobboard step run fax -- ./fax.sh; fi

            Manual: Docs/WorkflowRecipes.md#changing-code
            """)

    @Argument(help: ArgumentHelp("The name of the change.", valueName: "name"))
    var name: String

    @OptionGroup var claim: StepClaimOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        try claim.check(name, "a version's name", longest: BoardLimits().nameBytes - JobStep.versionPrefix.utf8.count)
        let step = JobStep.versionPrefix + name
        try await claim.withRun(board, cluster) { run in
            _ = try run.requireFolder(for: "version")
            // A command in the background may record its answer first, so the job is read again.
            while let new = try Self.answer(step, in: try await run.begin(), run) { try await run.record(new) }
        }
    }

    /// Prints the answer, or returns the steps to record first. Inlined, it crashes the optimiser of Swift 6.3.1.
    @inline(never)
    private static func answer(_ step: String, in job: Job, _ run: ScriptRun) throws -> [NewStep]? {
        var replay = run.replay(of: job)
        let answer = try run.ask(&replay) { try $0.version(step) }
        // In a check, the steps after it must still be compared.
        if answer.isNew, !run.isCheck { return replay.marks(for: step) + [NewStep(version: step, answer: answer.value)] }
        try run.pass([step])
        try ScriptRun.print(json: answer.value)
        return nil
    }
}
