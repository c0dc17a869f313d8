import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard wait`.
struct WaitCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "wait",
        abstract: "Wait until a job is complete or trashed, and print it.",
        discussion: """
            Exits with 0 if the job is complete, with 4 if it is trashed, and with 7 if it is neither within --for.

            Example:
              jobboard wait "$(jobboard post report -o id)" --for 10m -o json

            Manual: Docs/Jobs.md#posting-a-job-and-reading-its-result
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Option(name: .customLong("for"), help: ArgumentHelp("How long to wait. Default: forever.", valueName: "duration"))
    var limit: Duration?

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let ended = try await cluster.withClient(board: board.board) { try await wait($0) }
        guard let ended else { throw CommandFailure(.nothingToClaim, code: "not_finished", "job \(job) has not finished") }
        try JobPrinter.printOne(ended, output.format)
        guard ended.state == .trashed else { return }
        let cause = ended.lastFailure.map { ": " + FailureText.summary(of: $0) } ?? ""
        let fate = ended.isCancelled ? "was cancelled" : "is in the trash" + cause
        throw CommandFailure(.refused, code: "trashed", "job \(job) \(fate)")
    }

    private func wait(_ client: JobboardClient) async throws -> Job? {
        // The wait itself may be answered by a node that has not seen the job yet.
        let found = try await client.job(job)
        var left = limit
        if let warning = JobHints.expiry(of: found) {
            Console.warn(warning)
        } else if found.state == .unclaimed, Console.isErrorTerminal {
            let firstWait: Duration = min(limit ?? .seconds(2), .seconds(2))
            if let ended = try await client.finishedJob(job, within: firstWait) { return ended }
            if let warning = await WaitHints.obstacle(to: found, client) { Console.warn(warning) }
            left = limit.map { $0 - firstWait }
        }
        while true {
            let ended = try await client.finishedJob(job, within: left ?? .seconds(3600))
            if ended != nil || left != nil { return ended }
        }
    }
}
