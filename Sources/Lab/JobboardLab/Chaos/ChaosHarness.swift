import CommandSupport
import Foundation
import Jobboard
import NodeServer
import ProcessHarness

/// A real cluster to inject faults into, with its own network and disks if this process may create them.
final class ChaosHarness: Sendable {
    let cluster: TemporaryCluster
    /// nil on plain loopback.
    let network: ChaosNetwork?
    /// Node n's disk is at n - 1. Empty on plain loopback.
    let disks: [ChaosDisk]

    /// - Parameters:
    ///   - data: an empty folder to use; nil for a temporary one.
    /// - isEnclosed: whether this process runs in private namespaces.
    init(nodes: Int, data: String?, isEnclosed: Bool) throws(CommandFailure) {
        let folder = try TemporaryFolder(for: "chaos", given: data)
        var description: ClusterDescription
        if isEnclosed {
            let network = try ChaosNetwork(nodes: nodes, folder: folder.path)
            self.network = network
            description = ClusterDescription(
                name: "chaos",
                nodes: (1...nodes).map { .init(host: network.address(of: $0), peerPort: 7101, clientPort: 7201) })
        } else {
            network = nil
            description = try ClusterDescription(name: "chaos", nodesOnLoopback: nodes)
        }
        // The network is private, so nodes may listen on it without TLS.
        description.isInsecure = true
        description.secret = ClusterSecret.fresh()
        // The smallest allowed values, so that logs are compacted often.
        description.segmentBytes = 8 << 20
        description.snapshotBytes = 256 << 10
        cluster = try TemporaryCluster(description, in: folder)
        var disks: [ChaosDisk] = []
        if isEnclosed {
            for node in 1...nodes { disks.append(try ChaosDisk(folder: cluster.dataFolder(of: node))) }
        }
        self.disks = disks
    }

    var nodeCount: Int { cluster.nodeCount }
    var addresses: [String] { cluster.addresses }
    var historyFile: String { "\(cluster.folder.path)/history.jsonl" }

    func dataFolder(ofNode node: Int) -> String {
        disks.isEmpty ? cluster.dataFolder(of: node) : disks[node - 1].dataFolder
    }

    func startNode(_ node: Int) throws(CommandFailure) {
        var options = TemporaryCluster.NodeOptions()
        options.wrapper = network?.wrapper(ofNode: node) ?? []
        options.dataFolder = dataFolder(ofNode: node)
        try cluster.start(node, options)
    }

    /// - Parameter offset: the node to connect to first, counted from 0, modulo the number of nodes. The client finds the others.
    func makeClient(beginningWith offset: Int, timeout: Duration) throws -> JobboardClient {
        try cluster.makeClient(at: offset % nodeCount + 1, timeout: timeout)
    }

    /// Ends the nodes and deletes the folder. With `keep`, copies the disks' contents into it instead, and returns its path.
    func close(keep: Bool) async -> String? {
        await cluster.kill(Array(1...nodeCount))
        for (offset, disk) in disks.enumerated() {
            if keep {
                try? FileManager.default.copyItem(atPath: disk.dataFolder, toPath: "\(cluster.folder.path)/data-\(offset + 1)")
            }
            disk.remove()
        }
        return await cluster.close(keep: keep)
    }
}
