import Glibc
import NIOCore
import NIOPosix
package import NodeServer
import Synchronization

/// The cluster file of this machine's service, which commands use if no option says where the cluster is.
package enum InstalledCluster {
    package static let file = "/etc/jobboard/cluster.json"

    private static let port = ClusterConfiguration.singleNode().nodes[0].clientPort
    private static let mayGuess = Atomic(false)

    /// For a process that changes nothing in a cluster, and so can do no harm in the wrong one.
    package static func allowGuessing() { mayGuess.store(true, ordering: .relaxed) }

    /// Nil if there is no such file.
    package static func load() throws(ConfigurationError) -> ClusterConfiguration? {
        access(file, F_OK) == 0 ? try ClusterConfiguration.load(file: file) : nil
    }

    /// The file for a command that was given no cluster; nil for the default address.
    ///
    /// If those are two clusters, a command that writes is refused. Whether a test node happens to be alive must not decide
    /// where jobs are posted or trashed.
    static func loadAsDefault() throws -> ClusterConfiguration? {
        guard access(file, F_OK) == 0 else { return nil }
        guard let installed = try? load() else { return isListening() ? nil : try load() }
        if hasDefaultAddress(installed) {
            // A node names the others itself, but with TLS it can't be asked without the file's authority and host names.
            return installed.security.tls?.dials != true && isListening() ? nil : installed
        }
        guard mayGuess.load(ordering: .relaxed) else {
            let address = ClusterOptions.defaultNode
            throw CommandFailure.usage(
                "this could change cluster \"\(Console.printable(installed.cluster))\" or a node at \(address); choose with "
                    + "--config \(file) or --nodes \(address), or set JOBBOARD_CONFIG or JOBBOARD_NODES")
        }
        return isListening() ? nil : installed
    }

    /// Whether one of the cluster's nodes listens at the default address of this machine.
    private static func hasDefaultAddress(_ cluster: ClusterConfiguration) -> Bool {
        cluster.nodes.contains { node in
            node.clientPort == port && ["127.0.0.1", "localhost", "0.0.0.0", "::"].contains(node.listenHost)
                && ThisMachine.current.nodes(in: cluster).contains(node)
        }
    }

    /// Whether something accepts connections at the default address.
    private static func isListening() -> Bool {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.milliseconds(200))
        let channel = try? bootstrap.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: port)).wait()
        channel?.close(promise: nil)
        return channel != nil
    }
}
