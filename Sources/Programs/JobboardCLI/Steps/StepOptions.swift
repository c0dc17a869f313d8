import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// The step's name, and the claim under which it is recorded.
struct StepOptions: ParsableArguments {
    /// Leaves room for `#2` and `[2]`, so that no name is refused after work was done.
    private static let longestName = BoardLimits().nameBytes - 6

    @Argument(help: ArgumentHelp("The step's name, which is unique in its job.", valueName: "step"))
    var step: String

    @Option(help: ArgumentHelp("The claimed job.", valueName: "uuid", variable: "JOBBOARD_JOB"))
    var job: JobID?

    @Option(help: ArgumentHelp("The owner name that the job was claimed under.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String?

    @Option(help: ArgumentHelp("The claim's fence.", valueName: "number", variable: "JOBBOARD_FENCE"))
    var fence: UInt64?

    func validate() throws {
        guard (1...Self.longestName).contains(step.utf8.count), !step.hasControlCharacter else {
            throw ValidationError("a step's name must have 1 to \(Self.longestName) bytes, and no control characters")
        }
    }

    func withRun(_ board: BoardOptions, _ cluster: ClusterOptions, _ body: (ScriptRun) async throws -> Void) async throws {
        guard let job, let who, let fence else {
            throw CommandFailure.usage("run this in a command of 'jobboard work', or specify --job, --who and --fence")
        }
        let folder = RunFolder.inherited(for: job, fence: fence)
        try await cluster.withClient(board: board.board) { client in
            try await body(ScriptRun(client: client, id: job, who: who, fence: fence, folder: folder))
        }
    }
}
