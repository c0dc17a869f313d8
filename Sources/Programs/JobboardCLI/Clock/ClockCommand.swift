import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard clock`.
struct ClockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clock", abstract: "Read or advance the clock of a node for tests.",
        discussion: """
            Only a node that was started with 'jobboard serve --test-clock' has such a clock. Between its jumps it runs like the \
            machine's.

            Example:
              jobboard clock advance 30d

            Manual: Docs/CommandLine.md#testing-a-script
            """,
        subcommands: [Now.self, Advance.self])

    struct Now: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "now", abstract: "Print the time of the test clock.",
            discussion: """
                Example:
                  jobboard clock now

                Manual: Docs/CommandLine.md#testing-a-script
                """)

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try Console.write(RFC3339.text(try await cluster.withClient { try await $0.clockTime() }) + "\n")
        }
    }

    struct Advance: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "advance", abstract: "Move the test clock ahead, timer by timer, and print its new time.",
            discussion: """
                Before each jump and at the end, it waits until no job of any board is claimed or claimable. So start the \
                workers first. If they are not idle in time, the exit code is 7.

                Example:
                  jobboard clock advance 30d

                Manual: Docs/CommandLine.md#testing-a-script
                """)

        @Argument(help: ArgumentHelp("How far; 0s only waits for the workers.", valueName: "duration"))
        var length: Duration

        @Option(help: ArgumentHelp("How long the workers may take at each timer.", valueName: "duration"))
        var idleTimeout: Duration = .seconds(30)

        @Flag(help: "Don't wait for workers.")
        var noWait = false

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let time = try await cluster.withClient { (client: JobboardClient) -> JobTimestamp in
                // An ordinary node refuses before any wait.
                _ = try await client.clockTime()
                try await awaitIdle(client)
                var now = try await client.clockTime()
                let target = now.adding(milliseconds: length.inMilliseconds)
                while now < target {
                    now = try await client.advanceClock(toward: target)
                    try await awaitIdle(client)
                }
                return now
            }
            try Console.write(RFC3339.text(time) + "\n")
        }

        private func awaitIdle(_ client: JobboardClient) async throws {
            let end = ContinuousClock.now + idleTimeout
            var pause = Duration.milliseconds(1)
            while !noWait, let board = try await Self.busyBoard(client) {
                guard .now < end else {
                    let advice = board.claimed == 0 ? "no worker takes them" : "the workers may need a longer --idle-timeout"
                    let time = RFC3339.text(try await client.clockTime())
                    throw CommandFailure(
                        .nothingToClaim, code: "not_finished",
                        "the clock stopped at \(time): board \(board.name) still has \(board.claimed) claimed and "
                            + "\(board.ready) ready jobs after \(idleTimeout.defaultValueDescription); \(advice)")
                }
                try await Task.sleep(for: pause)
                pause = min(pause * 2, .milliseconds(20))
            }
        }

        private static func busyBoard(_ client: JobboardClient) async throws -> BoardsPage.Board? {
            var next: String? = ""
            while let first = next {
                let page = try await client.boards(from: first, limit: 1000, consistency: .linearizable)
                for board in page.boards where board.claimed > 0 || board.ready > board.flow.limited {
                    if board.claimed > 0 || !board.stopped.contains(.claims) && board.pausedNames == 0 { return board }
                    // Only a claim tells whether pauses hold back all the ready jobs. A worker may be faster than this question.
                    if try await client.explainClaim(worker: "clock", board: board.name).job != nil { return board }
                    if try await client.boardStatusOrEmpty(board.name).summary != board { return board }
                }
                next = page.next
            }
            return nil
        }
    }
}
