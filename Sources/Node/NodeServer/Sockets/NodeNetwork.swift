import Consensus
import NIOCore

/// The addresses on which one node listens and to which it sends datagrams, resolved from the hosts in the cluster file.
struct NodeNetwork: Sendable {
    let clientAddress: SocketAddress
    let peerAddress: SocketAddress
    /// The peers' addresses for datagrams, until a stream to them is open. Peers without an address of this node's family are
    /// left out.
    private(set) var datagramAddresses: [NodeID: SocketAddress] = [:]
    /// Peers without an address of this node's family (IPv4 or IPv6). They are reached by TCP alone.
    private(set) var otherFamily: [NodeID] = []

    /// Throws if a node would listen on more than loopback, unless the file permits that and names a secret. Asks the resolver,
    /// which may take seconds.
    init(_ configuration: ClusterConfiguration, own: ClusterConfiguration.Node) throws(ConfigurationError) {
        var hosts: [UInt64: HostAddresses] = [:]
        var areLoopback = true
        for node in configuration.nodes {
            for host in [node.listen, node.host].compactMap(\.self) {
                let addresses = HostAddresses(of: host, port: node.peerPort)
                if host == (node.id == own.id ? node.listenHost : node.host) { hosts[node.id] = addresses }
                guard !addresses.areLoopback else { continue }
                areLoopback = false
                guard !configuration.insecure else { continue }
                let why = addresses.isKnown ? "would listen on \(host)" : "might listen on \(host), which can't be resolved,"
                throw ConfigurationError(
                    "node \(node.id) \(why) without TLS; use a loopback address, or set \"insecure\" to true")
            }
        }
        // A single node has no peers to authenticate.
        if configuration.secret == nil, !areLoopback, configuration.nodes.count > 1 {
            throw ConfigurationError(
                "\"secret_file\" or \"secret\" is required when a node listens on a non-loopback address; create one with "
                    + "`jobboard secret new`"
            )
        }
        guard let peerAddress = hosts[own.id]?.first, let family = HostAddresses.family(of: peerAddress) else {
            let key = own.listen == nil ? "host" : "listen"
            throw ConfigurationError("can't resolve \(own.listenHost), the \"\(key)\" of node \(own.id)")
        }
        self.peerAddress = peerAddress
        var clientAddress = peerAddress
        clientAddress.port = own.clientPort
        self.clientAddress = clientAddress
        for peer in configuration.nodes where peer.id != own.id {
            if let address = hosts[peer.id]?.first(family) {
                datagramAddresses[NodeID(peer.id)] = address
            } else if hosts[peer.id]?.isKnown == true {
                otherFamily.append(NodeID(peer.id))
            }
        }
    }
}
