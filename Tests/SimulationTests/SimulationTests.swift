import Foundation
import Simulation
import TestSupport
import Testing

@Suite struct SimulationTests {
    /// The number of seeds for each size of a cluster; set `SIMULATION_SEEDS` for more.
    static let seeds = ProcessInfo.processInfo.environment["SIMULATION_SEEDS"].flatMap { UInt64($0) } ?? 150

    private static let fewSeeds: UInt64 = runsAllTests ? 16 : 8

    /// Stops at the first seed that fails.
    private static func sweep(nodes: Int, seeds: some Sequence<UInt64>) -> SimulationSweep {
        var sweep = SimulationSweep(nodes: nodes, length: .milliseconds(5000))
        for seed in seeds {
            guard let failure = sweep.run(seed: seed) else { continue }
            let events = failure.lastEvents.suffix(10).joined(separator: "\n")
            Issue.record("seed \(seed) of \(nodes) nodes, with \(failure.neededFaults): \(failure.violation)\n\(events)")
            break
        }
        return sweep
    }

    /// Runs only seeds that draw a pair which is still missing, until none is. A short sweep can miss a rare pair by chance.
    private static func hunt(_ pairs: [FeatureCoverage.Pair], nodes: Int, from first: UInt64, runs: Int) -> [FeatureCoverage.Pair]
    {
        var missing = pairs
        var left = runs
        for seed in first..<first + 100_000 where left > 0 && missing.contains(where: { $0.isDrawn(by: seed) }) {
            missing = sweep(nodes: nodes, seeds: [seed]).features.neverReached.filter(missing.contains)
            left -= 1
        }
        return missing
    }

    @Test(arguments: [1, 3, 5]) func `a few runs pass`(nodes: Int) {
        #expect(Self.sweep(nodes: nodes, seeds: 1...Self.fewSeeds).checkedOperations > 100)
    }

    @Test func `members change while groups keep their limits`() {
        let pair = FeatureCoverage.Pair.possible.filter { $0.first == .members && $0.second == .groups }
        #expect(pair.count == 1 && Self.hunt(pair, nodes: 3, from: 1, runs: 40).isEmpty)
    }

    /// Runs seeds with the feature, and more of them while points are missing: any change of the code changes what a seed meets.
    private static func missing(_ points: [CoveragePoint], with feature: Feature, atLeast runs: Int) -> [CoveragePoint] {
        let seeds = (1...1000 as ClosedRange<UInt64>).filter(feature.isDrawn)
        var missing = points
        for (run, seed) in seeds.prefix(40).enumerated() where run < runs || !missing.isEmpty {
            let coverage = sweep(nodes: 3, seeds: [seed]).coverage
            missing.removeAll { coverage[$0] > 0 }
        }
        return missing
    }

    @Test func `workflows finish through the faults, beside an old worker`() {
        let points: [CoveragePoint] = [
            .suspensions, .signalsReceived, .childrenEnded, .hooksFired, .stepsReset, .jobsSetAside, .racesWon, .jobsContinued,
            .stepsRecordedLate, .hooksHeldBack, .signalsMissed, .attemptsRepeated, .workflowsHeld,
        ]
        #expect(Self.missing(points, with: .workflows, atLeast: 8) == [])
    }

    @Test func `chats lose no message, value or answer through the faults`() {
        let points: [CoveragePoint] = [
            .successors, .futileSuccessors, .valuesRepeated, .gapsEmitted, .stepsFailed, .stepBackoffsEnded,
            .valuesVoided, .dropsTold, .jobsFollowed, .answersRead, .requestsUnanswered, .readersWoken,
        ]
        #expect(Self.missing(points, with: .conversations, atLeast: 3) == [])
    }

    @Test(.proof) func `nothing is lost or doubled whatever goes wrong, with every pair of features`() async {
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
            #expect(sweep.acknowledged > 100 * Int(Self.seeds), "the clients must get something done, or nothing was tested")
            var missing = sweep.neverMet.filter { !Self.rarePoints(nodes: sweep.nodes).contains($0) }
            // Any change of the code changes what a seed meets, so a short sweep can miss a point by chance.
            for seed in 3 * Self.seeds + 1...3 * Self.seeds + 850 where !missing.isEmpty {
                missing = missing.filter(Self.sweep(nodes: sweep.nodes, seeds: [seed]).neverMet.contains)
            }
            #expect(missing.isEmpty, "no run of \(sweep.nodes) nodes met \(missing.map(\.rawValue))")
        }
        #expect(Self.hunt(features.neverReached, nodes: 1, from: 3 * Self.seeds + 1, runs: 2000) == [])
        #expect(features.share(.newestFormat) > 0.5, "most runs must have the format that new clusters get")
    }

    /// Too rare for a short sweep. A thousand seeds meet them, and `jobboard-lab simulate --require-all` requires them.
    private static func rarePoints(nodes: Int) -> [CoveragePoint] {
        let rare: [CoveragePoint] = [
            .tornTails, .staleFencesRefused, .watchesCompacted, .readErrors, .corruptSectors, .corruptSuperblocks,
            .corruptionReadBack, .corruptionRefused, .backupsRestored, .tornSnapshots, .endsLearned, .corruptRanges,
            .corruptBytes, .corruptBits, .corruptSnapshots, .snapshotCorruptionFound, .unidentifiedSnapshots,
            .snapshotsRepaired, .readOnlyRefusals, .oldCopies, .runningCopies, .oldCopiesFound, .folderErrors,
            .readsFromPeers, .writesHeldBack, .lossesDeclared, .logsErased, .resultsMoved,
        ]
        // A lone node refuses writes before its spares run out, so it hardly ever waits for space.
        return rare + (nodes == 1 ? [.fullDiskWaits] : [])
    }

    @Test func `a seed replays a run exactly`() throws {
        var operations = 0
        for seed in 1...4 as ClosedRange<UInt64> {
            var first = SimulatedCluster(seed: seed, nodes: 3)
            var second = SimulatedCluster(seed: seed, nodes: 3)
            // Tracing does not change the run.
            second.keepTrace()
            #expect(try first.run(milliseconds: 2000) == second.run(milliseconds: 2000))
            #expect(first.history == second.history)
            operations += first.history.count
            #expect(first.lastEvents.isEmpty && !second.lastEvents.isEmpty)
        }
        #expect(operations > 0)
    }
}
