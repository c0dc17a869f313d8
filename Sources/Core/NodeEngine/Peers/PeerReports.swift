import Consensus

/// The last report of each peer. A peer whose report is no longer fresh counts as silent.
struct PeerReports<Report: Sendable>: Sendable {
    /// A report counts for this many milliseconds.
    let freshness: UInt64
    /// With the time of its arrival. Never iterated.
    private var reports: [NodeID: (report: Report, at: UInt64)] = [:]

    /// `interval`: the time between a peer's reports.
    init(interval: UInt64) { freshness = 3 * interval }

    subscript(peer: NodeID) -> (report: Report, at: UInt64)? { reports[peer] }

    mutating func take(_ report: Report, from peer: NodeID, now: UInt64) { reports[peer] = (report, now) }

    func fresh(of peer: NodeID, now: UInt64) -> Report? { reports[peer].flatMap { now - $0.at <= freshness ? $0.report : nil } }
}
