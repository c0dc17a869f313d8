import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard transfer-leader`.
struct TransferLeaderCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "transfer-leader",
        abstract: "Make another node the leader.",
        discussion: """
            Use it before maintenance, or to move the leader closer to its clients. Calls in flight wait for the new leader and \
            don't fail. Prints the old leader, the new one, and the gap: the time until the new leader answered.

            Exits with 5 if the node is unreachable, behind or short of disk space, or did not become the leader within --timeout.

            Examples:
              jobboard transfer-leader
              jobboard transfer-leader 2 -o json

            Manual: Docs/Operating.md#start-and-stop
            """)

    @Argument(help: ArgumentHelp("The id of the next leader. Default: the most up-to-date follower.", valueName: "node"))
    var node: UInt64?

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let done = try await cluster.withClient { try await LeaderTransfer(to: node, through: $0, timeout: cluster.timeout) }
        let gap = Figures.fixed(done.gap.inSeconds * 1000, 1)
        let line =
            done.old == done.new
            ? "node \(done.new) is already the leader"
            : "leadership moved from node \(done.old) to node \(done.new); the gap was \(gap) ms"
        try output.print([line], ids: ["\(done.new)"]) { writer in
            writer.field("old_leader", done.old)
            writer.field("new_leader", done.new)
            writer.field("term", done.term)
            writer.key("gap_ms")
            writer.raw(Array(gap.utf8))
        }
    }
}
