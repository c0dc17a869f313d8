import Glibc
import NIOCore

/// The name and addresses by which a machine finds its node in a cluster file that all machines share.
package struct ThisMachine: Sendable {
    var name: String
    /// The IP addresses of its network interfaces.
    var addresses: Set<String>

    package static var current: ThisMachine {
        var bytes = [CChar](repeating: 0, count: 256)
        _ = gethostname(&bytes, bytes.count - 1)
        let devices = (try? System.enumerateDevices()) ?? []
        return ThisMachine(
            name: String(decoding: bytes.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self),
            addresses: Set(devices.compactMap(\.address?.ipAddress)))
    }

    /// The only node of the file, or the one whose host is this machine: by its whole name, by its name up to the first dot, or
    /// by address. Only the last asks the resolver.
    package func node(in configuration: ClusterConfiguration) throws(ConfigurationError) -> ClusterConfiguration.Node {
        let rules: [(ClusterConfiguration.Node) -> Bool] = [
            { _ in configuration.nodes.count == 1 },
            { $0.host.lowercased() == name.lowercased() },
            { (try? SocketAddress(ipAddress: $0.host, port: 0)) == nil && Self.label($0.host) == Self.label(name) },
            { !addresses.isDisjoint(with: HostAddresses(of: $0.host, port: 0).ipAddresses) },
        ]
        let candidates = rules.lazy.map { configuration.nodes.filter($0) }.first { !$0.isEmpty } ?? []
        guard let node = candidates.first else {
            let hosts = configuration.nodes.map(\.host).joined(separator: ", ")
            throw ConfigurationError(
                "--node auto: this machine, \(name), is none of the hosts \(hosts); specify the node's id", mayPass: true)
        }
        guard candidates.count == 1 else {
            let ids = candidates.map { "\($0.id)" }.joined(separator: ", ")
            throw ConfigurationError("--node auto: nodes \(ids) all match this machine, \(name); specify the node's id")
        }
        return node
    }

    /// Throws if the node's address can't be resolved, or does not belong to this machine.
    package static func checkAddress(of node: ClusterConfiguration.Node) throws(ConfigurationError) {
        let what = "\(node.listenHost), the \"\(node.listen == nil ? "host" : "listen")\" of node \(node.id)"
        guard let address = HostAddresses(of: node.listenHost, port: 0).first else {
            throw ConfigurationError("can't resolve \(what)", mayPass: true)
        }
        let file = socket(address.protocol.rawValue, Int32(SOCK_DGRAM.rawValue), 0)
        guard file >= 0 else { return }
        defer { close(file) }
        if address.withSockAddr({ bind(file, $0, socklen_t($1)) != 0 && errno == EADDRNOTAVAIL }) {
            throw ConfigurationError(
                "\(what), is not an address of this machine; behind a port mapping, set \"listen\"", mayPass: true)
        }
    }

    private static func label(_ host: String) -> String { host.prefix { $0 != "." }.lowercased() }
}
