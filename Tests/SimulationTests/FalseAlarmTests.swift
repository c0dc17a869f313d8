import Consensus
import DiskSimulation
import EventLog
import NodeEngine
import NodeStorage
import Testing
import WireFormat

@testable import Simulation

/// Rare situations in which the simulator itself must be exact, or it would report a violation in a correct cluster.
@Suite struct FalseAlarmTests {
    /// A repair may overwrite the corrupt bytes, and must still be allowed to continue after a power loss.
    @Test func `a folder counts as damaged from the start of a repair until the node runs`() throws {
        var cluster = SimulatedCluster(seed: 1, nodes: 3, plan: FaultPlan())
        for node in 0..<3 {
            cluster.queue.plan(.start(node: node), at: UInt64(node))
            cluster.queue.plan(.tick(node: node), at: 1000 + UInt64(node))
        }
        try cluster.advance(until: 3_000_000)
        try cluster.empty(0)
        while cluster.nodes[0].repair == nil, cluster.time < 10_000_000 { try cluster.advance(until: cluster.time) }
        #expect(cluster.nodes[0].folder.isInRepair)
        try cluster.advance(until: cluster.time + 5_000_000)
        #expect(cluster.nodes[0].isRunning && !cluster.nodes[0].hasLost)

        var folder = cluster.nodes[0].folder
        folder.isInRepair = true
        #expect(folder.hasLost(cluster.nodes[0].disk), "even though the disk is intact")
    }

    /// Otherwise an answer on the old connection would make it record the new file's nodes as its founders for good.
    @Test func `an emptied node that reloads its cluster file shakes hands again`() throws {
        var plan = FaultPlan()
        plan.memberChangeEvery = 1
        var cluster = SimulatedCluster(seed: 1, nodes: 3, plan: plan)
        for node in 0..<3 {
            cluster.queue.plan(.start(node: node), at: UInt64(node))
            cluster.queue.plan(.tick(node: node), at: 1000 + UInt64(node))
        }
        try cluster.advance(until: 3_000_000)
        try #require(cluster.nodes.allSatisfy { $0.format >= .two })
        cluster.faults.mayChangeMembers = true
        try cluster.empty(0)
        while !cluster.network.haveMet(0, 1), cluster.time < 10_000_000 { try cluster.advance(until: cluster.time) }
        try #require(cluster.nodes[0].repair?.format == .one)
        cluster.addNode()
        for node in 0..<3 { try cluster.updateFile(of: node) }
        try cluster.advance(until: cluster.time + 5_000_000)
        #expect(cluster.nodes[0].isRunning && cluster.nodes[0].cluster?.ids == [1, 2, 3])
    }

    @Test func `a turn's replies to watchers are sent before an effect starts the next turn`() {
        var cluster = SimulatedCluster(seed: 1, nodes: 1, plan: FaultPlan())
        let watcher = ClientReference(connection: cluster.watchers.connect(0, to: 0, at: 0), request: 1)
        let effects = cluster.keepingWatchesInOrder([.release(through: 1), .reply(watcher, .ready(true))])
        #expect(effects.map { if case .reply = $0 { "reply" } else { "release" } } == ["reply", "release"])
    }

    @Test func `a sole voter finds a block again that it could not read once`() throws {
        var cluster = SimulatedCluster(seed: 1, nodes: 1, plan: FaultPlan())
        cluster.queue.plan(.start(node: 0), at: 0)
        cluster.queue.plan(.tick(node: 0), at: 1000)
        try cluster.advance(until: 1_000_000)
        cluster.nodes[0].disk.failNext(.read)
        try cluster.scrub(0)
        #expect(!cluster.lacksNothing)
        for _ in 0..<2 { try cluster.scrubSoleVoter() }
        #expect(cluster.lacksNothing)
    }
}
