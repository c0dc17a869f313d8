import Foundation
import Logging
import NIOConcurrencyHelpers
import NIOCore
import NIOPosix
import TestSupport
import Testing

@testable import NodeServer

/// What real sockets do after errors.
@Suite(.alone) struct SocketErrorTests {
    /// Waits for the condition on the loop, at most 20 s.
    private static func wait(on loop: any EventLoop, _ isSo: @escaping @Sendable () -> Bool) async throws -> Bool {
        for _ in 0..<2000 {
            if try await loop.submit(isSo).get() { return true }
            try await Task.sleep(for: .milliseconds(10))
        }
        return false
    }

    /// An error of sending closes it, such as that of a missing route.
    @Test func `the port for datagrams is opened again after an error has closed it`() async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let opened = NIOLockedValueBox(0)
        let port = ListeningPort(loop: loop, name: "peer_port (UDP)", logger: Logger(label: "test")) {
            opened.withLockedValue { $0 += 1 }
            return DatagramBootstrap(group: loop).bind(host: "127.0.0.1", port: 0)
        }
        try await port.open().get()
        try await loop.submit { port.channel?.close(promise: nil) }.get()
        #expect(try await Self.wait(on: loop) { port.channel?.isActive == true && opened.withLockedValue(\.self) == 2 })
        try await loop.submit { port.close() }.get()
    }

    @Test func `the system probes silent clients after a minute`() async throws {
        let group = MultiThreadedEventLoopGroup.singleton
        let accepted = group.next().makePromise(of: (any Channel).self)
        let server = try await ServerBootstrap(group: group)
            .childChannelOption(KeepAlive.idle.option, value: KeepAlive.idle.value)
            .childChannelOption(KeepAlive.pause.option, value: KeepAlive.pause.value)
            .childChannelOption(KeepAlive.probes.option, value: KeepAlive.probes.value)
            .childChannelInitializer { channel in
                accepted.succeed(channel)
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .bind(host: "127.0.0.1", port: 0).get()
        let client = try await ClientBootstrap(group: group).connect(to: try #require(server.localAddress)).get()
        let channel = try await accepted.futureResult.get()
        #expect(try await channel.getOption(KeepAlive.idle.option).get() == 60)
        #expect(try await channel.getOption(KeepAlive.pause.option).get() == 10)
        #expect(try await channel.getOption(KeepAlive.probes.option).get() == 6)
        try await client.close()
        try await server.close()
    }
}
