import Glibc
import NIOCore
import Transport

/// Pauses a listening socket after `accept` has failed.
///
/// When descriptors or memory are short, the connection stays in the queue and the socket stays readable: NIO would try again at
/// once and keep the loop busy.
enum AcceptPause {
    private static let pause = TimeAmount.milliseconds(100)

    static func handlers(_ connections: ConnectionRegistry, _ port: String) -> [any ChannelHandler] {
        [
            AcceptBackoffHandler(shouldForwardIOErrorCaught: true) { _ in pause },
            AcceptFailureHandler(connections: connections, port: port),
        ]
    }
}

/// Logs why connections can't be accepted.
private final class AcceptFailureHandler: ChannelInboundHandler {
    typealias InboundIn = any Channel

    private let connections: ConnectionRegistry
    private let port: String

    init(connections: ConnectionRegistry, port: String) {
        self.connections = connections
        self.port = port
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let code = (error as? IOError)?.errnoCode
        connections.cannotAccept(
            on: port, ConnectionTrouble.text(error), lacksDescriptors: code == EMFILE || code == ENFILE)
    }
}
