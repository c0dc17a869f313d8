import NIOCore
import NIOEmbedded
package import Transport

/// One end of a TLS connection without a socket. Use it on the thread that created it, and close it.
package struct MemoryTLS {
    private let channel = EmbeddedChannel()

    package init(_ dialer: TLSDialer, host: String = "127.0.0.1") throws {
        try dialer.secure(channel, host)
        channel.connect(to: try SocketAddress(ipAddress: host, port: 1), promise: nil)
    }

    /// Whether a dialling end has completed its handshake.
    package var isSecured: Bool { (try? channel.pipeline.syncOperations.handler(type: TLSLayer.self))?.isSecured ?? false }

    package func send(_ plain: [UInt8]) { channel.writeAndFlush(ByteBuffer(bytes: plain), promise: nil) }

    /// What is to be sent to the other end.
    package func takeOutput() -> [UInt8] {
        var bytes: [UInt8] = []
        while let buffer = try? channel.readOutbound(as: ByteBuffer.self) { bytes += buffer.readableBytesView }
        return bytes
    }

    /// Returns the data that these bytes complete.
    package func receive(_ encrypted: [UInt8]) -> [UInt8] {
        guard channel.isActive, !encrypted.isEmpty else { return [] }
        _ = try? channel.writeInbound(ByteBuffer(bytes: encrypted))
        var bytes: [UInt8] = []
        while let buffer = try? channel.readInbound(as: ByteBuffer.self) { bytes += buffer.readableBytesView }
        return bytes
    }

    package func close() {
        channel.close(promise: nil)
        channel.embeddedEventLoop.advanceTime(by: .seconds(1))
    }
}
