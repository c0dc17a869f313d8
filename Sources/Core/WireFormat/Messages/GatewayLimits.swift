import BoardRules

/// The limits of the HTTP interface. They are in this module because the gateway, which enforces them, and the engine's table of
/// budgets, which documents them, don't depend on each other.
package struct GatewayLimits: Sendable {
    /// Concurrent readers of old events. Each has its own connection to the node.
    package static let catchUps = 8
    /// History requests that run concurrently, and that wait for their turn.
    package static let histories = 16
    package static let waitingHistories = 1024
    /// The body of a request that may wait. It is small because thousands of them can be held at once.
    package static let waitingBodyBytes = 16 << 10

    package var bodyBytes = 5 << 20
    /// The bodies of all requests that are being read or waiting for the cluster.
    package var bodyBytesInAll = 64 << 20
    /// All responses that clients have not read yet.
    package var unsentBytes = 128 << 20
    package var headerBytes = 16 << 10
    package var headerFields = 100
    package var addressBytes = 8 << 10
    package var jsonDepth = JSONSyntax.maxEnclosingDepth
    /// Values in a body, not counting those inside details, results and progress. The largest post has half as many.
    package var jsonValues = 1 << 18
    /// How long a request may take to arrive.
    package var requestTime = Duration.seconds(10)
    /// How long a client may leave a response unread.
    package var readTime = Duration.seconds(30)
    package var idleTime = Duration.seconds(75)
    package var connections = 4096
    /// Long polls and event streams.
    package var waits = 4096
    /// How long the cluster may take to respond.
    package var answerTime = Duration.seconds(10)
    /// How long a shutdown waits for responses in flight.
    package var drainTime = Duration.seconds(5)

    package init() {}
}
