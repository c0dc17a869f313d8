package import NIOCore

/// Where the gateway listens, whom it asks, and who may ask it.
package struct GatewaySettings: Sendable {
    package var host: String
    package var port: Int
    /// Client addresses of the cluster's nodes.
    package var nodes: [String]
    /// The client address of the node beside which it runs; nil when it runs alone.
    package var own: String?
    /// The cluster's name; empty for any.
    package var cluster = ""
    /// Names under which clients may address it, beside IP addresses and localhost.
    package var hosts: [String] = []
    /// Origins of web pages that may use it, such as `https://tools.example.com`.
    package var origins: [String] = []
    /// Where the other nodes serve HTTP, by their numbers, as "host:port". The console goes there when this node is gone.
    package var others: [UInt64: String] = [:]
    package var version = ""
    package var limits = GatewayLimits()

    package init(host: String, port: Int, nodes: [String], own: String?) {
        self.host = host
        self.port = port
        self.nodes = nodes
        self.own = own
    }
}

/// What clients may take of the gateway.
package struct GatewayLimits: Sendable {
    /// Readers of old events that ask the node at the same time, each on a connection of its own.
    static let catchUps = 8
    /// Histories that are collected at the same time.
    static let histories = 16
    static let waitingHistories = 1024

    package var bodyBytes = 5 << 20
    /// Of all requests that are being read, or wait for the cluster to answer.
    package var bodyBytesInAll = 64 << 20
    /// Of all answers that their clients have not read yet.
    package var unsentBytes = 128 << 20
    package var headerBytes = 16 << 10
    package var headerFields = 100
    package var addressBytes = 8 << 10
    package var jsonDepth = 64
    /// Of a body, without those in details and the like. The largest post has half as many.
    package var jsonValues = 1 << 18
    /// For a whole request to arrive.
    package var requestTime = TimeAmount.seconds(10)
    /// For a client to read on when it has stopped.
    package var readTime = TimeAmount.seconds(30)
    package var idleTime = TimeAmount.seconds(75)
    package var connections = 4096
    /// Waits and streams.
    package var waits = 4096
    /// For the cluster to answer.
    package var answerTime = Duration.seconds(10)
    /// For answers in flight, at a shutdown.
    package var drainTime = Duration.seconds(5)

    package init() {}
}
