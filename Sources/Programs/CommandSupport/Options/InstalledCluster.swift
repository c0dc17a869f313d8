import Glibc
import NIOCore
import NIOPosix
package import NodeServer

/// The cluster file of this machine's service, which commands use if no option says where the cluster is.
package enum InstalledCluster {
    package static let file = "/etc/jobboard/cluster.json"

    /// Nil if there is no such file.
    package static func load() throws(ConfigurationError) -> ClusterConfiguration? {
        access(file, F_OK) == 0 ? try ClusterConfiguration.load(file: file) : nil
    }

    /// The same, but nil if something listens at the default address. That may be a plain `jobboard serve`, whose jobs must not
    /// go to the installed cluster; a node of that cluster names the others itself.
    static func loadUnlessShadowed() throws(ConfigurationError) -> ClusterConfiguration? {
        let port = ClusterConfiguration.singleNode().nodes[0].clientPort
        guard access(file, F_OK) == 0, isListening(port: port) else { return try load() }
        // A node with TLS can't be asked without the file's authority and host names.
        guard let installed = try? load(), installed.security.tls?.dials == true else { return nil }
        let local = ["127.0.0.1:\(port)", "[::1]:\(port)", "localhost:\(port)"]
        return installed.nodes.contains { local.contains($0.localAddress(port: $0.clientPort)) } ? installed : nil
    }

    /// Whether something accepts connections at this port of 127.0.0.1.
    private static func isListening(port: Int) -> Bool {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.milliseconds(200))
        let channel = try? bootstrap.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: port)).wait()
        channel?.close(promise: nil)
        return channel != nil
    }
}
