import DequeModule
import NIOCore
import NIOHTTP1

/// Puts the heads of requests into one form, before anything else reads them: the host in `Host`, the path alone as the address,
/// and `Connection: close` where the client does not expect to go on.
final class HeadHandler: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    /// The request, which is the connection's last, is of HTTP/1.0.
    private var isOld = false
    /// For each request that is not answered yet, whether it is a HEAD.
    private var areHeads = Deque<Bool>()

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let head) = unwrapInboundIn(data) else { return context.fireChannelRead(data) }
        isOld = head.version == .http1_0
        areHeads.append(head.method == .HEAD)
        context.fireChannelRead(wrapInboundOut(.head(Self.normalized(head))))
    }

    /// HTTP/1.0 has no chunks, and NIO uses none in a response of that version. It has no informational responses either.
    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        // NIO does not know the method, and would end the answer to a HEAD of a stream with a last chunk.
        if case .end = unwrapOutboundIn(data), areHeads.popFirst() == true {
            return context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer()))), promise: promise)
        }
        guard isOld, case .head(var head) = unwrapOutboundIn(data) else { return context.write(data, promise: promise) }
        guard head.status.code >= 200 else { return promise?.succeed() ?? () }
        head.version = .http1_0
        context.write(wrapOutboundOut(.head(head)), promise: promise)
    }

    static func normalized(_ original: HTTPRequestHead) -> HTTPRequestHead {
        var head = original
        if let target = absolute(head.uri) {
            head.uri = target.path
            // It replaces the field (RFC 9112, section 3.2.2). If that is missing or there twice, the request is refused for it.
            if head.headers["Host"].count == 1 { head.headers.replaceOrAdd(name: "Host", value: target.host) }
        }
        // Browsers speak HTTP/1.1; the health checks of some load balancers don't, and name no host.
        if head.version == .http1_0, !head.headers.contains(name: "Host") { head.headers.add(name: "Host", value: "localhost") }
        // After an offer to upgrade, which Java and `curl --http2` make, NIO parses nothing more on the connection.
        let isLast = head.version == .http1_0 || head.headers.contains(name: "Upgrade") || head.method == .CONNECT
        if isLast || !head.isKeepAlive { head.headers.replaceOrAdd(name: "Connection", value: "close") }
        return head
    }

    /// The parts of an address such as `http://localhost:7301/v1/boards`; nil if it is a path.
    private static func absolute(_ uri: String) -> (host: String, path: String)? {
        guard !uri.hasPrefix("/"), let scheme = uri.firstRange(of: "://") else { return nil }
        let rest = uri[scheme.upperBound...]
        let end = rest.firstIndex { $0 == "/" || $0 == "?" } ?? rest.endIndex
        return (String(rest[..<end]), rest[end...].hasPrefix("/") ? String(rest[end...]) : "/" + rest[end...])
    }
}
