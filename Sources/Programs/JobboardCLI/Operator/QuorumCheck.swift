import ArgumentParser
import CommandSupport
import Jobboard
import NodeEngine
import NodeServer
import Primitives
import WireFormat

/// `jobboard check quorum`.
struct QuorumCheck: Check {
    static let configuration = CommandConfiguration(
        commandName: "quorum", abstract: "CRITICAL if stopping a node would lose the quorum.",
        discussion: """
            It is OK if the other voters that serve, are not sick and keep up with the leader are a majority, and enough of them \
            hear each other to keep or elect a leader. It is a WARNING if keeping the node running can't help: it is the only \
            voter, or the quorum is already lost.

            It is also CRITICAL if the cluster is older than format 6, since this version could not take the node's place.

            In a secure cluster it uses the node's own certificate, so run it on that machine as the node's user or root.

            Manual: Docs/Operating.md#a-node-is-sick
            """)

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
        // After a start, streams are dialled within a second, and health reports follow within an election timeout.
        let linkTime = Duration.seconds(2) + .milliseconds(2 * file.electionTimeoutMilliseconds)
        let result = await Self.result(stopping: own.id, awaitingLinksFor: min(target.timeout, linkTime)) {
            await ClusterStatus.ask(addresses, through: client, timeout: min(target.timeout, .seconds(3)))
        }
        await client.shutdown()
        return result
    }

    /// Asks again while only links are missing, since those of a node that has just started look like broken ones.
    static func result(
        stopping node: UInt64, awaitingLinksFor limit: Duration, ask: () async -> [ClusterStatus.Report]
    ) async -> CheckResult {
        let deadline = ContinuousClock.now + limit
        var reports = await ask()
        while verdict(stopping: node, reports)?.isDueToLinks == true, .now < deadline, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(100))
            reports = await ask()
        }
        return result(stopping: node, reports)
    }

    static func result(stopping node: UInt64, _ reports: [ClusterStatus.Report]) -> CheckResult {
        if let format = tooOldFormat(replacing: node, ClusterStatus.serving(reports)) {
            return CheckResult(.critical, "don't restart this node: " + NodeError.tooOld("the cluster", format).description)
        }
        guard let verdict = verdict(stopping: node, reports) else {
            return CheckResult(.unknown, ClusterStatus.failure(reports)?.message ?? "no node serves")
        }
        return switch verdict.answer {
        case .approved: CheckResult(.ok, verdict.reason)
        case .indifferent: CheckResult(.warning, verdict.reason)
        case .refused: CheckResult(.critical, verdict.reason)
        }
    }

    /// Nil if the node already runs this version: it serves no clients in such a cluster, and must be free to go back.
    private static func tooOldFormat(replacing node: UInt64, _ statuses: [NodeStatus]) -> DataFormat? {
        let older = statuses.filter { $0.formats.newest < DataFormat.newest.rawValue }.map(\.node)
        guard !older.isEmpty, older.contains(node) || !statuses.contains(where: { $0.node == node }) else { return nil }
        return statuses.map(\.formats.cluster).max().flatMap(DataFormat.init).flatMap { $0 < .oldestServed ? $0 : nil }
    }

    private static func verdict(stopping node: UInt64, _ reports: [ClusterStatus.Report]) -> StopVerdict? {
        StopVerdict.of(
            stopping: node, serving: ClusterStatus.serving(reports), hasAnswered: reports.contains { $0.status?.node == node })
    }
}
