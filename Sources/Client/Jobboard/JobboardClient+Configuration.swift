package import WireFormat

extension JobboardClient {
    /// The cluster that a client connects to, with timeouts and limits.
    public struct Configuration: Sendable {
        /// The client addresses of the cluster's nodes. One is enough: the client learns the others from it. With several, it can
        /// also start while some nodes are down.
        public var endpoints: [Endpoint]
        /// The board that a call uses if it names none.
        public var board: String
        /// The cluster's name. If given, the client refuses to talk to nodes of any other cluster; nil accepts any.
        public var cluster: String?
        /// Nil for plain text. With TLS, the client never falls back to plain text.
        public var tls: TLS?
        /// Identifies the client to a cluster that has an access file. Requires `tls`.
        public var token: JobboardToken?
        /// Timeouts.
        public var timeouts = Timeouts()
        /// Pauses between attempts.
        public var retry = Retry()
        /// Limits on what the client keeps in memory.
        public var limits = Limits()
        /// False for a client that stays with the node that it has reached, whichever node leads.
        package var followsLeader = true
        /// False for a client that keeps to the nodes that it was given.
        package var learnsNodes = true
        package var host = Host.application
        /// The address of a leader that is reached through the given nodes.
        package var relaysTo: String?
        /// The only history to use, whenever it returns one: for a gateway, its own node's.
        package var homeHistory: (@Sendable () -> ClusterHistory?)?
        /// Returns a connected socket for the address of a node in this process. It needs no TLS.
        package var shortcut: (@Sendable (String) -> CInt?)?
        /// Gets the address of a node of another cluster, in place of the logger.
        package var onOtherCluster: (@Sendable (String) -> Void)?

        /// A configuration with default timeouts, pauses and limits.
        public init(endpoints: [Endpoint], board: String = "default") {
            self.endpoints = endpoints
            self.board = board
        }
    }
}

extension JobboardClient.Configuration {
    /// The kind of program that the client is part of.
    package enum Host: Sendable {
        case application
        /// Its process ends after a call that times out, so it can't learn from one.
        case command
        /// Nor can this, since the next try goes elsewhere. Its callers must not hold up each other.
        case gateway
    }

    /// Timeouts.
    public struct Timeouts: Sendable, Hashable {
        /// For all attempts of a call together, if the call names no timeout of its own. The time that a call waits for a job,
        /// such as the `wait` of `claimNext`, comes on top. Default: 10 s.
        public var call: Duration = .seconds(10)
        /// For opening a TCP connection to a node, and again for the handshake. Default: 1.5 s, since the system repeats a
        /// lost request for a connection after 1 s. After a handshake times out, the next one with that node gets twice as long,
        /// up to 8 times this.
        public var connect: Duration = .milliseconds(1500)
        /// How long the cluster remembers this client's requests after the last one, from 1 s to 1 h. Within this time it
        /// recognises a retry; after it, a request whose answer was lost ends with `session_expired`. Default: 10 min.
        public var session: Duration = .seconds(600)

        /// The defaults.
        public init() {}
    }

    /// Pauses between attempts: before the client connects again after every known node has failed, and before it sends again to
    /// a node that is overloaded or knows no leader.
    ///
    /// Each pause is random, between half of a limit and the limit, so that clients that failed together don't all return
    /// together. The limit grows by half with each attempt.
    public struct Retry: Sendable, Hashable {
        /// The limit of the first pause. Default: 10 ms.
        public var shortestDelay: Duration = .milliseconds(10)
        /// The longest pause. Default: 1 s.
        public var longestDelay: Duration = .seconds(1)

        /// The defaults.
        public init() {}
    }

    /// Limits on what the client keeps in memory.
    public struct Limits: Sendable, Hashable {
        /// The maximum number of requests that are sent and not answered yet; further ones wait in the client. Calls that wait
        /// for a job don't count. Default: 1024.
        public var requestsOnWire = 1024
        /// The maximum number of pending calls; further ones end with `overloaded`. Default: 65,536.
        public var openCalls = 65_536
        /// The maximum number of events that a watch reads ahead of its reader. Default: 1024.
        public var bufferedEvents = 1024

        /// The defaults.
        public init() {}
    }

    package func machineConfiguration<Waiter>() -> ClientStateMachine<Waiter>.Configuration {
        var configuration = ClientStateMachine<Waiter>.Configuration()
        configuration.sessionMilliseconds = UInt32(clamping: max(1, timeouts.session.clampedMilliseconds))
        configuration.maximumOnWire = max(1, limits.requestsOnWire)
        configuration.maximumCalls = max(1, limits.openCalls)
        configuration.handshakeTimeout = max(1, timeouts.connect.clampedNanoseconds)
        configuration.backoff = backoff
        configuration.cluster = cluster ?? ""
        configuration.followsLeader = followsLeader
        configuration.learnsNodes = learnsNodes
        configuration.relaysTo = relaysTo
        configuration.inquiresEarly = host != .application
        configuration.hasManyCallers = host == .gateway
        configuration.pings = true
        return configuration
    }

    var backoff: Backoff.Span {
        Backoff.Span(shortest: retry.shortestDelay.clampedNanoseconds, longest: retry.longestDelay.clampedNanoseconds)
    }
}
