import NIOCore
import NIOEmbedded
import NIOHTTP1

/// NIO's HTTP parser for the bytes of a `RawConnection`. It must stay on the thread that created it.
final class ResponseDecoder {
    private let decoder = HTTPResponseDecoder(leftOverBytesStrategy: .dropBytes)
    private let channel: EmbeddedChannel

    init() { channel = EmbeddedChannel(handler: ByteToMessageHandler(decoder)) }
    deinit { _ = try? channel.finish() }

    /// Called for each request, since the parser refuses a response that was not asked for.
    func expectResponse() { decoder.write(data: .head(HTTPRequestHead(version: .http1_1, method: .GET, uri: "/"))) }

    /// False if the bytes are not HTTP.
    func add(_ bytes: [UInt8]) -> Bool { bytes.isEmpty || (try? channel.writeInbound(ByteBuffer(bytes: bytes))) != nil }

    /// Nil until more bytes have arrived.
    func next() -> HTTPClientResponsePart? { try? channel.readInbound() }
}
