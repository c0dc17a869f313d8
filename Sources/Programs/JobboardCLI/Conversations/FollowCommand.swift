import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard follow`.
struct FollowCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "follow",
        abstract: "Print what a job emits, once and in order, until it ends.",
        discussion: """
            Each value is a line: a string as text, and anything else as JSON. Without a topic, a line has the topic, a tab \
            and the JSON. Standard error says when earlier values are void or missing. Exits with 4 if the job is trashed.

            Examples:
              jobboard follow 0b8a7a3e tokens
              jobboard follow 0b8a7a3e --json --after 812

            Manual: Docs/Conversations.md#output
            """)

    @Argument(help: ArgumentHelp("The job's uuid.", valueName: "id"))
    var job: JobID

    @Argument(help: ArgumentHelp("The topic. Default: all, with the log.", valueName: "topic"))
    var topic: String?

    @OptionGroup var reading: FollowOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        let end = try await cluster.withClient(board: board.board) { client in
            try await reading.print(client.follow(job, topic: topic, after: reading.after)) {
                OutputText.line(of: $0, withTopic: topic == nil)
            }
        }
        if end?.state == .trashed { throw CommandFailure(.refused, code: "trashed", "job \(job) is in the trash") }
    }
}
