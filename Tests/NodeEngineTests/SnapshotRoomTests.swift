import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// The room that disks keep for snapshots follows the state, and the leader frees the space of a backlog that has shrunk.
@Suite struct SnapshotRoomTests {
    /// Three nodes with ten results, and then a backlog of 800 KB that is only in the log.
    private func backlog() throws -> ArchiveCluster {
        var cluster = try ArchiveCluster(Array(repeating: ArchiveOptions(maxBytes: 4 << 20), count: 3)) {
            $0.limits.largeDetailsBytes = .max
            $0.snapshotBytes = 100 << 10
            $0.backlog.bytes = 50 << 10
            $0.disk.segmentBytes = 1 << 10
        }
        try cluster.finish(0..<10)
        for number in 100..<140 {
            var random = SplitMix64(seed: UInt64(number))
            try cluster.post(number) { $0.details = [34] + (0..<20_000).map { _ in UInt8(97 + random.below(26)) } + [34] }
        }
        try cluster.pass(5000)
        return cluster
    }

    private func shrinkToATenth(_ cluster: inout ArchiveCluster) throws {
        for id in (100..<136).map(ArchiveCluster.id) {
            try cluster.write(.claim(board: "default", job: id, who: "w", leaseMilliseconds: nil))
            try cluster.write(.consume(ClaimCredential(board: "default", job: id, who: "w"), result: [49], followUps: []))
        }
        try cluster.pass(500)
        try #require(cluster.nodes.flatMap(\.snapshots).isEmpty)
    }

    /// The archives of these nodes find this much free space, and store another result.
    private func limit(_ cluster: inout ArchiveCluster, _ nodes: [Int], toFree bytes: UInt64) throws {
        for node in nodes.map({ cluster.nodes[$0] }) { node.files.capacity = node.files.usedSpace + bytes }
        try cluster.finish(10..<11)
        try cluster.pass(50)
        for node in cluster.nodes { node.service.finished?.flush(isThorough: true) }
        try cluster.pass(2000)
    }

    private func tellLeader(_ cluster: inout ArchiveCluster, freeBytes: UInt64) throws {
        var report = DiskReport()
        report.spaceBytes = freeBytes
        try cluster.give(.diskReport(report), to: try #require(cluster.leader))
    }

    @Test func `the reserve covers a backlog that no snapshot has, and shrinks with it`() throws {
        var cluster = try backlog()
        #expect((800_000...1_200_000).contains(cluster.nodes[0].engine.diskBudget.reserveBytes))
        try shrinkToATenth(&cluster)
        #expect((80_000...250_000).contains(cluster.nodes[0].engine.diskBudget.reserveBytes))
    }

    @Test func `large details count as the log has compressed them`() throws {
        var cluster = try ArchiveCluster { $0.disk.segmentBytes = 1 << 10 }
        for number in 100..<140 { try cluster.post(number) { $0.details = [34] + Array(repeating: 97, count: 20_000) + [34] } }
        #expect(cluster.nodes[0].engine.state.machine.largeDetailsBytes > 800_000)
        #expect((1...50_000).contains(cluster.nodes[0].engine.diskBudget.detailsBytes))
    }

    @Test(arguments: [false, true]) func `a node on its reserve gives up its older snapshot only for an intact one`(
        isCorrupt: Bool
    ) throws {
        var cluster = try ArchiveCluster([ArchiveOptions()])
        try cluster.finish(0..<10)
        var engine = cluster.nodes[0].engine
        let last = try #require(engine.replica.log.summary(at: engine.state.index))
        let service = SnapshotService(on: SimulatedDisk(), settings: engine.settings)
        let found: [EngineInput] = isCorrupt ? [.snapshotCorrupted(last.index, nil)] : []
        var effects: [EngineEffect] = []
        let inputs = [try service.write(engine.state, upTo: last)] + found + [.headroom(.reserve), .tick]
        engine.step(inputs, at: engine.turn.now, into: &effects)
        #expect(effects.contains { if case .release(last.index) = $0 { true } else { false } } == !isCorrupt)
    }

    @Test func `a node asks for marks until it has the snapshots of two in a row`() {
        var marks = MissedSnapshotMarks()
        func askAfter(marks count: Int, isKept: Bool = true) -> Bool {
            for _ in 0..<count { marks.passed() }
            if isKept { marks.kept() }
            return marks.shouldBeRepeated
        }
        #expect([1, 1, 2, 1, 1].map { askAfter(marks: $0) } == [true, false, true, true, false])
        #expect([1, 1, 1].map { askAfter(marks: $0, isKept: false) } == [true, true, false])
        marks.forgetFailures()
        #expect(marks.shouldBeRepeated)
    }

    @Test func `uses run short in their order, whatever the sizes`() {
        var random = SplitMix64(seed: 1)
        for _ in 0..<1000 {
            var budget = DiskBudget(segmentBytes: 8 << (10 + random.below(18)), ampleBytes: 1 << (10 + random.below(30)))
            budget.snapshotBytes = 1 + random.below(1 << random.below(40))
            budget.detailsBytes = random.below(1 << random.below(30))
            let levels = DiskBudget.Use.allCases.map(budget.left)
            #expect(zip(levels, levels.dropFirst()).allSatisfy(>), "\(budget)")
            #expect(budget.left(by: .ordinary) == budget.reserveBytes && budget.left(by: .neededArchive) >= budget.snapshotBytes)
        }
    }

    @Test func `a leader whose disk gets tight takes the two snapshots that release a shrunk backlog`() throws {
        var cluster = try backlog()
        try tellLeader(&cluster, freeBytes: 2 << 30)
        try shrinkToATenth(&cluster)
        try tellLeader(&cluster, freeBytes: 1 << 29)
        try cluster.pass(12_000)
        #expect(cluster.nodes.map(\.snapshots.count) == [2, 2, 2])
    }

    @Test func `a leader with room takes a snapshot of a shrunk backlog for a follower whose archive is short`() throws {
        var cluster = try backlog()
        try tellLeader(&cluster, freeBytes: 2 << 30)
        try shrinkToATenth(&cluster)
        try limit(&cluster, [cluster.followers[0]], toFree: 80 << 10)
        #expect(cluster.nodes.map(\.snapshots.count) == [1, 1, 1])
    }
}
