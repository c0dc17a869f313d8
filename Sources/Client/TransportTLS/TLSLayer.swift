import NIOCore
import NIOSSL
import NIOTLS
import Transport

/// Sits above NIOSSL's handler. It reads the peer's name, holds writes back until that is verified, and rewords errors.
final class TLSLayer: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Side {
        case accepting
        case dialling(host: String, node: UInt64?)
    }

    /// NIOSSL keeps a buffer as large as the largest flush for as long as the connection lasts.
    private static let pieceBytes = 64 << 10

    private let tls: NIOSSLHandler
    private let identity: TLSIdentity?
    private let side: Side
    private var deferred: [(data: NIOAny, promise: EventLoopPromise<Void>?)] = []
    private(set) var isSecured = false
    /// Data has been decrypted since `TLSDetector` last reset this.
    var hasDelivered = false
    /// What to say if the other end's certificate can't be verified.
    var distrust = "its TLS certificate has expired or is not signed by a trusted authority"

    init(_ tls: NIOSSLHandler, identity: TLSIdentity?, side: Side) {
        self.tls = tls
        self.identity = identity
        self.side = side
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted? = event as? TLSUserEvent else { return context.fireUserInboundEventTriggered(event) }
        let nodes = identity?.node.flatMap { tls.peerCertificate.map($0.ids) } ?? []
        if case .dialling(_, let node) = side, identity != nil, !(node.map(nodes.contains) ?? !nodes.isEmpty) {
            let expected = node.map { "node \($0)" } ?? "a node"
            context.fireErrorCaught(TLSFailure("its TLS certificate does not name \(expected) of this cluster"))
            return context.close(promise: nil)
        }
        isSecured = true
        if let identity { context.fireUserInboundEventTriggered(Secured(nodes: nodes, identity: identity)) }
        let writes = deferred
        deferred = []
        for (data, promise) in writes { write(context: context, data: data, promise: promise) }
        if !writes.isEmpty { context.flush() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        hasDelivered = true
        if isSecured { context.fireChannelRead(data) }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard isSecured else { return deferred.append((data, promise)) }
        var rest = unwrapOutboundIn(data)
        while rest.readableBytes > Self.pieceBytes, let piece = rest.readSlice(length: Self.pieceBytes) {
            context.writeAndFlush(wrapOutboundOut(piece), promise: nil)
        }
        context.write(wrapOutboundOut(rest), promise: promise)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        for (_, promise) in deferred { promise?.fail(ChannelError.ioOnClosedChannel) }
        deferred = []
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        // Our frames and HTTP's lengths reveal truncation, so an abrupt end is an ordinary one.
        case NIOSSLError.uncleanShutdown, NIOSSLError.shutdownFailed: break
        case is NIOSSLError, is NIOSSLExtraError, is BoringSSLError:
            if let cause = cause(of: error) { context.fireErrorCaught(TLSFailure(cause)) }
        default: context.fireErrorCaught(error)
        }
    }

    /// Nil for a client that merely left.
    private func cause(of error: any Error) -> String? {
        // NIOSSL has the names of BoringSSL's reason codes only in its description.
        let description = "\(error)"
        let causes = [
            ("CERTIFICATE_VERIFY_FAILED", distrust),
            ("PEER_DID_NOT_RETURN_A_CERTIFICATE", "it showed no TLS certificate"),
            ("UNSUPPORTED_PROTOCOL", "it does not support TLS 1.3"), ("PROTOCOL_VERSION", "it does not support TLS 1.3"),
            ("ALERT_UNKNOWN_CA", "it does not trust our TLS authority"), ("CERTIFICATE", "it rejected our TLS certificate"),
        ]
        if let known = causes.first(where: { description.contains($0.0) }) { return known.1 }
        guard case .dialling(let host, _) = side else {
            return error as? NIOSSLError == .handshakeFailed(.sslError([.eofDuringHandshake])) ? nil : "invalid TLS data"
        }
        if let error = error as? NIOSSLExtraError, [.failedToValidateHostname, .serverHostnameImpossibleToMatch].contains(error) {
            return "its TLS certificate is not valid for \(host)"
        }
        return isSecured ? "invalid TLS data" : "it did not complete the TLS handshake; is TLS configured there?"
    }
}
