public import BoardRules
public import Logging
import NIOConcurrencyHelpers
public import NIOCore
public import NIOPosix
public import ServiceLifecycle
package import WireFormat

/// A client of a jobboard cluster.
///
/// It connects when first used and finds the leader automatically. If the connection breaks or the leader changes, the client
/// sends the pending calls again. The cluster recognises such a retry, so a write takes effect only once. A call ends with
/// `unavailable` only if there is no answer within its timeout; the error's `outcome` then says whether the call may have taken
/// effect.
///
/// When a call times out or is cancelled while its node is silent, the client asks the other nodes who leads, and moves there.
/// So even with a short timeout, the next call succeeds once the cluster has a leader.
///
/// If its addresses lead to several clusters, it stays with one and logs a warning. It moves to another only if that one has
/// replaced its own, by a restore or at the same addresses.
///
/// Any number of tasks can use one client at the same time. Their calls share one connection, and small ones that are made at
/// the same time share one command in the log. Each still has its own result, timeout and cancellation.
///
/// If the task that makes a call is cancelled, the call ends at once with the error `cancelled`. A write that was already sent
/// may still take effect; `outcome` is then `unknown`. If it was a claim, the client gives the claimed jobs back.
public final class JobboardClient: Sendable {
    /// The configuration that the client was created with.
    public let configuration: Configuration
    /// The board that a call uses if it names none.
    public var board: String { configuration.board }

    /// In nanoseconds.
    private let defaultTimeout: Int64
    private let transport: ClientTransport
    private let outbox: Outbox
    let logger: Logger?
    let connection: ConnectionFlag
    private let watches: NIOLockedValueBox<WatchRegister>
    /// The client that this one was derived from, and shares everything with.
    private let origin: JobboardClient?
    /// The caller's name for the writes of this client; see `withIdempotencyKey`.
    let idempotencyKey: String?
    /// Called when a write gets the answer of an earlier one with the same key.
    private let onReplay: (@Sendable () -> Void)?
    /// For whom a gateway makes the calls of this client. Watches are always its own.
    let caller: Caller?
    /// What its claims say of their worker.
    package let stepSupport: StepSupport

    /// Creates a client, which connects when it is first used.
    /// - Parameters:
    ///   - configuration: the cluster to connect to, with timeouts and limits.
    ///   - logger: logs connections and their errors; nil to log nothing.
    ///   - eventLoopGroup: runs the client's network I/O.
    /// - Throws: `invalid_argument` if there is no endpoint, one has no host or a port outside 1 to 65535, or there is a token
    ///   but no TLS.
    public convenience init(
        _ configuration: Configuration, logger: Logger? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws(JobboardError) {
        guard !configuration.endpoints.isEmpty else {
            throw JobboardError(.invalidArgument, "at least one node address is required")
        }
        for endpoint in configuration.endpoints where !endpoint.isValid {
            throw JobboardError(.invalidArgument, "'\(endpoint)' is not a valid host:port address")
        }
        guard configuration.token == nil || configuration.tls != nil else {
            throw JobboardError(.invalidArgument, "a token is sent only over TLS, which is not configured")
        }
        let logger = logger ?? Logger(label: "jobboard.client", factory: { _ in SwiftLogNoOpLogHandler() })
        let clusterGuard = ClusterGuard(configuration, logger: logger)
        self.init(configuration, over: .sockets(on: eventLoopGroup, clusterGuard, logger: logger), logger: logger)
    }

    package init(_ configuration: Configuration, over transport: ClientTransport, logger: Logger? = nil) {
        self.logger = logger
        self.configuration = configuration
        self.transport = transport
        defaultTimeout = configuration.timeouts.call.clampedNanoseconds
        connection = ConnectionFlag()
        outbox = transport.startCalls(configuration, connection)
        watches = NIOLockedValueBox(WatchRegister())
        origin = nil
        idempotencyKey = nil
        onReplay = nil
        caller = nil
        stepSupport = .steps
    }

    /// `onReplay`: called when a write gets the answer of an earlier one with the same key.
    package init(
        sharing origin: JobboardClient, idempotencyKey: String? = nil, for caller: Caller? = nil, stepSupport: StepSupport? = nil,
        onReplay: (@Sendable () -> Void)? = nil
    ) {
        self.caller = caller ?? origin.caller
        self.stepSupport = stepSupport ?? origin.stepSupport
        configuration = origin.configuration
        transport = origin.transport
        outbox = origin.outbox
        connection = origin.connection
        watches = origin.watches
        self.origin = origin
        logger = origin.logger
        defaultTimeout = origin.defaultTimeout
        self.idempotencyKey = idempotencyKey
        self.onReplay = onReplay
    }

    /// Creates a client with the default configuration for these nodes.
    /// - Parameters:
    ///   - nodes: client addresses as "host:port", an IPv6 address in brackets. One node is enough to find the leader.
    ///   - board: the board that a call uses if it names none.
    ///   - logger: logs connections and their errors; nil to log nothing.
    ///   - eventLoopGroup: runs the client's network I/O.
    /// - Throws: `invalid_argument` if there is no node or an address can't be parsed.
    public convenience init(
        nodes: [String], board: String = "default", logger: Logger? = nil,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws(JobboardError) {
        var endpoints: [Endpoint] = []
        for node in nodes { endpoints.append(try Endpoint(parsing: node)) }
        try self.init(Configuration(endpoints: endpoints, board: board), logger: logger, eventLoopGroup: eventLoopGroup)
    }

    deinit {
        // After `shutdown` there is nothing left to close, and the event loop may have ended.
        if origin == nil, !watches.withLockedValue({ $0.closed }) { outbox.file(.close(nil)) }
    }

    /// Closes the client: pending calls and watches end with the error `closed`, and the connections are closed. Returns when
    /// that is done, which may take up to a second if claimed jobs must be given back.
    public func shutdown() async {
        let open = watches.withLockedValue { register in
            register.close()
        }
        for stop in open { stop() }
        await withCheckedContinuation { outbox.file(.close($0)) }
    }

    /// A history and its text, which gateways put in each response.
    package typealias KnownHistory = (history: ClusterHistory, text: String)

    /// The cluster that this client stays with; nil until a node has named its history.
    package var knownHistory: KnownHistory? { transport.history() }

    /// Makes a call and waits until it ends or the task is cancelled.
    @inline(__always)
    func ask(_ work: Work, timeout: Duration?) async -> Reply {
        let timeout = timeout?.clampedNanoseconds ?? defaultTimeout
        guard let idempotencyKey else { return await outbox.ask(work, for: caller, timeout: timeout) }
        return await ask(work, under: idempotencyKey, timeout: timeout)
    }

    private func ask(_ work: Work, under idempotencyKey: String, timeout: Int64) async -> Reply {
        var key: IdempotencyKey?
        if let command = work.keyedCommand {
            if let refusal = IdempotencyKey.refusal(of: idempotencyKey) { return .failed(refusal) }
            key = IdempotencyKey(idempotencyKey, for: command)
        }
        let reply = await outbox.ask(work, key: key, for: caller, timeout: timeout)
        if case .response(.replayed) = reply { onReplay?() }
        return reply
    }

    /// Asks one particular node, whatever its role, over a connection of its own.
    func ask(node: String, _ work: Work, for caller: Caller? = nil, timeout: Duration?) async -> Reply {
        do {
            let client = try pinned(to: node)
            let reply = await JobboardClient(sharing: client, for: caller).ask(work, timeout: timeout)
            await client.shutdown()
            return reply
        } catch {
            return .failed(error)
        }
    }

    /// A new client that talks to one particular node, whatever its role. The caller must shut it down.
    /// `leader`: the address of its leader, to talk to that through the node.
    package func pinned(to node: String, relayingTo leader: String? = nil) throws(JobboardError) -> JobboardClient {
        guard let endpoint = Endpoint.parse(node) else {
            throw JobboardError(.invalidArgument, "'\(node)' is not a valid host:port address")
        }
        var configuration = configuration
        configuration.endpoints = [endpoint]
        configuration.followsLeader = false
        configuration.learnsNodes = false
        configuration.relaysTo = leader
        return JobboardClient(configuration, over: transport)
    }

    /// Starts a watch; `board` is nil for all boards.
    func openWatch(board: String?, after cursor: JobEvent.Cursor?, _ filter: JobFilter) -> JobEventSequence {
        if let refusal = filter.refusalForNodes {
            let (refused, continuation) = AsyncThrowingStream<JobEvent, any Error>.makeStream()
            continuation.finish(throwing: refusal)
            return JobEventSequence(refused)
        }
        let name = watches.withLockedValue { $0.newName() }
        let machine = WatchStateMachine(
            nodes: configuration.endpoints.map(\.description), board: board, after: cursor, filter: filter,
            cluster: configuration.cluster ?? "", handshakeTimeout: configuration.timeouts.connect.clampedNanoseconds,
            backoff: configuration.backoff, learnsNodes: configuration.learnsNodes,
            seed: .random(in: 0 ... .max))
        let (events, stop) = transport.startWatch(machine, configuration) { [watches] in
            watches.withLockedValue { $0.ended(name) }
        }
        let closed = watches.withLockedValue { $0.began(name, stop: stop) }
        if closed { stop() }
        return events
    }
}

extension JobboardClient: Service {
    /// Runs until the service group shuts down gracefully or the task is cancelled, then shuts the client down.
    public func run() async throws {
        try? await gracefulShutdown()
        await shutdown()
    }
}
