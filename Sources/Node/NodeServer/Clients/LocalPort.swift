import Glibc
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix

/// The client port for the node's own gateway. A pair of sockets spares it TCP and TLS, and the node still treats it as any
/// other client, with the same access checks and budgets.
package final class LocalPort: Sendable {
    private struct Listener: Sendable {
        let loop: any EventLoop
        let serve: @Sendable (any Channel) throws -> Void
    }

    private let listener = NIOLockedValueBox<Listener?>(nil)

    func open(on loop: any EventLoop, serve: @escaping @Sendable (any Channel) throws -> Void) {
        listener.withLockedValue { $0 = Listener(loop: loop, serve: serve) }
    }

    /// Must be called before the loop ends.
    func close() { listener.withLockedValue { $0 = nil } }

    /// The client's end of a new connection, which the caller then owns. Nil while the node doesn't listen.
    package func connect() -> CInt? {
        listener.withLockedValue { listener in
            var ends: [CInt] = [0, 0]
            let kind = CInt(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
            guard let listener, socketpair(AF_UNIX, kind, 0, &ends) == 0 else { return nil }
            listener.loop.execute { [self, socket = ends[1]] in
                guard self.listener.withLockedValue({ $0 != nil }) else {
                    _ = Glibc.close(socket)
                    return
                }
                _ = ClientBootstrap(group: listener.loop)
                    .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try listener.serve(channel) } }
                    .withConnectedSocket(socket)
            }
            return ends[0]
        }
    }
}
