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
        // Points that need peers.
        let social: Set<CoveragePoint> =
            nodes == 1 ? [.snapshotInstalls, .emptyLogs, .beginnings, .repairs, .blocksRepaired] : []
        let missing = sweep.neverMet.filter { !rare.contains($0) && !social.contains($0) }
        #expect(missing.isEmpty, "no run of \(nodes) nodes met \(missing.map(\.rawValue))")
    }

    /// - 1061: a wait ended with nothing although a job was claimable, since pending claims had asked for more jobs than they
    ///   took.
    /// - 10748: a follower kept asking for read indexes under new numbers before the answer to the old number could arrive,
    ///   forever.
    /// - 1046: a claim was refused without a log entry, and a late copy of it claimed a job that no client knew of. The client
    ///   had been told that nothing had happened. Since then, writes are addressed to terms.
    @Test(arguments: [(1061, 1, 15_000), (10_748, 3, 15_000), (1046, 3, 5000)] as [(UInt64, Int, UInt64)])
    func `a seed that once broke something is good`(seed: UInt64, nodes: Int, milliseconds: UInt64) throws {
        let cluster = SimulatedCluster(seed: seed, nodes: nodes)
        // These seeds were found before `syncsOverlap` and `requestsWait` existed.
        var plan = cluster.plan
        (plan.syncsOverlap, plan.requestsWait) = (0, 0)
        var asItWas = SimulatedCluster(seed: seed, nodes: nodes, plan: plan)
        _ = try asItWas.run(milliseconds: milliseconds)
    }

    /// A node whose log was behind its applied state deleted the last snapshot that its log started from. Seed 1314 showed it
    /// until pre-votes used only streams, the others since then.
    @Test(arguments: [(1314, 3), (48, 3), (149, 5)] as [(UInt64, Int)])
    func `a seed that once lost the snapshot that a log begins with is good`(seed: UInt64, nodes: Int) throws {
        var cluster = SimulatedCluster(seed: seed, nodes: nodes)
        _ = try cluster.run(milliseconds: 5000)
    }

    /// - 3392 and 7944: a parked claim by name was judged by an incomplete index, and waited beside a job that it fitted.
    /// - 1651: a node failed to write the snapshot that replaces a lost block, and asked for another one too late.
    @Test(arguments: [3392, 7944, 1651] as [UInt64])
    func `a seed that once left a claim or a node waiting is good`(seed: UInt64) throws {
        var cluster = SimulatedCluster(seed: seed, nodes: 3)
        _ = try cluster.run(milliseconds: 5000)
    }

    /// A repeated request was refused as not applied while its first copy was in flight, and the log then had no outcome to
    /// correct that with.
    /// - 3431: the session ended right after the first copy was applied.
    /// - 2521: the request closed an owning session, and such outcomes are not kept.
    @Test(arguments: [3431, 2521] as [UInt64])
    func `a seed that once refused a request that was applied is good`(seed: UInt64) throws {
        var cluster = SimulatedCluster(seed: seed, nodes: 1)
        _ = try cluster.run(milliseconds: 15_000)
    }

    /// - 461: a repair had overwritten the corrupt superblock, and went on after a power loss.
    /// - 90: the simulator began a turn within another, so events overtook the confirmation of their watch.
    @Test(arguments: [(461, 5), (90, 7)] as [(UInt64, Int)])
    func `a seed that once raised a false alarm is good`(seed: UInt64, nodes: Int) throws {
        var cluster = SimulatedCluster(seed: seed, nodes: nodes)
        _ = try cluster.run(milliseconds: 15_000)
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
