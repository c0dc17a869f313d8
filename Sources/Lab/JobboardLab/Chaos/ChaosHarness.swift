import CommandSupport
import Foundation
import Jobboard
import NodeServer
import ProcessHarness
import Synchronization

/// A real cluster to inject faults into, with its own network and disks if this process may create them.
///
/// Nodes are named by the number of their machine, which differs from their id once the members have changed.
final class ChaosHarness: LabHarness {
    let cluster: TemporaryCluster
    /// nil on plain loopback.
    let network: ChaosNetwork?
    /// Node n's disk is at n - 1. Empty on plain loopback.
    let disks: [ChaosDisk]
    let members: Mutex<ChaosMembers>

    /// - Parameters:
    ///   - data: an empty folder to use; nil for a temporary one.
    /// - isEnclosed: whether this process runs in private namespaces.
    init(nodes: Int, data: String?, isEnclosed: Bool) throws(CommandFailure) {
        let folder = try TemporaryFolder(for: "chaos", given: data)
        let machines = nodes + ChaosMembers.spares
        members = Mutex(ChaosMembers(nodes: nodes))
        var description: ClusterDescription
        if isEnclosed {
            let network = try ChaosNetwork(nodes: machines, folder: folder.path)
            self.network = network
            description = ClusterDescription(
                name: "chaos",
                nodes: (1...machines).map { .init(host: network.address(of: $0), peerPort: 7101, clientPort: 7201) })
        } else {
            network = nil
            description = try ClusterDescription(name: "chaos", nodesOnLoopback: machines)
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
            for node in 1...machines { disks.append(try ChaosDisk(folder: cluster.dataFolder(of: node))) }
        }
        self.disks = disks
        try writeClusterFile()
    }

    var voters: [Int] { members.withLock { $0.voters } }
    var historyFile: String { "\(cluster.folder.path)/history.jsonl" }

    func dataFolder(ofNode node: Int) -> String {
        disks.isEmpty ? cluster.dataFolder(of: node) : disks[node - 1].dataFolder
    }

    /// Lists the machines that have an id.
    func writeClusterFile() throws(CommandFailure) {
        var description = cluster.description
        description.nodes = members.withLock { $0.ids }.sorted { $0.value < $1.value }.map { machine, id in
            var node = cluster.description.nodes[machine - 1]
            node.id = id
            return node
        }
        try cluster.writeClusterFile(description)
    }

    /// Starts a client command of `jobboard`.
    func startCommand(_ words: [String]) throws(CommandFailure) -> ChildProcess {
        try cluster.startCommand("commands", words + ["--config", cluster.clusterFile])
    }

    func startNode(_ node: Int) throws(CommandFailure) {
        var options = TemporaryCluster.NodeOptions()
        options.wrapper = network?.wrapper(ofNode: node) ?? []
        options.dataFolder = dataFolder(ofNode: node)
        options.id = members.withLock { $0.ids[node] }
        try cluster.start(node, options)
    }

    /// - Parameter offset: picks the voter to connect to first. The client finds the others.
    func makeClient(beginningWith offset: Int, timeout: Duration, board: String = "default") throws -> JobboardClient {
        let staying = members.withLock { members in members.voters.filter { !members.leaving.contains($0) } }
        return try cluster.makeClient(board: board, at: staying[offset % staying.count], timeout: timeout)
    }

    /// Ends the nodes and deletes the folder. With `keep`, copies the disks' contents into it instead, and returns its path.
    func close(keep: Bool) async -> String? {
        await cluster.kill(Array(machines))
        for (offset, disk) in disks.enumerated() {
            if keep {
                try? FileManager.default.copyItem(atPath: disk.dataFolder, toPath: "\(cluster.folder.path)/data-\(offset + 1)")
            }
            disk.remove()
        }
        return await cluster.close(keep: keep)
    }
}
