import BoardRules
import CommandSupport
import Jobboard
import NodeEngine
import WireFormat

/// A completed leadership transfer.
struct LeaderTransfer {
    let old: UInt64
    private(set) var new: UInt64
    private(set) var term: UInt64
    /// From the start of the transfer until the new leader had confirmed a read.
    private(set) var gap = Duration.zero

    /// Transfers the leadership and waits for the result. `wanted`: nil for the best follower.
    init(to wanted: UInt64?, through client: JobboardClient, timeout: Duration) async throws {
        let deadline = ContinuousClock.now + timeout
        guard let (status, leader) = try await Self.leader(after: 0, client, until: deadline) else {
            throw Self.unavailable("the cluster has no leader")
        }
        old = leader
        new = leader
        term = status.term
        guard wanted != leader else { return }
        try Self.check(wanted, in: status)
        let address = status.members.first { $0.node == leader }?.clientAddress
        if let wanted { try await Self.awaitLinks(of: wanted, leaderAt: address, client, until: deadline) }
        do {
            try await client.beginLeadershipTransfer(of: term, to: wanted)
            let start = ContinuousClock.now
            guard let (after, next) = try await Self.leader(after: term, client, until: start + timeout) else {
                throw Self.unavailable("no other node became the leader in time; see 'jobboard status'")
            }
            new = next
            term = after.term
            gap = .now - start
        } catch {
            // A link that drops packets silently shows only after a few seconds.
            if let wanted { try await Self.awaitLinks(of: wanted, leaderAt: address, client, until: .now) }
            throw error
        }
        guard new != old, new == wanted ?? new else { throw Self.unavailable("node \(new) won the election instead") }
    }

    private static func check(_ wanted: UInt64?, in status: NodeStatus) throws(CommandFailure) {
        let ids = status.members.map(\.node)
        guard ids.count > 1 else { throw .usage("cluster \"\(status.cluster)\" has only one node") }
        if let wanted, !ids.contains(wanted) {
            guard status.membership?.role(of: wanted).isMember != true else { throw .usage("node \(wanted) is not a voter") }
            let known = ids.map { "\($0)" }.joined(separator: ", ")
            throw .usage("node \(wanted) is not in cluster \"\(status.cluster)\"; its ids are \(known)")
        }
    }

    /// The links of a node that has just started look like broken ones, so they get time.
    private static func awaitLinks(
        of wanted: UInt64, leaderAt address: String?, _ client: JobboardClient, until deadline: ContinuousClock.Instant
    ) async throws {
        while let leader = try? await client.status(of: address, timeout: .seconds(1)) {
            // The leader refuses such a node too, but the client would retry until its timeout.
            if leader.members.contains(where: { $0.node == wanted && !$0.reachable }) {
                throw unavailable(brokenLink(to: wanted, leader) ?? "the leader can't reach node \(wanted)")
            }
            guard let reason = brokenLink(to: wanted, leader) ?? obstacleToElection(of: wanted, leader) else { return }
            guard .now < deadline else { throw unavailable(reason) }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    /// The leader hands over by its own link to the node.
    private static func brokenLink(to wanted: UInt64, _ leader: NodeStatus) -> String? {
        ClusterLinks([leader]).faults(among: [leader.node, wanted]).first.map { "the leader can't reach node \(wanted): \($0)" }
    }

    /// A node without links to a majority would depose the leader, and then be unable to lead.
    static func obstacleToElection(of wanted: UInt64, _ leader: NodeStatus) -> String? {
        let links = ClusterLinks([leader])
        let voters = leader.members.map(\.node)
        guard !links.connects(wanted, toMajority: voters.count / 2 + 1, among: voters) else { return nil }
        let faults = voters.flatMap { links.faults(among: [wanted, $0]) }
        return (["node \(wanted) is not connected to a majority"] + faults).joined(separator: "; ")
    }

    /// Waits for a working leader of a term after this one. Nil if there is none in time.
    private static func leader(
        after term: UInt64, _ client: JobboardClient, until deadline: ContinuousClock.Instant
    ) async throws -> (NodeStatus, UInt64)? {
        repeat {
            // Any linearizable read shows that a leader has its quorum.
            _ = try await client.count()
            let status = try await client.status()
            if status.term > term, let leader = status.leader { return (status, leader) }
            try await Task.sleep(for: .milliseconds(1))
        } while .now < deadline
        return nil
    }

    private static func unavailable(_ message: String) -> CommandFailure {
        CommandFailure(.unavailable, code: "unavailable", message)
    }
}
