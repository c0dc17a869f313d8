import NIOCore
import NIOHTTP1
import TransportTLS
import WireFormat

/// One event loop of the gateway, with its connections. A request stays on it from its first byte to its answer.
///
/// `@unchecked`: mutable state is used on `eventLoop` only.
final class GatewayLoop: @unchecked Sendable {
    let eventLoop: any EventLoop
    let executor: EventLoopTaskExecutor
    let responder: Responder
    let services: Services
    let times: (request: TimeAmount, read: TimeAmount, idle: TimeAmount)
    private let pacer: HandshakePacer
    private let balancer: LoopBalancer
    /// The connections that are open, or still have a task.
    private var handlers: [ObjectIdentifier: ConnectionHandler] = [:]
    /// Set once it shuts down.
    private var drained: EventLoopPromise<Void>?

    init(_ executor: EventLoopTaskExecutor, _ services: Services, _ balancer: LoopBalancer) {
        let limits = services.settings.limits
        self.executor = executor
        self.services = services
        self.balancer = balancer
        eventLoop = executor.loop
        responder = Responder(RouteTable.served(with: services.settings), services: services)
        times = (TimeAmount(limits.requestTime), TimeAmount(limits.readTime), TimeAmount(limits.idleTime))
        pacer = HandshakePacer(loop: eventLoop)
    }

    func serve(_ channel: any Channel) throws {
        guard drained == nil else { throw ChannelError.ioOnClosedChannel }
        let limits = services.settings.limits
        var sizes = NIOHTTPDecoderLimitConfiguration()
        sizes.maxHeaderFieldSize = limits.headerBytes
        sizes.maxHeaderListSize = limits.headerBytes
        sizes.maxHeaderFieldCount = limits.headerFields
        let pipeline = channel.pipeline.syncOperations
        let handler = ConnectionHandler(self)
        try pipeline.addHandler(ByteHandler(handler))
        if let identity = services.settings.security.identity {
            try pipeline.addHandler(TLSDetector(for: .httpPort, identity: identity, pacer: pacer))
        }
        // After an offer to upgrade, the decoder keeps all that follows.
        let most = 2 * limits.headerBytes + (64 << 10)
        try pipeline.addHandler(ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: sizes), maximumBufferSize: most))
        try pipeline.addHandler(handler)
        balancer.count(1, on: eventLoop)
        channel.closeFuture.whenComplete { [balancer, eventLoop] _ in balancer.count(-1, on: eventLoop) }
    }

    func add(_ handler: ConnectionHandler) { handlers[ObjectIdentifier(handler)] = handler }

    func remove(_ handler: ConnectionHandler) {
        handlers[ObjectIdentifier(handler)] = nil
        if handlers.isEmpty { drained?.succeed() }
    }

    /// Closes each connection once its request is answered, or after `time`. Succeeds when no task is left.
    func drain(within time: Duration) -> EventLoopFuture<Void> {
        eventLoop.flatSubmit { [self] in
            let promise = eventLoop.makePromise(of: Void.self)
            drained = promise
            for handler in handlers.values { handler.close(isUrgent: false) }
            if handlers.isEmpty { promise.succeed() }
            let timer = eventLoop.scheduleTask(in: TimeAmount(time)) { [self] in
                for handler in handlers.values { handler.close(isUrgent: true) }
            }
            return promise.futureResult.map { timer.cancel() }
        }
    }
}
