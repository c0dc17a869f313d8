import Foundation
import Simulation
import TestSupport
import Testing

@Suite struct SimulationTests {
    /// The number of seeds for each size of a cluster; set `SIMULATION_SEEDS` for more.
    static let seeds = ProcessInfo.processInfo.environment["SIMULATION_SEEDS"].flatMap { UInt64($0) } ?? 150

    /// Stops at the first seed that fails.
    private static func sweep(nodes: Int, seeds: some Sequence<UInt64>) -> SimulationSweep {
        var sweep = SimulationSweep(nodes: nodes, length: .milliseconds(5000))
        for seed in seeds {
            guard let failure = sweep.run(seed: seed) else { continue }
            let events = failure.lastEvents.suffix(10).joined(separator: "\n")
            Issue.record("seed \(seed) of \(nodes) nodes, with \(failure.neededFaults): \(failure.violation)\n\(events)")
            break
        }
        #expect(sweep.acknowledged > 100 * Int(sweep.runs), "the clients must get something done, or nothing was tested")
        return sweep
    }

    @Test(arguments: [1, 3, 5]) func `a few runs pass, and members change in some with flow control`(nodes: Int) {
        let combined = (UInt64(1)...).lazy.filter { FaultPlan.changesMembers(seed: $0) && Workload.hasFlow(seed: $0) }
        let sweep = Self.sweep(nodes: nodes, seeds: Array(1...5) + combined.prefix(4))
        #expect(sweep.features.share(.members, .groups) > 0)
    }

    @Test(.long) func `nothing is lost or doubled whatever goes wrong, with every pair of features`() async {
        // Other seeds for each size, so that more combinations are drawn.
        let sweeps = await withTaskGroup { group in
            for (part, nodes) in [(0, 3), (1, 1), (2, 5)] as [(UInt64, Int)] {
                group.addTask { Self.sweep(nodes: nodes, seeds: part * Self.seeds + 1...(part + 1) * Self.seeds) }
            }
            return await group.reduce(into: [SimulationSweep]()) { $0.append($1) }
        }
        var features = FeatureCoverage()
        for sweep in sweeps {
            features.add(sweep.features)
            let missing = sweep.neverMet.filter { !Self.rarePoints(nodes: sweep.nodes).contains($0) }
            #expect(missing.isEmpty, "no run of \(sweep.nodes) nodes met \(missing.map(\.rawValue))")
        }
        #expect(features.neverReached == [])
        #expect(features.share(.newestFormat) > 0.5, "most runs must have the format that new clusters get")
    }

    /// Too rare for a short sweep. A thousand seeds meet them, and `jobboard-lab simulate --require-all` requires them.
    private static func rarePoints(nodes: Int) -> [CoveragePoint] {
        let rare: [CoveragePoint] = [
            .tornTails, .staleFencesRefused, .watchesCompacted, .readErrors, .corruptSectors, .corruptSuperblocks,
            .corruptionReadBack, .corruptionRefused, .backupsRestored, .tornSnapshots, .endsLearned, .corruptRanges,
            .corruptBytes, .corruptBits, .corruptSnapshots, .snapshotCorruptionFound, .unidentifiedSnapshots,
            .snapshotsRepaired, .readOnlyRefusals, .oldCopies, .runningCopies, .oldCopiesFound, .folderErrors,
        ]
        // A lone node refuses writes before its spares run out, so it hardly ever waits for space.
        return rare + (nodes == 1 ? [.fullDiskWaits] : [])
    }

    @Test func `a seed replays a run exactly`() throws {
        for seed in [3, 5] as [UInt64] {
            var first = SimulatedCluster(seed: seed, nodes: 3)
            var second = SimulatedCluster(seed: seed, nodes: 3)
            // Tracing does not change the run.
            second.keepTrace()
            #expect(try first.run(milliseconds: 2000) == second.run(milliseconds: 2000))
            #expect(first.history == second.history && !first.history.isEmpty)
            #expect(first.lastEvents.isEmpty && !second.lastEvents.isEmpty)
        }
    }
}
