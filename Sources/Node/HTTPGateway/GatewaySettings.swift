import NIOCore
package import WireFormat

/// Where the gateway listens, whom it asks, and who may ask it.
package struct GatewaySettings: Sendable {
    package var host: String
    package var port: Int
    /// Client addresses of the cluster's nodes.
    package var nodes: [String]
    /// The client address of the node beside which it runs; nil when it runs alone.
    package var own: String?
    package var local = LocalNode()
    /// The cluster's name; empty for any.
    package var cluster = ""
    /// Names under which clients may address it, beside IP addresses and localhost.
    package var hosts: [String] = []
    /// Origins of web pages that may use it, such as `https://tools.example.com`.
    package var origins: [String] = []
    /// Where the other nodes serve HTTP, by their numbers, as "host:port". The console goes there when this node is gone.
    package var others: @Sendable () -> [UInt64: String] = { [:] }
    /// The HTTP address of the node that the gateway is part of.
    package var ownHTTP: String?
    package var version = ""
    /// Event loops. The node needs cores too, and more than four would outrun it. On two cores, a second uses the time in which
    /// the node waits for its disk.
    package var loops = min(max(System.coreCount / 2, 2), System.coreCount, 4)
    package var limits = GatewayLimits()
    package var security = GatewaySecurity()

    package init(host: String, port: Int, nodes: [String], own: String?) {
        self.host = host
        self.port = port
        self.nodes = nodes
        self.own = own
    }
}

/// What the gateway learns from the node in its own process.
package struct LocalNode: Sendable {
    /// Where to connect to it, if not at `GatewaySettings.own`.
    package var address: String?
    /// Returns a socket that is connected to it within the process, or nil while it takes none.
    package var connect: (@Sendable () -> CInt?)?
    /// False while its ports are closed on purpose, such as while it reads its data folder.
    package var isListening: @Sendable () -> Bool = { true }
    /// Only then does the gateway have the clock's routes.
    package var hasTestClock = false
    /// The gateway uses no other history.
    package var history: (@Sendable () -> ClusterHistory?)?
}
