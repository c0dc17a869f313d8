public import BoardRules
public import Jobboard
public import Logging
public import NIOCore
public import NIOPosix

extension JobboardClient {
    /// Timeouts and limits of a client.
    @available(*, deprecated, message: "use 'JobboardClient.Configuration'")
    public struct Options: Sendable {
        /// The timeout of a call that names none.
        public var timeout: Duration = .seconds(10)
        /// How long the cluster remembers this client's requests after the last one.
        public var sessionTimeToLive: Duration = .seconds(600)
        /// The maximum number of requests that are sent and not answered yet.
        public var maximumOnWire = 1024
        /// The maximum number of pending calls.
        public var maximumCalls = 65_536
        /// The timeout for connecting to a node, and again for the handshake.
        public var connectTimeout: Duration = .seconds(1)
        /// The maximum number of events that a watch reads ahead of its reader.
        public var watchBuffer = 1024
        /// The name that the cluster must have; empty for any.
        public var cluster = ""

        /// The defaults.
        public init() {}
    }

    /// Creates a client, which connects when it is first used.
    /// - Throws: `invalid_argument` if there is no node or an address can't be parsed.
    @available(*, deprecated, message: "use 'init(_:logger:eventLoopGroup:)' with a 'JobboardClient.Configuration'")
    public convenience init(
        nodes: [String], board: String = "default", options: Options, logger: Logger? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws(JobboardError) {
        var configuration = Configuration(endpoints: try nodes.map(Endpoint.init(parsing:)), board: board)
        configuration.cluster = options.cluster.isEmpty ? nil : options.cluster
        configuration.timeouts.call = options.timeout
        configuration.timeouts.connect = options.connectTimeout
        configuration.timeouts.session = options.sessionTimeToLive
        configuration.limits.requestsOnWire = options.maximumOnWire
        configuration.limits.openCalls = options.maximumCalls
        configuration.limits.bufferedEvents = options.watchBuffer
        try self.init(configuration, logger: logger, eventLoopGroup: eventLoopGroup)
    }
}
