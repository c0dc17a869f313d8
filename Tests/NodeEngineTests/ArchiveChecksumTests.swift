import BoardState
import Consensus
import DiskSimulation
import EventLog
import NodeStorage
import Testing
import WireFormat

@testable import NodeEngine

/// A folder gets the archive's blocks of format 6 only once an older version would refuse it.
@Suite struct ArchiveChecksumTests {
    /// Writes what waits, and returns the magics of the blocks in the files of finished jobs.
    private func magics(of service: ArchiveService, on disk: SimulatedDisk) throws -> [String] {
        _ = service.takeUnsynced()
        let bytes = try disk.list().filter { $0.hasPrefix("finished-0") }.flatMap { disk.contents($0) ?? [] }
        return ["evtb", "evtx"].filter { bytes.firstRange(of: Array($0.utf8)) != nil }
    }

    private func magics(at node: Int, of cluster: ArchiveCluster) throws -> [String] {
        try magics(of: cluster.nodes[node].service, on: cluster.nodes[node].files)
    }

    @Test func `old and new blocks are read, copied and erased alike`() throws {
        var cluster = try ArchiveCluster(format: .five)
        try cluster.finish(0..<10)
        try cluster.pass(500)
        for node in 0..<3 { #expect(try magics(at: node, of: cluster) == ["evtb"]) }
        try cluster.raise(to: .six)
        try cluster.without([0]) { try $0.finish(10..<20) }
        try cluster.fillHoles()
        for node in 0..<3 { #expect(try magics(at: node, of: cluster) == ["evtb", "evtx"]) }
        #expect(try cluster.read(0..<20) == ["first"])
        for number in [3, 13] { try cluster.write(.purge(board: "default", job: ArchiveCluster.id(number))) }
        try cluster.pass(500)
        for node in 0..<3 {
            #expect(try cluster.erase(at: node))
            #expect(try cluster.stored(0..<20, at: node) == (0..<20).filter { $0 % 10 != 3 })
        }
    }

    @Test func `a node that has applied the raise writes old blocks until its own log has it`() throws {
        var cluster = try ArchiveCluster(format: .five)
        let slow = cluster.followers[0]
        cluster.nodes[slow].stalledWrites = []
        try cluster.raise(to: .six)
        try cluster.pass(500)
        try cluster.finish(0..<5)
        try cluster.pass(500)
        try #require(cluster.nodes[slow].engine.state.machine.format == .six && cluster.nodes[slow].log.format == .five)
        #expect(try magics(at: slow, of: cluster) == ["evtb"])
        try cluster.resume(slow)
        try cluster.pass(500)
        try cluster.finish(5..<10)
        try cluster.pass(500)
        #expect(try magics(at: slow, of: cluster) == ["evtb", "evtx"])
    }

    @Test func `a replay writes new blocks from the raise on`() throws {
        var cluster = try ArchiveCluster(format: .five)
        try cluster.finish(0..<5)
        try cluster.raise(to: .six)
        try cluster.finish(5..<10)
        let disk = SimulatedDisk()
        let node = cluster.nodes[try #require(cluster.leader)]
        let service = try ArchiveService(on: disk, cluster: "test", options: ArchiveOptions(), finished: ArchiveOptions())
        var state = AppliedState()
        var seen = [DataFormat: [String]]()
        for entry in try node.log.read(from: 1, through: node.engine.state.index, maxBytes: .max) {
            _ = try state.replay(entry, blockDecoder: BlockDecoder { try? BlockCodec.payload(of: $0) })
            state.record(in: service)
            seen[state.machine.format] = try magics(of: service, on: disk)
        }
        #expect(seen[.five] == ["evtb"] && seen[.six] == ["evtb", "evtx"])
    }
}
