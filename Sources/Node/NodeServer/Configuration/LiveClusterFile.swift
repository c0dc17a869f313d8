import Consensus
import EventLog
import Synchronization

/// The cluster file of a running node. Its list of nodes can change; everything else stays as it was at the start.
final class LiveClusterFile: Sendable {
    private struct State {
        var configuration: ClusterConfiguration
        var network: NodeNetwork
        var changed: (@Sendable () -> Void)?
    }

    private let own: ClusterConfiguration.Node
    private let state: Mutex<State>

    init(_ configuration: ClusterConfiguration, own: ClusterConfiguration.Node) throws(ConfigurationError) {
        self.own = own
        state = Mutex(State(configuration: configuration, network: try NodeNetwork(configuration, own: own)))
    }

    var configuration: ClusterConfiguration { state.withLock { $0.configuration } }
    var network: NodeNetwork { state.withLock { $0.network } }

    /// Replaces the last observer. `changed` is called on any thread, and at once if the nodes are no longer the `known` ones.
    func observe(since known: [ClusterConfiguration.Node], _ changed: @escaping @Sendable () -> Void) {
        state.withLock { $0.changed = changed }
        if configuration.nodes != known { changed() }
    }

    /// Takes the nodes of the file as it is now. Returns false if they are the same. May block for seconds to resolve names.
    func replaceNodes(by file: ClusterConfiguration, folder: String) throws -> Bool {
        var next = configuration
        guard file.nodes != next.nodes else { return false }
        guard file.cluster == next.cluster, file.secret == next.secret, file.security == next.security else {
            throw ConfigurationError("the cluster's name, secret or security settings have changed too; restart the node")
        }
        guard file.nodes.contains(own) else {
            throw ConfigurationError("the entry of this node, \(own.id), has changed or is missing; restart the node")
        }
        // The next start would refuse such a file.
        guard try EventLog.admits(Membership(voters: file.nodes.map(\.id)), on: try PosixDisk(path: folder, access: .reader))
        else {
            throw ConfigurationError("nodes can't be added or removed until the cluster has begun to serve")
        }
        next.nodes = file.nodes
        let network = try NodeNetwork(next, own: own)
        let changed = state.withLock { state in
            state.configuration = next
            state.network = network
            return state.changed
        }
        changed?()
        return true
    }
}
