import Consensus

/// Of five nodes, the leader loses its links to two, and the disk of a third fills up. If the other three reach each other, they
/// must take over. If they don't, the leader must stay, so that reads and refusals go on.
package struct TakeoverTrial: Sendable {
    /// Nodes are counted from 0, which is the one that leads at first.
    private static let full = 1
    private static let healthy = 2
    private static let distant = [3, 4]

    private let seed: UInt64
    package let hasBetterMajority: Bool
    /// The disk is full before the links are cut, so that its node lacks entries.
    package let fillsFirst: Bool

    package init(seed: UInt64) {
        self.seed = seed
        hasBetterMajority = seed % 3 != 0
        fillsFirst = seed % 2 == 0
    }

    /// Throws the first violation.
    package func run() throws {
        var cluster = SimulatedCluster(seed: seed, nodes: 5, plan: FaultPlan())
        let first = try cluster.start()
        var cuts: [StopTrial.Cut] = []
        for near in hasBetterMajority ? [0] : [0, Self.healthy] {
            for far in Self.distant {
                cuts += [.init(from: near, to: far, .everything), .init(from: far, to: near, .everything)]
            }
        }
        if !fillsFirst { try cluster.cut(cuts, countedFrom: first) }
        try cluster.exhaustDisk(of: (first + Self.full) % 5, isWholly: hasBetterMajority)
        if fillsFirst { try cluster.cut(cuts, countedFrom: first) }
        try cluster.keepWriting(for: 4_000_000)
        if hasBetterMajority {
            guard try cluster.commitsAgain(), cluster.leader?.clusterHeadroom.isShort == false else {
                throw Violation("three nodes with room reach each other, but don't take over:\n\(cluster.description)")
            }
        }
        let term = cluster.leader?.term
        try cluster.keepWriting(for: 5_000_000)
        guard term != nil, cluster.leader?.term == term else {
            throw Violation("elections go on, although no leader would do better:\n\(cluster.description)")
        }
    }
}
