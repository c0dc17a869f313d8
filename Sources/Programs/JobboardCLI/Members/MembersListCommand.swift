import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard members list`.
struct MembersListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Show the members, and what a change is waiting for.",
        discussion: """
            Roles: leader, voter, learner (catching up), leaving, and for nodes that are only in the cluster file, outside or \
            removed. The lag is in log entries. Only a leader knows the lag and when a node was last heard.

            Example:
              jobboard members list --config cluster.json

            Manual: Docs/Members.md#when-a-change-waits
            """)

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let reports = try await ClusterStatus.ask(cluster)
        guard let status = ClusterStatus.bestInformed(ClusterStatus.serving(reports)) else {
            throw ClusterStatus.failure(reports) ?? .failed("no node is serving")
        }
        guard let members = status.membership else { throw JobboardError.olderCluster }
        let rows = members.nodes.map { node in
            Row(
                node: node, role: node.id == status.leader ? "leader" : node.role.name,
                lag: status.role == .leader && node.role.isMember ? status.commit - min(status.commit, node.durable) : nil,
                version: reports.first { $0.status?.node == node.id }?.status?.formats.version)
        }
        var table = TextTable([
            .init("NODE", .right), .init("ADDRESS"), .init("ROLE"), .init("LAG", .right), .init("LAST HEARD", .right),
            .init("VERSION"),
        ])
        for row in rows { table.add(row.cells) }
        let lines =
            table.text.split(separator: "\n").map(String.init) + [members.progress].compactMap(\.self)
            + ClusterStatus.unlisted(reports)
        try output.print(lines, ids: members.nodes.filter(\.role.isMember).map { "\($0.id)" }) { json in
            json.field("phase", members.phase.name)
            json.field("waits_for", members.waitsFor)
            json.key("nodes")
            json.beginArray()
            for row in rows { row.write(to: &json) }
            json.endArray()
        }
    }

    private struct Row {
        let node: MembershipStatus.Node
        let role: String
        let lag: UInt64?
        /// Nil if the node did not answer.
        let version: String?

        var cells: [String] {
            let heard = node.silence.map { Figures.fixed(Double($0) / 1000, 1) + " s ago" }
            return [
                "\(node.id)", node.clientAddress.isEmpty ? "-" : node.clientAddress, role, lag.map { "\($0)" } ?? "-",
                heard ?? (node.isConnected ? "connected" : "-"), version ?? "-",
            ]
        }

        func write(to json: inout JSONWriter) {
            json.beginObject()
            json.field("node", node.id)
            json.field("client_address", node.clientAddress)
            json.field("role", role)
            json.field("wanted", node.isWanted)
            json.field("connected", node.isConnected)
            json.field("lag", lag)
            json.field("silence_ms", node.silence)
            json.field("version", version)
            json.endObject()
        }
    }
}
