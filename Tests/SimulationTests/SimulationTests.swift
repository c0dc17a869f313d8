import Foundation
import Simulation
import Testing

@Suite struct SimulationTests {
    /// The number of seeds per sweep; set `SIMULATION_SEEDS` for more.
    static let seeds = ProcessInfo.processInfo.environment["SIMULATION_SEEDS"].flatMap { UInt64($0) } ?? 150

    @Test(arguments: [1, 3, 5]) func `nothing is lost or doubled whatever goes wrong`(nodes: Int) {
        var sweep = SimulationSweep(nodes: nodes, length: .milliseconds(5000))
        for seed in 1...Self.seeds {
            guard let failure = sweep.run(seed: seed) else { continue }
            let events = failure.lastEvents.suffix(10).joined(separator: "\n")
            Issue.record("seed \(seed) of \(nodes) nodes, with \(failure.neededFaults): \(failure.violation)\n\(events)")
            return
        }
        #expect(sweep.acknowledged > 100 * Int(Self.seeds), "the clients must get something done, or nothing was tested")
        // Too rare for a short sweep. A thousand seeds meet them, and `jobboard-lab simulate --require-all` requires them.
        let rare: Set<CoveragePoint> = [
            .tornTails, .staleFencesRefused, .watchesCompacted, .readErrors, .corruptSectors, .corruptSuperblocks,
            .corruptionReadBack,
            .corruptionRefused, .backupsRestored, .tornSnapshots, .endsLearned, .corruptRanges, .corruptBytes,
            .corruptBits, .corruptSnapshots, .snapshotCorruptionFound, .unidentifiedSnapshots, .snapshotsRepaired,
            .readOnlyRefusals, .oldCopies, .runningCopies, .oldCopiesFound, .folderErrors,
        ]
        // Points that need peers. A lone node refuses writes before its spares run out, so it hardly ever waits for space.
        let social: Set<CoveragePoint> =
            nodes == 1 ? [.snapshotInstalls, .emptyLogs, .beginnings, .repairs, .blocksRepaired, .fullDiskWaits] : []
        // Only every tenth seed has upgrades.
        let upgrades: Set<CoveragePoint> = Set(nodes == 3 ? [] : [.downgrades, .formatsRaised]).union(MemberChangeTests.points)
        let missing = sweep.neverMet.filter { !rare.union(social).union(upgrades).union(FlowTests.points).contains($0) }
        #expect(missing.isEmpty, "no run of \(nodes) nodes met \(missing.map(\.rawValue))")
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
