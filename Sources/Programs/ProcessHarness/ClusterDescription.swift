package import CommandSupport
package import WireFormat

/// The contents of the cluster file of a `TemporaryCluster`.
package struct ClusterDescription: Sendable {
    package struct Node: Sendable {
        package var host: String
        package var peerPort: Int
        package var clientPort: Int
        /// Nil: the node does not serve HTTP.
        package var httpPort: Int?
        /// Nil: its place in the list, counted from 1.
        package var id: UInt64?

        package init(host: String = "127.0.0.1", peerPort: Int, clientPort: Int) {
            self.host = host
            self.peerPort = peerPort
            self.clientPort = clientPort
        }

        package var clientAddress: String { "\(host):\(clientPort)" }
    }

    package var name: String
    /// Node 1 first.
    package var nodes: [Node]
    package var secret: String?
    /// Nodes may listen on other addresses than loopback without TLS.
    package var isInsecure = false
    /// If set, the cluster requires TLS and has an access file, which gives these roles to clients without a token.
    package var anonymousRoles: AccessRoles?
    package var segmentBytes: UInt64?
    package var snapshotBytes: UInt64?
    package var memoryBytes: UInt64?

    package init(name: String, nodes: [Node]) {
        self.name = name
        self.nodes = nodes
    }

    /// Nodes on free ports of loopback.
    package init(name: String, nodesOnLoopback count: Int, serveHTTP: Bool = false) throws(CommandFailure) {
        let ports = try FreePorts.find(3 * count)
        self.init(name: name, nodes: (0..<count).map { Node(peerPort: ports[3 * $0], clientPort: ports[3 * $0 + 1]) })
        if serveHTTP { for node in 0..<count { nodes[node].httpPort = ports[3 * node + 2] } }
    }

    /// The cluster file, as `jobboard serve` reads it.
    package var file: [UInt8] {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("cluster", name)
        if let secret { writer.field("secret", secret) }
        if isInsecure { writer.field("insecure", true) }
        if anonymousRoles != nil { writeSecurityKeys(&writer) }
        for (key, value) in [
            ("segment_bytes", segmentBytes), ("snapshot_bytes", snapshotBytes), ("memory_bytes", memoryBytes),
        ] {
            if let value { writer.field(key, value) }
        }
        writer.key("nodes")
        writer.beginArray()
        for (offset, node) in nodes.enumerated() {
            writer.beginObject()
            writer.field("id", node.id ?? UInt64(offset + 1))
            writer.field("host", node.host)
            writer.field("peer_port", UInt64(node.peerPort))
            writer.field("client_port", UInt64(node.clientPort))
            if let port = node.httpPort { writer.field("http_port", UInt64(port)) }
            writer.endObject()
        }
        writer.endArray()
        writer.endObject()
        writer.endLine()
        return writer.bytes
    }
}
