import Consensus
import Testing

@testable import Simulation

@Suite struct FeatureTests {
    private func run(meeting points: CoveragePoint...) -> Coverage {
        var coverage = Coverage()
        for point in points { coverage.add(point) }
        return coverage
    }

    @Test func `features are drawn independently of each other`() {
        // Runs with old data have no limits of memory.
        let draws: [[Bool]] = (1...4000 as ClosedRange<UInt64>).compactMap { seed in
            let plan = FaultPlan(seed: seed)
            let work = Workload(seed: seed, plan: plan)
            guard !plan.hasOldData else { return nil }
            return [
                plan.firstFormat < .newest, plan.memberChangeEvery > 0, plan.smallBudgets > 0, work.hasFlow, work.hasNames,
                work.hasSettings, work.hasBulk, work.hasIdempotencyKeys, work.hasSessions, work.memoryScale > 0, work.hasJournals,
            ]
        }
        func share(_ first: Int, _ second: Int) -> Double {
            Double(draws.count { $0[first] && $0[second] }) / Double(draws.count)
        }
        for first in draws[0].indices {
            for second in 0..<first {
                let ratio = share(first, second) / (share(first, first) * share(second, second))
                #expect((0.75...1.25).contains(ratio), "features \(first) and \(second)")
            }
        }
    }

    @Test func `a pair counts only if one run reaches both`() {
        var features = FeatureCoverage()
        features.add(run: run(meeting: .jointConfigurations, .bulkChanges))
        features.add(run: run(meeting: .scheduledRuns, .bulkChanges))
        #expect(features.share(.bulk) == 1 && features.share(.members) == 0.5 && features.share(.members, .bulk) == 0.5)
        #expect(features.neverReached.contains(FeatureCoverage.Pair(first: .members, second: .schedules)))
        #expect(features.neverReached.count == FeatureCoverage.Pair.possible.count - 2)
    }

    @Test(arguments: [
        (DataFormat.six, 0, Feature.olderFormat), (.six, 50, .upgrade), (.one, 50, .upgrade), (.newest, 0, .newestFormat),
    ])
    func `a run has the formats of its plan`(first: DataFormat, upgradeEvery: Int, expected: Feature) throws {
        var plan = FaultPlan()
        plan.firstFormat = first
        plan.upgradeEvery = UInt64(upgradeEvery)
        plan.calmEvents = 5
        var features = FeatureCoverage()
        for seed in 1...2 as ClosedRange<UInt64> {
            var cluster = SimulatedCluster(seed: seed, nodes: 3, plan: plan)
            features.add(run: try cluster.run(milliseconds: 4000).coverage)
        }
        #expect(features.share(expected) == 1)
    }

    @Test func `a feature that is drawn is not reached unless it is used`() {
        let cluster = SimulatedCluster(seed: 1, nodes: 3)
        #expect(!Feature.allCases.contains { $0.isReached(in: cluster.report.coverage) })
        #expect(!Feature.smallBudgets.isReached(in: run(meeting: .smallBudgets)))
        #expect(Feature.smallBudgets.isReached(in: run(meeting: .smallBudgets, .requestsShed)))
    }
}
