import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard explain`.
struct ExplainCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Explain why a job is not running.",
        discussion: """
            Prints every reason that applies, how many jobs are ahead of this one, and how many claims are waiting for it. \
            It also names the requests that the job has not read or answered.

            Example:
              jobboard explain 0b8a7a3e

            Manual: Docs/Jobs.md#why-isnt-my-job-running
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let explanation = try await cluster.withClient(board: board.board) { try await $0.explain(job) }
        switch output.format {
        case .table:
            try Console.write(ExplanationText.text(of: explanation, now: .now))
            guard explanation.reasons.contains(where: { $0.kind == .stepBackoff }) else { return }
            Console.note(JobHints.wayToEndBackoff(of: job, on: board.board))
        case .json, .jsonl: try ExplanationText.writeJSON { $0.write(explanation) }
        case .id: try Console.write("\(job)\n")
        }
    }
}

/// `jobboard explain-claim`.
struct ExplainClaimCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain-claim",
        abstract: "Show which job a worker would get now, or why it would get none.",
        discussion: """
            Does not claim the job.

            Example:
              jobboard explain-claim --who worker-7 --name resize

            Manual: Docs/Jobs.md#why-isnt-my-job-running
            """)

    @Option(help: ArgumentHelp("The owner name that the worker claims under.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String

    @Option(help: ArgumentHelp("Only jobs with this name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("Only jobs with this priority; can be repeated.", valueName: "priority"))
    var priority: [JobPriority] = []

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let explanation = try await cluster.withClient(board: board.board) {
            try await $0.explainClaim(worker: who, priorities: JobPriorities(priority), name: name)
        }
        switch output.format {
        case .table: try Console.write(ExplanationText.text(of: explanation, now: .now))
        case .json, .jsonl: try ExplanationText.writeJSON { $0.write(explanation) }
        case .id: if let job = explanation.job { try Console.write("\(job.id)\n") }
        }
    }
}
