import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard logs`.
struct LogsCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs",
        abstract: "Print a job's log, with the step and attempt of each line.",
        discussion: """
            The log has only what the job's code sends there, as a script does with 'jobboard emit --log'. The lines of \
            failed attempts stay.

            Example:
              jobboard logs 0b8a7a3e --follow

            Manual: Docs/Conversations.md#logs-and-progress
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Flag(name: .shortAndLong, help: "Go on until the job is complete or trashed.")
    var follow = false

    @OptionGroup var reading: FollowOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        _ = try await cluster.withClient(board: board.board) { client in
            let entries = client.follow(job, topic: OutputEntry.logTopic, after: reading.after, waits: follow)
            return try await reading.print(entries, as: OutputText.lines(ofLog:))
        }
    }
}
