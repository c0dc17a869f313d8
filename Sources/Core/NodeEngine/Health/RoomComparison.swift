import Consensus

/// Finds out whether another leader would reach a majority with more room. Full followers go on answering, so check-quorum alone
/// would keep a leader that commits nothing. Every such change of leader gains room, so the changes come to an end. Times are in
/// milliseconds.
struct RoomComparison: Sendable {
    private(set) var choice = LeaderChoice()
    /// Since when a change of leader has looked right without a break.
    private var since: UInt64?

    /// What a node with this report and headroom could commit. `reports`: the fresh ones of its peers.
    static func room(
        of node: NodeID, _ own: HealthReport, headroom: DiskHeadroom, reports: [NodeID: HealthReport],
        among configuration: Configuration
    ) -> HealthReport.Room {
        let headroom = min(headroom, .low)
        func reached(_ voter: NodeID) -> DiskHeadroom {
            guard voter != node else { return headroom }
            guard own.link(to: voter)?.isHeard == true, let report = reports[voter], report.link(to: node)?.isHeard == true
            else { return .exhausted }
            return report.room?.own ?? .low
        }
        let best = DiskHeadroom.allCases.last { level in level <= headroom && configuration.isQuorum { reached($0) >= level } }
        return HealthReport.Room(own: headroom, ofMajority: best ?? .exhausted)
    }

    /// `reports`: the fresh ones, this node's included. `timeout`: the election timeout.
    mutating func update(_ node: NodeID, reports: [NodeID: HealthReport], voters: [NodeID], now: UInt64, timeout: UInt64) {
        choice = LeaderChoice()
        if let own = reports[node], own.isLeader, let room = own.room?.ofMajority,
            voters.contains(where: { reports[$0]?.room?.own.isShort == true })
        {
            choice.better = voters.filter { reports[$0]?.room?.ofMajority ?? room > room }
            choice.worse = voters.filter { reports[$0]?.room?.ofMajority ?? room < room }
        }
        since = choice.better.isEmpty ? nil : since ?? now
        // The reports are of different moments, and new links look broken at first.
        if now - (since ?? now) < 2 * timeout { choice.better = [] }
    }
}
