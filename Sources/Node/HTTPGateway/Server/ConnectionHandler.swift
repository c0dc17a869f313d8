import Transport
import TransportTLS
import WireFormat
import HTTPTypes
import NIOCore
import NIOHTTP1
import NIOHTTPTypes
import NIOHTTPTypesHTTP1

/// Watches over one connection: notices when the client goes away, and closes it when a request does not arrive in time or an
/// answer is not read.
final class ConnectionHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPRequestPart
    typealias OutboundIn = HTTPResponsePart
    typealias OutboundOut = HTTPResponsePart

    let connection: Connection
    private let unsent: UnsentAnswers
    private let limits: GatewayLimits
    private let meters: GatewayMeters
    /// Nil without TLS.
    private let detector: TLSDetector?
    /// Requests that have arrived and are not answered yet; -1 while one that was refused by its head is still arriving.
    private var unanswered = 0
    /// The head of a request has arrived, and its end has not.
    private var isArriving = false
    /// It has sent what is no request, and was told so.
    private var isRefused = false
    private var arrival: Scheduled<Void>?
    private var reading: Scheduled<Void>?

    init(limits: GatewayLimits, meters: GatewayMeters, unsent: UnsentAnswers, detector: TLSDetector? = nil) {
        self.detector = detector
        connection = Connection(unsent)
        self.unsent = unsent
        self.limits = limits
        self.meters = meters
    }

    func handlerAdded(context: ChannelHandlerContext) {
        // The decoder passes nothing on before a request's head is complete, so bytes are noticed in front of it.
        let pipeline = context.pipeline.syncOperations
        do {
            if let detector { try pipeline.addHandler(detector, position: .first) }
            try pipeline.addHandler(ByteHandler { [unowned self] in bytesArrived($0) }, position: .first)
            let codec = try pipeline.handler(type: HTTP1ToHTTPServerCodec.self)
            try pipeline.addHandler(HeadHandler(), position: .before(codec))
        } catch {
            // Without them, requests would not be checked.
            context.close(promise: nil)
        }
        let address = context.channel.remoteAddress?.ipAddress ?? ""
        connection.address = address
        let channel = context.channel
        let isSurplus = !meters.connected(from: address, limit: limits.connections)
        if isSurplus { refuse(channel) }
        // It is closed later, since its own write may be the caller.
        unsent.opened(connection) { channel.eventLoop.execute { channel.close(promise: nil) } }
        channel.closeFuture.whenComplete { [meters, unsent, connection] _ in
            meters.disconnected(from: address, wasSurplus: isSurplus)
            unsent.closed(connection)
        }
    }

    /// A connection too many stays only to hear that. In a crowd it has only a moment for it, since each takes a descriptor.
    private func refuse(_ channel: any Channel) {
        connection.refuse()
        let isCrowd = meters.reading.surplus > max(16, limits.connections / 8)
        let time: TimeAmount = isCrowd ? .milliseconds(10) : TimeAmount(limits.requestTime)
        let end = channel.eventLoop.scheduleTask(in: time) { channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in end.cancel() }
    }

    private func bytesArrived(_ channel: any Channel) {
        guard arrival == nil else { return }
        arrival = channel.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(limits.requestTime)) { [weak self] in
            guard let self else { return }
            arrival = nil
            // Its next request may have to wait until this one is answered.
            if unanswered > 0 { bytesArrived(channel) } else { channel.close(promise: nil) }
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            isArriving = true
            if isWaiting(head) { sendContinue(context) }
        case .body: guard !isDiscarding else { return }
        case .end:
            isArriving = false
            unanswered += 1
            arrival?.cancel()
            arrival = nil
        }
        context.fireChannelRead(data)
    }

    /// The request was refused before it had arrived. Many clients read nothing until they have sent all of it.
    private var isDiscarding: Bool { isArriving && unanswered < 0 }

    func channelReadComplete(context: ChannelHandlerContext) {
        if isDiscarding { context.read() }
        context.fireChannelReadComplete()
    }

    /// Whether the client holds its body back until it hears that it may send it.
    private func isWaiting(_ head: HTTPRequest) -> Bool {
        head.headerFields[.expect]?.lowercased() == "100-continue" && unanswered == 0
            && (head.headerFields[.contentLength].flatMap { Int($0) } ?? 0) <= limits.bodyBytes
    }

    private func sendContinue(_ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(.head(HTTPResponse(status: .continue))), promise: nil)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let part = unwrapOutboundIn(data)
        if case .end = part {
            unanswered -= 1
            if isDiscarding { context.read() }
        }
        guard case .body(let buffer) = part else { return context.write(data, promise: promise) }
        let bytes = buffer.readableBytes
        let written = promise ?? context.eventLoop.makePromise(of: Void.self)
        connection.addUnsent(bytes)
        written.futureResult.whenComplete { [connection] _ in connection.addUnsent(-bytes) }
        context.write(data, promise: written)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        reading?.cancel()
        reading = nil
        if !context.channel.isWritable {
            let channel = context.channel
            reading = context.eventLoop.scheduleTask(in: TimeAmount(limits.readTime)) { channel.close(promise: nil) }
        }
        context.fireChannelWritabilityChanged()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed? = event as? ChannelEvent { connection.gone() }
        if event is Secured { connection.isEncrypted = true }
        context.fireUserInboundEventTriggered(event)
    }

    /// What is no request reaches no route, so it is answered here. After the head, the route notices it by itself.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is TLSFailure { meters.failedHandshake() }
        // The decoder reports all that still arrives. It is dropped until the client closes, or the time for a request is over.
        if isRefused, error is ByteToMessageDecoderError { return }
        guard let error = error as? HTTPParserError, unanswered == 0, !isArriving else { return context.fireErrorCaught(error) }
        isRefused = true
        let problem =
            error == .headerOverflow
            ? Problem(
                "too_large",
                "the URL and headers exceed the limit of \(limits.headerBytes) bytes or \(limits.headerFields) headers",
                status: 431)
            : Problem.invalid("malformed HTTP/1.1 request\(detector == nil ? " (this port does not accept TLS)" : ""): \(error)")
        let body = problem.body(path: "", requestID: "")
        var head = HTTPResponse(status: .init(code: problem.status))
        head.headerFields[.contentType] = "application/problem+json"
        head.headerFields[.contentLength] = "\(body.count)"
        head.headerFields[.connection] = "close"
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.write(wrapOutboundOut(.body(ByteBuffer(bytes: body))), promise: nil)
        let written = context.eventLoop.makePromise(of: Void.self)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
        // The client may still be sending: to close all would take the answer away from it.
        written.futureResult.whenComplete { [channel = context.channel] _ in channel.close(mode: .output, promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        arrival?.cancel()
        reading?.cancel()
        connection.gone()
        context.fireChannelInactive()
    }
}

/// Tells that bytes have arrived.
private final class ByteHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let arrived: (any Channel) -> Void

    init(_ arrived: @escaping (any Channel) -> Void) {
        self.arrived = arrived
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        arrived(context.channel)
        context.fireChannelRead(data)
    }
}
