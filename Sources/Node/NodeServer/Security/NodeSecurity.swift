package import BoardRules
import Consensus
import Synchronization
package import Transport
import TransportTLS
package import WireFormat

/// A node's certificates and access file as they are now, and its counts of refusals.
package final class NodeSecurity: Sendable {
    package let settings: SecuritySettings.TLS
    package let files: SecurityFiles
    /// The nodes in the cluster file. Only their certificates give a node's rights on the client port.
    private let listed: Mutex<[UInt64]>
    private let counts = Mutex(SecurityStatus())

    /// Reads the files. Nil if the cluster file has no "tls".
    package init?(_ configuration: ClusterConfiguration, node: UInt64) throws(ConfigurationError) {
        guard let tls = configuration.security.tls else { return nil }
        settings = tls
        listed = Mutex(configuration.nodes.map(\.id))
        files = try SecurityFiles(
            certificate: tls.certificateFile.replacing("{node}", with: "\(node)"),
            key: tls.keyFile.replacing("{node}", with: "\(node)"),
            node: (NodeName(cluster: configuration.cluster, id: node), tls.authorityFile),
            access: configuration.security.accessFile)
    }

    func lists(_ node: UInt64) -> Bool { listed.withLock { $0.contains(node) } }
    func trust(nodes: [ClusterConfiguration.Node]) { listed.withLock { $0 = nodes.map(\.id) } }

    /// Dials the node `peer`, or any node, as this node. Nil while this node dials in plain text.
    package func dialer(to peer: UInt64? = nil) -> TLSDialer? { settings.dials ? dialer(.dialAsNode, to: peer) : nil }

    func dialer(_ use: TLSIdentity.Use, to peer: UInt64? = nil) -> TLSDialer {
        TLSDialer(node: { [files] in files.identity }, use: use, to: peer)
    }

    /// For the node's own gateway, which so knows its callers even while the node reads its log.
    package func grant(of caller: Caller) throws(JobboardError) -> Grant {
        do {
            return try files.table?.principal(of: caller, now: Int64(EngineLoop.now().wall)).grant ?? .unrestricted
        } catch {
            refused(.unauthorized)
            throw error
        }
    }

    /// False once an authority that may have verified the connection has been removed.
    func stillTrusts(_ secured: Secured?) -> Bool { secured.map { files.identity.trustsAll(of: $0.identity) } ?? true }

    func refused(_ reason: SecurityStatus.Refusal) { counts.withLock { $0.refusals[reason, default: 0] += 1 } }

    func countPlain(_ port: ConnectionTable.Port, isOpen: Bool) {
        let path: WritableKeyPath<SecurityStatus, UInt64> = port == .peer ? \.plainPeers : \.plainClients
        counts.withLock { $0[keyPath: path] = isOpen ? $0[keyPath: path] + 1 : $0[keyPath: path] - 1 }
    }

    var status: SecurityStatus {
        var status = counts.withLock { $0 }
        let identity = files.identity
        status.certificateEnd = identity.certificateEnd
        status.authorityEnd = identity.authorityEnd
        status.accessDigest = files.table?.digest ?? 0
        status.isStale = files.isStale
        return status
    }
}
