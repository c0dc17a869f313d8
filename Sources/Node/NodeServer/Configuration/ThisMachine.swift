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

    /// The nodes whose host is this machine: by its whole name, else by its name up to the first dot, else by address. Only the
    /// last asks the resolver.
    package func nodes(in configuration: ClusterConfiguration) -> [ClusterConfiguration.Node] {
        let rules: [(String) -> Bool] = [
            { $0.lowercased() == name.lowercased() },
            { (try? SocketAddress(ipAddress: $0, port: 0)) == nil && Self.label($0) == Self.label(name) },
            { !addresses.isDisjoint(with: HostAddresses(of: $0, port: 0).ipAddresses) },
        ]
        for rule in rules {
            let found = configuration.nodes.filter { rule($0.host) }
            if !found.isEmpty { return found }
        }
        return []
    }

    /// The only node of the file, or the only one on this machine.
    package func node(in configuration: ClusterConfiguration) throws(ConfigurationError) -> ClusterConfiguration.Node {
        let candidates = configuration.nodes.count == 1 ? configuration.nodes : nodes(in: configuration)
        guard let node = candidates.first else {
            let hosts = configuration.nodes.map(\.host).joined(separator: ", ")
            throw ConfigurationError(
                "--node auto: no host in the cluster file (\(hosts)) is this machine, \(name); specify the node's id",
                mayPass: true)
        }
        guard candidates.count == 1 else {
            let ids = candidates.map { "\($0.id)" }.joined(separator: ", ")
            throw ConfigurationError("--node auto: several nodes (\(ids)) are on this machine; specify the node's id")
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
            let hint = node.listen == nil ? "; behind a port mapping, set \"listen\"" : ""
            throw ConfigurationError("\(what), is not an address of this machine\(hint)", mayPass: true)
        }
    }

    /// Why a TCP socket can't be bound there; nil if it can. A service may have the right to low ports that this process lacks.
    static func trouble(listeningAt address: SocketAddress) -> String? {
        let file = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue), 0)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var reuses: Int32 = 1
        setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &reuses, 4)
        return address.withSockAddr { bind(file, $0, socklen_t($1)) != 0 && errno == EADDRINUSE } ? "already in use" : nil
    }

    private static func label(_ host: String) -> String { host.prefix { $0 != "." }.lowercased() }
}
