import Consensus

/// Compares the voters' health reports at one moment. Slowness counts only against a node that is far slower than a majority,
/// so idleness and slowness that all share count against none. Times are in milliseconds.
struct Diagnosis {
    /// How many times slower than a majority a sick disk or link is.
    private static let factor: UInt64 = 4
    /// The fewest losses that count, among the last 64 reports on a link (32 each way).
    private static let minLosses = 5
    private static let minQueueDelay: UInt64 = 10

    let configuration: Configuration
    /// The fresh ones, this node's included. Only looked up.
    let reports: [NodeID: HealthReport]
    let leader: NodeID?
    let electionTimeout: UInt64

    /// No disk that is quicker than this is sick.
    static func minDiskDelay(_ electionTimeout: UInt64) -> UInt64 { max(100, electionTimeout / 5) }

    func symptom(of node: NodeID) -> Sickness? {
        let leadersView = leader.flatMap { reports[$0] }.flatMap { $0.isLeader ? $0.link(to: node) : nil }
        if isSilent(node, leadersView: leadersView) { return .silent }
        if let report = reports[node] {
            if let symptom = diskSymptom(report) { return symptom }
            // A full link drops and delays packets, however good it is.
            if !report.isBusy, losesPackets(node) { return .lossyLink }
            if !report.isBusy, hasSlowLink(node) { return .slowLink }
        }
        return leadersView?.isBehind == true ? .behind : nil
    }

    private func isSilent(_ node: NodeID, leadersView: HealthReport.Link?) -> Bool {
        if let leader, let leadersView, !leadersView.isHeard || reports[node]?.link(to: leader)?.isHeard == false { return true }
        return isQuorum { reports[$0]?.link(to: node)?.isHeard == false }
    }

    /// The delay that a majority's disks don't exceed.
    var majorityDiskDelay: UInt64? {
        let delays = configuration.members.compactMap(diskDelay).sorted()
        return delays.first { limit in isQuorum { diskDelay(of: $0).map { $0 <= limit } ?? false } }
    }

    private func diskDelay(of node: NodeID) -> UInt64? { reports[node].map { UInt64($0.diskDelay) } }

    private func diskSymptom(_ report: HealthReport) -> Sickness? {
        let delay = Self.subtract(2 * UInt64(report.loopLag), from: UInt64(report.diskDelay))
        guard delay > Self.minDiskDelay(electionTimeout) else { return nil }
        if delay > 30 * max(500, electionTimeout) { return .hungDisk }
        // In a burst, the leader's disk has the longest queue because it is ahead of the others.
        guard !(report.isBusy && report.hasSyncedCommit), let usual = majorityDiskDelay, delay > Self.factor * usual else {
            return nil
        }
        return delay > 4 * electionTimeout ? .hungDisk : .slowDisk
    }

    private func losesPackets(_ node: NodeID) -> Bool {
        standsOut(
            node, isBad: { Int($0.link.recentLosses) + Int($1.link.recentLosses) >= Self.minLosses },
            isGood: { Int($0.link.losses) + Int($1.link.losses) <= 1 })
    }

    private func hasSlowLink(_ node: NodeID) -> Bool {
        func delay(_ one: End, _ other: End) -> UInt64 { UInt64(min(one.link.queueDelay, other.link.queueDelay)) }
        let own = configuration.members.compactMap { ends(node, $0) }.map { one, other in
            Self.subtract(one.loopLag + other.loopLag, from: delay(one, other))
        }
        guard let least = own.min(), least > Self.minQueueDelay else { return false }
        return standsOut(node, isBad: { _, _ in true }, isGood: { Self.factor * delay($0, $1) < least })
    }

    /// One node's view of a link.
    private typealias End = (link: HealthReport.Link, loopLag: UInt64)

    private func ends(_ one: NodeID, _ other: NodeID) -> (End, End)? {
        guard let first = reports[one], let second = reports[other], let there = first.link(to: other),
            let back = second.link(to: one), there.isHeard, back.isHeard
        else { return nil }
        return ((there, UInt64(first.loopLag)), (back, UInt64(second.loopLag)))
    }

    /// Whether the node has bad links to a majority whose links to each other are good.
    private func standsOut(_ node: NodeID, isBad: (End, End) -> Bool, isGood: (End, End) -> Bool) -> Bool {
        let affected = configuration.members.filter { other in ends(node, other).map { isBad($0, $1) } ?? false }
        return isQuorum { member in
            affected.contains(member)
                && isQuorum { other in other == member || ends(member, other).map { isGood($0, $1) } ?? false }
        }
    }

    private func isQuorum(_ agrees: (NodeID) -> Bool) -> Bool { configuration.isQuorum(agrees) }

    private static func subtract(_ part: UInt64, from whole: UInt64) -> UInt64 { whole - min(whole, part) }
}
