import HummingbirdCore
import Logging
import NIOCore

/// Keeps each accepted connection's value until the connection is closed.
///
/// A server that stops drops the connections that it has accepted but not yet handled, and NIO traps if the writer of an open
/// connection is released.
struct RetainedChannel: ServerChildChannel {
    let http: HTTP1Channel

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<HTTP1Channel.Value> {
        http.setup(channel: channel, logger: logger).map { value in
            channel.closeFuture.whenComplete { _ in withExtendedLifetime(value) {} }
            return value
        }
    }

    func handle(value: HTTP1Channel.Value, logger: Logger) async { await http.handle(value: value, logger: logger) }
}
