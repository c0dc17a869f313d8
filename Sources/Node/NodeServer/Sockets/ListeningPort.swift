import Logging
import NIOCore

/// A socket that is opened again after an error has closed it: one that accepts connections, or the one for datagrams.
///
/// When descriptors or memory are short, NIO keeps the socket open (see `AcceptPause`). Any other error of `accept` closes it,
/// such as EPERM from a packet filter, EPROTO or ENETDOWN, and so do errors of sending a datagram, such as ENETUNREACH. They come
/// from the connection or the network, and pass. Without a new socket the node would keep running, but could not be reached.
///
/// `@unchecked`: mutable state is used on `loop` only, which the entry points check.
final class ListeningPort: @unchecked Sendable {
    static let pause = TimeAmount.milliseconds(200)

    private let loop: any EventLoop
    private let name: String
    private let logger: Logger
    private let bind: () -> EventLoopFuture<any Channel>
    private var messages = LineLimit(atOnce: 1)
    private var isClosed = false
    /// The socket; nil while the port is closed.
    private(set) var channel: (any Channel)?
    /// Its counterpart within the process, which closes with it.
    var local: LocalPort?

    /// `bind` is called on the loop, each time that the port is opened.
    init(loop: any EventLoop, name: String, logger: Logger, bind: @escaping () -> EventLoopFuture<any Channel>) {
        self.loop = loop
        self.name = name
        self.logger = logger
        self.bind = bind
    }

    /// Opens the port. Fails if this first attempt fails; later ones are repeated.
    func open() -> EventLoopFuture<Void> {
        loop.flatSubmit { self.bind().map { self.opened($0) } }
    }

    /// Closes the port permanently.
    func close() {
        loop.preconditionInEventLoop()
        isClosed = true
        local?.close()
        channel?.close(promise: nil)
    }

    private func opened(_ channel: any Channel) {
        loop.preconditionInEventLoop()
        guard !isClosed else { return channel.close(promise: nil) }
        self.channel = channel
        channel.closeFuture.whenComplete { _ in self.closed() }
    }

    private func closed() {
        channel = nil
        guard !isClosed else { return }
        say("a listening socket failed: reopening it", "the system closed it")
        reopen()
    }

    private func reopen() {
        loop.scheduleTask(in: Self.pause) {
            guard !self.isClosed else { return }
            self.bind().whenComplete { result in
                switch result {
                case .success(let channel): self.opened(channel)
                case .failure(let error):
                    self.say("can't reopen a listening socket: retrying", "\(error)")
                    self.reopen()
                }
            }
        }
    }

    private func say(_ message: Logger.Message, _ reason: String) {
        guard messages.take() != nil else { return }
        logger.error(message, metadata: [LogKey.port: "\(name)", LogKey.reason: "\(reason)"])
    }
}
