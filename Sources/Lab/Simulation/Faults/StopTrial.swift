import Consensus
import NodeEngine
import WireFormat

/// Cuts links of a healthy cluster for good, and asks for each node whether it may be stopped, as `check quorum` does. After an
/// approved stop, the others must have a leader that commits.
package struct StopTrial: Sendable {
    /// One direction between two nodes. They are counted from 0, which is the one that leads at first.
    package struct Cut: Sendable {
        package enum Kind: CaseIterable, Sendable {
            case everything, stream, datagrams
        }

        let from: Int
        let to: Int
        let kind: Kind

        package init(from: Int, to: Int, _ kind: Kind) {
            self.from = from
            self.to = to
            self.kind = kind
        }
    }

    /// How many stops were approved, and how many weren't.
    package struct Tally: Sendable, Equatable {
        package var approved = 0
        package var refused = 0
        /// Those that were refused only because of links are tried anyway. A fatal one leaves no leader that commits.
        package var refusedForLinks = 0
        package var fatal = 0

        package init() {}
    }

    private let seed: UInt64
    private let nodes: Int
    private let cuts: [Cut]

    package init(seed: UInt64, nodes: Int, cuts: [Cut]) {
        self.seed = seed
        self.nodes = nodes
        self.cuts = cuts
    }

    /// Draws the cuts. The leader has fewer, since it notices its own and then few stops are approved.
    package init(seed: UInt64, nodes: Int) {
        var random = SplitMix64(seed: seed, for: "cuts before a stop")
        let percent = (leader: 15 * random.below(3), followers: 20 + random.below(50))
        var cuts: [Cut] = []
        for from in 0..<nodes {
            for to in 0..<nodes where to != from {
                guard random.below(100) < (from == 0 || to == 0 ? percent.leader : percent.followers) else { continue }
                cuts.append(Cut(from: from, to: to, Cut.Kind.allCases[Int(random.below(3))]))
            }
        }
        self.init(seed: seed, nodes: nodes, cuts: cuts)
    }

    /// Throws the first violation.
    package func run(into tally: inout Tally) throws {
        var untouched: SimulatedCluster? = try cutCluster()
        let statuses = untouched?.statuses ?? []
        for (node, status) in statuses.enumerated() {
            guard let verdict = StopVerdict.of(stopping: status.node, serving: statuses, hasAnswered: true) else { continue }
            let isApproved = verdict.answer == .approved
            if isApproved { tally.approved += 1 } else { tally.refused += 1 }
            guard isApproved || verdict.isDueToLinks else { continue }
            // Copies of a cluster share their disks, so each further stop repeats the run.
            var cluster = try untouched.take() ?? cutCluster()
            let survives = try cluster.survivesStop(of: node)
            guard survives || !isApproved else {
                throw Violation(
                    "nothing is committed after an approved stop (\(verdict.reason)), with seed \(seed) and the cuts "
                        + "\(cluster.cutsText):\n\(cluster.description)")
            }
            if !isApproved { tally.refusedForLinks += 1 }
            if !survives { tally.fatal += 1 }
        }
    }

    private func cutCluster() throws -> SimulatedCluster {
        var cluster = SimulatedCluster(seed: seed, nodes: nodes, plan: FaultPlan())
        let first = try cluster.start()
        try cluster.cut(cuts, countedFrom: first)
        return cluster
    }
}
