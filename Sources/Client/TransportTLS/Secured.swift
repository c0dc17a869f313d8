/// The inbound event that tells a node's or gateway's handlers that the TLS handshake is complete. It precedes all data.
package struct Secured: Sendable {
    /// The nodes of this cluster that the other side's certificate names; empty if it showed none.
    package let nodes: [UInt64]
    /// What this side used.
    package let identity: TLSIdentity

    package init(nodes: [UInt64], identity: TLSIdentity) {
        self.nodes = nodes
        self.identity = identity
    }
}
