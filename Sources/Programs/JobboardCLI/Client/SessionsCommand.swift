import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard sessions`.
struct SessionsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sessions",
        abstract: "List the sessions that own claims.",
        discussion: """
            A worker opens one session for all its jobs. If the leader receives no heartbeat within the session's TTL, all its \
            claims expire. SEEN is the time since the last heartbeat; it is empty if the responding node is not the leader.

            Example:
              jobboard sessions -o jsonl | jq 'select(.claims == 0)'

            Manual: Docs/Concepts.md#a-worker-claims-it
            """)

    private static let columns: [TextTable.Column] = [
        .init("SESSION", .right), .init("WHO", .left, .cut), .init("TTL", .right), .init("CLAIMS", .right), .init("SEEN", .right),
    ]

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let sessions = try await cluster.withClient { try await $0.sessions() }
        try RowPrinter.print(
            sessions, output.format, columns: Self.columns, id: { "\($0.number)" }, json: { $0.write($1) },
            cells: { session in
                [
                    "\(session.number)", session.worker, DurationText.say(milliseconds: Int64(session.ttlMilliseconds)),
                    "\(session.claims)",
                    session.silentMilliseconds.map { DurationText.say(milliseconds: Int64(clamping: $0)) + " ago" } ?? "-",
                ]
            })
    }
}
