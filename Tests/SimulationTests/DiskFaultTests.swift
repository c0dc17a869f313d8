import EventLog
import Simulation
import TestSupport
import Testing

@Suite(.proof) struct DiskFaultTests {
    /// A plan with only the given faults.
    private static func plan(_ change: (inout FaultPlan) -> Void) -> FaultPlan {
        var plan = FaultPlan()
        change(&plan)
        return plan
    }

    private struct Failure: Error {
        var seed: UInt64
        var error: any Error
    }

    private static func run(_ plan: FaultPlan, nodes: Int, seeds: some Sequence<UInt64>) throws -> Coverage {
        var coverage = Coverage()
        for seed in seeds {
            var cluster = SimulatedCluster(seed: seed, nodes: nodes, plan: plan)
            do {
                coverage.add(try cluster.run(milliseconds: 5000).coverage)
            } catch {
                throw Failure(seed: seed, error: error)
            }
        }
        return coverage
    }

    @Test(arguments: [1, 3]) func `a node whose disk fails comes back with all it promised`(nodes: Int) throws {
        let coverage = try Self.run(Self.plan { $0.diskErrorEvery = 150 }, nodes: nodes, seeds: 1...8)
        for point in [CoveragePoint.writeErrors, .syncErrors, .folderErrors] { #expect(coverage[point] > 0, "\(point.rawValue)") }
        // A failed call of the log ends the process; one of a snapshot does not.
        #expect(coverage[.starts] > UInt64(8 * nodes))
    }

    @Test(arguments: [1, 3]) func `a node whose disk is full refuses posts and goes on when there is room`(nodes: Int) throws {
        let coverage = try Self.run(Self.plan { $0.fullDiskEvery = 300 }, nodes: nodes, seeds: 1...20)
        for point in [CoveragePoint.fullDisks, .readOnlyRefusals] { #expect(coverage[point] > 0, "\(point.rawValue)") }
        // A single node refuses posts before a write has to wait.
        if nodes > 1 { #expect(coverage[.fullDiskWaits] > 0 && coverage[.leadershipTransfers] > 0) }
        #expect(coverage[.starts] == UInt64(20 * nodes), "no node exits for lack of disk space")
    }

    @Test(arguments: [1, 3]) func `a node that is short of descriptors waits for them and ends for nothing`(nodes: Int) throws {
        let coverage = try Self.run(Self.plan { $0.scarcityEvery = 150 }, nodes: nodes, seeds: 1...20)
        for point in [CoveragePoint.scarcities, .scarcityWaits] { #expect(coverage[point] > 0, "\(point.rawValue)") }
        #expect(coverage[.starts] == UInt64(20 * nodes), "no node exits for lack of descriptors")
    }

    @Test(arguments: [1, 3]) func `a node that starts while descriptors are short starts when they are not`(nodes: Int) throws {
        let plan = Self.plan {
            $0.scarcityEvery = 200
            $0.killEvery = 300
        }
        let coverage = try Self.run(plan, nodes: nodes, seeds: 1...20)
        // Each start also checks that no node repairs data that it still has.
        #expect(coverage[.scarceStarts] > 0)
    }

    /// There are no other faults, so only a returning node could depose a leader. Every run also checks that no node begins a
    /// term of its own.
    @Test(arguments: [3, 5]) func `a node that comes back with an empty folder leaves the leader in office`(nodes: Int) throws {
        let coverage = try Self.run(Self.plan { $0.emptyingEvery = 700 }, nodes: nodes, seeds: 1...20)
        #expect(coverage[.endsLearned] > 20 && coverage[.leadersDeposed] == 0, "\(coverage[.leadersDeposed]) were deposed")
    }

    /// Each handshake also checks that no peer that knows a later opening accepts the copy.
    @Test(arguments: [3, 5]) func `a node with an old copy of its folder is found out, and repaired`(nodes: Int) throws {
        let plan = Self.plan {
            $0.oldCopyEvery = 500
            $0.killEvery = 700
        }
        let coverage = try Self.run(plan, nodes: nodes, seeds: 1...20)
        // With 5 nodes, copies made while the node ran are too rare for 20 seeds.
        for point in [CoveragePoint.oldCopies, .oldCopiesFound, .endsLearned] + (nodes == 3 ? [.runningCopies] : []) {
            #expect(coverage[point] > 0, "\(point.rawValue)")
        }
    }

    private static func rotting(every milliseconds: UInt64) -> FaultPlan {
        plan {
            $0.corruptionEvery = milliseconds
            $0.killEvery = 500
        }
    }

    @Test func `a lone node whose log is corrupt refuses until it has its bytes back`() throws {
        let coverage = try Self.run(Self.rotting(every: 100), nodes: 1, seeds: 1...60)
        for point in [CoveragePoint.corruptBits, .corruptRanges, .corruptionRefused, .backupsRestored] {
            #expect(coverage[point] > 0, "\(point.rawValue)")
        }
    }

    @Test func `a node whose log is corrupt is repaired by its peers`() throws {
        let coverage = try Self.run(Self.rotting(every: 1500), nodes: 3, seeds: 1...60)
        for point in [CoveragePoint.repairs, .blocksRepaired] { #expect(coverage[point] > 0, "\(point.rawValue)") }
    }

    @Test(arguments: [3, 5]) func `a block that is corrupt on every node is put together from all copies`(nodes: Int) throws {
        let plan = Self.plan {
            $0.sharedCorruptionEvery = 1000
            $0.killEvery = 700
            $0.blackoutEvery = 2000
        }
        let coverage = try Self.run(plan, nodes: nodes, seeds: Array(1...60))
        for point in [CoveragePoint.sharedCorruption, .blocksCombined, .repairs, .corruptionScrubbed] {
            #expect(coverage[point] > 0, "\(point.rawValue)")
        }
    }

    @Test func `a node with an emptied folder learns from all others what it held`() throws {
        let plan = Self.plan {
            $0.emptyingEvery = 700
            $0.killEvery = 1000
            $0.cutEvery = 1000
        }
        let coverage = try Self.run(plan, nodes: 3, seeds: 1...12)
        for point in [CoveragePoint.emptiedFolders, .endsLearned, .repairs] { #expect(coverage[point] > 0, "\(point.rawValue)") }
    }

    @Test func `corrupt snapshots are found and repaired`() throws {
        // A damaged node is spared further corruption, so it must come late enough for snapshots to exist.
        let plan = Self.plan { $0.corruptionEvery = 2000 }
        var missing: Set<CoveragePoint> = [.corruptSnapshots, .snapshotCorruptionFound, .snapshotsRepaired]
        for seed in 1...600 as ClosedRange<UInt64> where !missing.isEmpty {
            let coverage = try Self.run(plan, nodes: 3, seeds: [seed])
            missing = missing.filter { coverage[$0] == 0 }
        }
        #expect(missing.isEmpty)
    }

    @Test func `power loss tears writes and loses names`() throws {
        let plan = Self.plan {
            $0.powerLossEvery = 200
            $0.deepPowerLoss = 1
        }
        let coverage = try Self.run(plan, nodes: 3, seeds: 1...100)
        for point in [CoveragePoint.tornTails, .namesLost, .sectorsLost, .sectorsGarbled] {
            #expect(coverage[point] > 0, "\(point.rawValue)")
        }
    }
}
