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

    @OptionGroup var claim: StepClaimOptions

    func withRun(_ board: BoardOptions, _ cluster: ClusterOptions, _ body: (ScriptRun) async throws -> Void) async throws {
        try claim.check(step, "a step's name", longest: Self.longestName)
        try await claim.withRun(board, cluster) { run in
            try run.folder?.ask(for: step)
            try await body(run)
        }
    }
}

/// The claim of the run that a `step` command belongs to.
struct StepClaimOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The claimed job.", valueName: "uuid", variable: "JOBBOARD_JOB"))
    var job: JobID?

    @Option(help: ArgumentHelp("The owner name that the job was claimed under.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String?

    @Option(help: ArgumentHelp("The claim's fence.", valueName: "number", variable: "JOBBOARD_FENCE"))
    var fence: UInt64?

    private var folder: RunFolder? { job.flatMap { RunFolder.inherited(for: $0, fence: fence) } }

    func check(_ name: String, _ what: String, longest: Int) throws(CommandFailure) {
        guard !(1...longest).contains(name.utf8.count) || name.hasControlCharacter else { return }
        // A script that has ignored a wait lacks that step's value, of which it may have made this name.
        try folder?.requireNoEnding()
        let failure = CommandFailure.usage("\(what) must have 1 to \(longest) bytes, and no control characters")
        throw folder?.refuse(failure) ?? failure
    }

    func withRun(_ board: BoardOptions, _ cluster: ClusterOptions, _ body: (ScriptRun) async throws -> Void) async throws {
        try await withClaim(board, cluster) { try await $0.perform(body) }
    }

    /// For a command that is no step, so that its failure doesn't end the script.
    func withClaim(_ board: BoardOptions, _ cluster: ClusterOptions, _ body: (ScriptRun) async throws -> Void) async throws {
        guard !RunFolder.isInBatch else {
            throw CommandFailure.usage("a batch has no steps, waits, children or output; run 'jobboard work' without --batch")
        }
        guard let job, let who, let fence else {
            throw CommandFailure.usage("run this in a command of 'jobboard work', or specify --job, --who and --fence")
        }
        try await cluster.withClient(board: board.board) { client in
            try await body(ScriptRun(client: client, board: client.board, id: job, who: who, fence: fence, folder: folder))
        }
    }
}

/// The duration of a sleep or a timeout. A negative one counts as 0, since a script may compute it a moment too late.
struct WaitLength: ExpressibleByArgument {
    let deadline: StepDeadline

    init?(argument: String) {
        guard let length = DurationText.parse(String(argument.trimmingPrefix("-"))) else { return nil }
        deadline = .after(argument.hasPrefix("-") ? .zero : length)
    }
}
