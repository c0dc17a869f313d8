import BoardRules
import Jobboard
import WireFormat

/// A cluster that is reached through one address, as behind a load balancer or a port forward, looks as if it had no majority.
/// Its leader knows better, and the node at that address relays to it.
extension ClusterStatus {
    static let hiddenText = "not reachable from here"

    /// Like `ask`, but completed by the leader's view if the nodes that answered are too few.
    static func survey(_ addresses: [String], through client: JobboardClient, timeout: Duration) async -> [Report] {
        let reports = await ask(addresses, through: client, timeout: timeout)
        guard failure(reports) != nil, reports.contains(where: { $0.trouble == .unreachable }),
            let witness = bestInformed(serving(reports)),
            let address = witness.members.first(where: { $0.node == witness.leader })?.clientAddress,
            let door = reports.first(where: { $0.status?.node == witness.node })?.address,
            let leader = try? await client.status(ofLeader: address, through: door, timeout: timeout)
        else { return reports }
        return completed(reports, by: leader)
    }

    /// `leader`: the status of a node that has just confirmed a read.
    static func completed(_ reports: [Report], by leader: NodeStatus) -> [Report] {
        let unreachable = reports.filter { $0.trouble == .unreachable }.compactMap(\.node)
        // Otherwise the nodes were only asked in the middle of an election.
        let isContradicted = unreachable.contains(leader.node) || serving(reports).count <= leader.members.count / 2
        guard leader.role == .leader, isContradicted else { return reports }
        // An open connection alone makes a member `reachable`, even while it is being repaired.
        let heard = leader.clocks?.offsets.map(\.node) ?? leader.members.filter(\.reachable).map(\.node)
        return reports.map { report in
            var report = report
            report.isHidden = report.trouble == .unreachable && report.node.map(heard.contains) == true
            if report.node == leader.node {
                report.status = leader
                report.error = nil
            }
            return report
        }
    }

    /// The members that answer the leader, and of which nothing else is known.
    static func hidden(_ reports: [Report]) -> [UInt64] { reports.filter { $0.isHidden && $0.status == nil }.compactMap(\.node) }

    /// A line for each clock that is more than a second off, and one if log time is.
    static func clocks(_ reports: [Report]) -> [String] {
        guard let clocks = bestInformed(serving(reports))?.clocks else { return [] }
        let lines = clocks.offsets.filter { $0.milliseconds.magnitude > 1000 }
            .map { ClockStatus.text(node: $0.node, offset: $0.milliseconds) }
        guard clocks.logTimeAhead > 1000 else { return lines }
        return lines + [
            "log time is \(ClockStatus.length(clocks.logTimeAhead)) ahead of the clocks; "
                + "'jobboard restore-backup --log-time now' sets it back"
        ]
    }

    /// What to do if a majority of the nodes have lost their data; otherwise nil.
    static func lostQuorum(_ reports: [Report]) -> String? {
        let lost = reports.compactMap(\.status).filter(\.repair.hasLostQuorum).map(\.node)
        guard !lost.isEmpty else { return nil }
        let left = serving(reports).map(\.node)
        return "the data of \(lost.asNodes) is lost or outdated, and the rest is no majority: stop all nodes, save the data of "
            + "\(left.isEmpty ? "each node" : left.asNodes) with 'jobboard backup --data FOLDER FILE', and run "
            + "'jobboard restore-backup' with the newest for every node"
    }
}

extension RepairStatus {
    var hasLostQuorum: Bool { reason == RepairStatus.lostQuorum }
}
