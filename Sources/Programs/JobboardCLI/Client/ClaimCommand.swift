import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard claim`.
struct ClaimCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "claim",
        abstract: "Claim a specific job, or the next available jobs.",
        discussion: """
            Each claim returns a fence, a number larger than every earlier one, with which other systems can reject a former \
            owner's writes. With --next, the exit code is 7 if there was no job in time.

            Examples:
              jobboard claim 0b8a7a3e --who me --lease 2m
              jobboard claim --next --who me --count 10 --wait 30s

            Manual: Docs/Concepts.md, Docs/Recipes.md#fencing-what-you-write-to
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID?

    @Option(help: ArgumentHelp("The owner name to claim under.", valueName: "name", variable: "JOBBOARD_WHO"))
    var who: String

    @Option(help: ArgumentHelp("How long the claim lasts unless it is extended.", valueName: "duration"))
    var lease: Duration?

    @Flag(help: "Claim the next claimable jobs on the board.")
    var next = false

    @Option(help: ArgumentHelp("With --next: maximum number of jobs.", valueName: "number"))
    var count: Int?

    @Option(help: ArgumentHelp("With --next: how long to wait for the first job.", valueName: "duration"))
    var wait: Duration?

    @Option(help: ArgumentHelp("With --next: only jobs with this name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("With --next: only jobs with this priority; can be repeated.", valueName: "priority"))
    var priority: [JobPriority] = []

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if (job != nil) == next { throw ValidationError("specify either a job's uuid or --next") }
        if !next, count != nil || wait != nil || name != nil || !priority.isEmpty {
            throw ValidationError("--count, --wait, --name and --priority require --next")
        }
        if let count, count < 1 { throw ValidationError("--count must be at least 1") }
    }

    func run() async throws {
        if let job {
            let claimed = try await cluster.withClient(board: board.board, key: idempotency.key) { client in
                try await JobHints.explaining(nil, job, as: who, client) {
                    try await client.claim(job, worker: who, lease: lease)
                }
            }
            return try JobPrinter.printOne(claimed, output.format)
        }
        let jobs = try await claimNext()
        guard !jobs.isEmpty else {
            var message = "no job was available to claim"
            // A script that polls finds nothing all the time.
            if Console.isErrorTerminal {
                let cause: String? = try? await cluster.withClient(board: board.board) { client in
                    await WaitHints.afterEmptyClaim(by: who, name: name, priorities: priority, client)
                }
                message += cause ?? ""
            }
            throw CommandFailure(.nothingToClaim, code: "nothing_to_claim", message)
        }
        var printer = JobPrinter(output.format, isList: true)
        for job in jobs { try printer.add(job) }
        try printer.finish()
    }

    /// If the claim is interrupted while it waits, jobs that it has got are given back.
    private func claimNext() async throws -> [Job] {
        let claim = self
        let jobs = try await Interruption.cancelling {
            try await claim.cluster.withClient(board: claim.board.board, key: claim.idempotency.key) { client in
                try await client.claimNext(
                    worker: claim.who, count: claim.count ?? 1, wait: claim.wait ?? .zero, lease: claim.lease,
                    priorities: JobPriorities(claim.priority), name: claim.name)
            }
        }
        guard let jobs else { throw CommandFailure.failed("interrupted") }
        return jobs
    }
}
