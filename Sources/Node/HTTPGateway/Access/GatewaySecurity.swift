package import BoardRules
package import Jobboard
package import TransportTLS
package import WireFormat

/// TLS towards a gateway's callers, and its credentials towards the nodes.
package struct GatewaySecurity: Sendable {
    /// The current certificate; nil to serve only plain text.
    package var identity: (@Sendable () -> TLSIdentity)?
    /// Plain text is refused, except for health checks.
    package var requiresTLS = false
    /// With TLS to the nodes, every request names its caller. Without it, tokens are ignored, since they can't be passed on.
    package var nodes: JobboardClient.Configuration.TLS?
    package var token: JobboardToken?
    /// Identifies a caller without asking a node; nil for a gateway on its own.
    package var lookUp: (@Sendable (Caller) throws(JobboardError) -> Grant)?
    /// Refuses all callers while the cluster has no access file.
    package var requiresAccessFile = false

    package init() {}
}
