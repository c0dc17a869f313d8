import CommandSupport
import Foundation
import Jobboard
import NIOCore
import NodeServer
import ProcessHarness
import WireFormat

/// The cluster under attack. Its nodes have few descriptors and, if requested, one node's standard error is a pipe that is never
/// read.
final class StrangersHarness: LabHarness {
    private static let stalledNode = 1

    let cluster: TemporaryCluster
    /// The hard and soft descriptor limit of each node.
    private let descriptors: Int
    /// Both ends stay open, so that writing to the full pipe blocks instead of failing.
    private let stalledLog: Spawn.Pipe?

    /// - Parameters:
    /// - memoryBytes: the memory limit of a node. A part of it is set as the limit for jobs.
    init(descriptors: Int, memoryBytes: UInt64, hasStalledLog: Bool, isSecure: Bool = false) throws(CommandFailure) {
        self.descriptors = descriptors
        var description = try ClusterDescription(name: "strangers", nodesOnLoopback: 3, serveHTTP: true)
        description.secret = ClusterSecret.fresh()
        // Strangers get in, or most attacks would end at the handshake.
        if isSecure { description.anonymousRoles = [.read, .post, .work] }
        // Small, so that there are snapshots to load after the restart.
        description.segmentBytes = 8 << 20
        description.snapshotBytes = 16 << 20
        description.memoryBytes = memoryBytes * 2 / 5
        // The value is below the minimum of the cluster file, so omit it.
        if (try? ClusterConfiguration.read(description.file)) == nil { description.memoryBytes = nil }
        cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "strangers"))
        guard hasStalledLog else {
            stalledLog = nil
            return
        }
        do {
            let pipe = try Spawn.pipe()
            // Use the smallest possible pipe, so that it fills up soon. 1031 is F_SETPIPE_SZ.
            _ = fcntl(pipe.write, 1031, 4096)
            stalledLog = pipe
        } catch {
            throw .failed("can't create a pipe: \(String(cString: strerror(error.code)))")
        }
    }

    deinit {
        stalledLog?.closeBoth()
    }

    var voters: [Int] { Array(machines) }

    var targets: [AttackScene.Target] {
        cluster.description.nodes.enumerated().map { offset, node in
            AttackScene.Target(
                node: UInt64(offset + 1), clientPort: node.clientPort, peerPort: node.peerPort,
                httpPort: node.httpPort)
        }
    }

    func startNode(_ node: Int) throws(CommandFailure) {
        var options = TemporaryCluster.NodeOptions()
        options.limit(descriptors: descriptors)
        if node == Self.stalledNode { options.output = stalledLog?.write }
        try cluster.start(node, options)
    }

    /// The pulse tells the attacks which node leads. It asks for no digests, which would add to the nodes' load.
    func makePulse(_ nodes: LabNodes, _ scene: AttackScene) throws -> LabPulse {
        try LabPulse(nodes, every: .milliseconds(500), timeout: .seconds(2), comparesBoards: false) {
            scene.setLeader(UInt64($0))
        }
    }

    func makeClient(
        board: String = "default", timeout: Duration, eventLoopGroup: any EventLoopGroup
    ) throws -> JobboardClient {
        try cluster.makeClient(board: board, timeout: timeout, eventLoopGroup: eventLoopGroup)
    }
}
