import ArgumentParser
import CommandSupport
import Jobboard
import NodeServer
import Primitives
import WireFormat

/// `jobboard check quorum`.
struct QuorumCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "quorum", abstract: "CRITICAL if stopping a node would lose the quorum.",
        discussion: """
            It is OK if the other voters that serve, are not sick and keep up with the leader are a majority. It is a WARNING if \
            keeping the node running can't help: it is the only voter, or the quorum is already lost.

            In a secure cluster it uses the node's own certificate, so run it on that machine as the node's user or root.

            Manual: Docs/Operating.md#a-node-is-sick
            """)

    private static let maxBehind: UInt64 = 10_000

    @OptionGroup var target: CheckedNode
    @OptionGroup var output: CheckOutput

    func result() async throws -> CheckResult {
        let file = try target.clusterFile()
        let own = try target.node(in: file)
        var credentials = ClientCredentials()
        credentials.tls = try NodeSecurity(file, node: own.id)?.dialer().map { .init($0) }
        // The node itself must answer even while DNS fails.
        let addresses = file.nodes.map { $0.id == own.id ? own.localAddress(port: own.clientPort) : $0.clientAddress }
        let client = try ClusterOptions.makeClient(
            addresses, cluster: file.cluster, timeout: target.timeout, credentials: credentials)
        let reports = await ClusterStatus.ask(addresses, through: client, timeout: min(target.timeout, .seconds(3)))
        await client.shutdown()
        return Self.result(stopping: own.id, reports)
    }

    static func result(stopping node: UInt64, _ reports: [ClusterStatus.Report]) -> CheckResult {
        let serving = ClusterStatus.serving(reports)
        guard let view = ClusterStatus.bestInformed(serving) else {
            return CheckResult(.unknown, ClusterStatus.failure(reports)?.message ?? "no node serves")
        }
        let voters = view.members.map(\.node)
        guard voters.contains(node) else { return CheckResult(.ok, "node \(node) is not a voter") }
        guard voters.count > 1 else { return CheckResult(.warning, "node \(node) is the only voter") }
        let majority = voters.count / 2 + 1
        // A leader has a quorum, even if this check can't reach the other voters.
        guard view.heardLeader != nil || serving.count(where: { voters.contains($0.node) }) >= majority else {
            return CheckResult(.warning, "the quorum is already lost")
        }
        let hasAnswered = reports.contains { $0.status?.node == node }
        guard hasAnswered ? serving.contains(where: { $0.node == node }) : view.hears(node) else {
            return CheckResult(.ok, "node \(node) is not serving")
        }
        guard view.membership?.phase != .switching else { return CheckResult(.critical, "the voters are changing") }

        let sick = ClusterStatus.sick(reports).filter { $0.node != node }
        let remaining = serving.filter { $0.node != node && voters.contains($0.node) && keepsUp($0, with: view) }.map(\.node)
            .filter { voter in !sick.contains { $0.node == voter } }
        let summary = "without node \(node), \(remaining.count) of \(voters.count) voters would serve"
        guard remaining.count < majority else { return CheckResult(.ok, summary) }
        let absent = voters.filter { $0 != node && !remaining.contains($0) }
        return CheckResult(.critical, "\(summary); wait for \(absent.asNodes)" + sick.map { "; \($0.text)" }.joined())
    }

    private static func keepsUp(_ voter: NodeStatus, with view: NodeStatus) -> Bool {
        let lag: UInt64 = view.commit - min(view.commit, voter.applied)
        return voter.heardLeader == view.heardLeader && voter.headroom != .exhausted && lag <= maxBehind
    }
}

extension NodeStatus {
    /// Followers don't hear each other.
    fileprivate func hears(_ voter: UInt64) -> Bool { members.contains { $0.node == voter && $0.reachable } }

    fileprivate var heardLeader: UInt64? { leader.flatMap { hears($0) ? $0 : nil } }
}
