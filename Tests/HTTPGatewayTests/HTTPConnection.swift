import Foundation
import NIOCore
import NIOPosix

/// A plain TCP connection that speaks HTTP/1.1 by hand, so that tests can also say what no library would.
final class HTTPConnection: Sendable {
    struct Response: Sendable {
        var status = 0
        var headers: [String: String] = [:]
        var body: [UInt8] = []

        /// Without the line feed after JSON.
        var text: String { String(decoding: body.dropLast(body.suffix(2) == Array("}\n".utf8) ? 1 : 0), as: UTF8.self) }

        /// The body as Foundation reads it.
        func json() throws -> [String: Any] {
            try JSONSerialization.jsonObject(with: Data(body)) as? [String: Any] ?? [:]
        }

        /// The member `error` of a problem's body.
        func problem() throws -> [String: Any] { try json()["error"] as? [String: Any] ?? [:] }
    }

    private let channel: any Channel
    private let received: ReceivedBytes

    private init(_ channel: any Channel, _ received: ReceivedBytes) {
        self.channel = channel
        self.received = received
    }

    deinit { channel.close(promise: nil) }

    /// `staysOpen`: it can go on writing when the other side has ended its own direction.
    /// `reads`: whether it takes anything from its socket.
    static func open(_ port: Int, staysOpen: Bool = false, reads: Bool = true) async throws -> HTTPConnection {
        let (stream, continuation) = AsyncStream.makeStream(of: [UInt8].self)
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.allowRemoteHalfClosure, value: staysOpen)
            .channelOption(.autoRead, value: reads)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(Receiver(continuation))
                }
            }
            .connect(host: "127.0.0.1", port: port).get()
        return HTTPConnection(channel, ReceivedBytes(stream))
    }

    func write(_ text: String) async throws { try await write(Array(text.utf8)) }

    func write(_ bytes: [UInt8]) async throws {
        try await channel.writeAndFlush(channel.allocator.buffer(bytes: bytes))
    }

    func close() async throws { try await channel.close() }

    /// A whole response; throws when the connection ends before.
    func response(to method: String = "GET") async throws -> Response {
        var response = try await head()
        if method == "HEAD" || response.status == 204 || response.status == 304 { return response }
        if response.headers["transfer-encoding"] == "chunked" {
            while let chunk = try await chunk() { response.body += chunk }
        } else {
            response.body = try await received.take(Int(response.headers["content-length"] ?? "0") ?? 0)
        }
        return response
    }

    /// The status and the headers alone, of an answer that has no end.
    func head() async throws -> Response {
        let lines = try await received.take(through: "\r\n\r\n").split(separator: "\r\n")
        var response = Response()
        response.status = Int(lines[0].split(separator: " ")[1]) ?? 0
        for line in lines.dropFirst() {
            let sides = line.split(separator: ":", maxSplits: 1)
            response.headers[sides[0].lowercased()] = sides.count > 1 ? sides[1].trimmingCharacters(in: .whitespaces) : ""
        }
        return response
    }

    func line() async throws -> Substring {
        // The line's end is one character in Swift.
        try await received.take(through: "\r\n").dropLast()
    }

    /// Nil at the end.
    func chunk() async throws -> [UInt8]? {
        let chunk = try await received.take(Int(line(), radix: 16) ?? 0)
        _ = try await received.take(2)
        return chunk.isEmpty ? nil : chunk
    }

    /// Returns when the other side has closed the connection.
    func waitForEnd() async throws { try await channel.closeFuture.get() }
}

/// One task at a time reads from it.
private final class ReceivedBytes: @unchecked Sendable {
    private var iterator: AsyncStream<[UInt8]>.AsyncIterator
    private var bytes: [UInt8] = []

    init(_ stream: AsyncStream<[UInt8]>) {
        iterator = stream.makeAsyncIterator()
    }

    func take(_ count: Int) async throws -> [UInt8] {
        while bytes.count < count { try await more() }
        defer { bytes.removeFirst(count) }
        return Array(bytes[..<count])
    }

    func take(through end: String) async throws -> String {
        while true {
            if let range = bytes.firstRange(of: Array(end.utf8)) {
                return String(decoding: try await take(range.upperBound), as: UTF8.self)
            }
            try await more()
        }
    }

    private func more() async throws {
        guard let next = await iterator.next(isolation: nil) else { throw NotInTime(description: "the connection ended") }
        bytes += next
    }
}

private final class Receiver: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let continuation: AsyncStream<[UInt8]>.Continuation

    init(_ continuation: AsyncStream<[UInt8]>.Continuation) {
        self.continuation = continuation
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        continuation.yield(Array(unwrapInboundIn(data).readableBytesView))
    }

    func channelInactive(context: ChannelHandlerContext) {
        continuation.finish()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        context.close(promise: nil)
    }
}

extension TestGateway {
    func send(
        _ method: String, _ path: String, body: String? = nil, headers: [String: String] = [:]
    ) async throws -> HTTPConnection.Response {
        let connection = try await HTTPConnection.open(port)
        try await connection.write(request(method, path, body: body, headers: headers))
        return try await connection.response(to: method)
    }

    /// The text of a request. A header with an empty value is left out.
    func request(_ method: String, _ path: String, body: String? = nil, headers: [String: String] = [:]) -> String {
        var all = ["Host": "127.0.0.1:\(port)"]
        if let body {
            all["Content-Type"] = "application/json"
            all["Content-Length"] = "\(body.utf8.count)"
        }
        all.merge(headers) { $1 }
        let lines = all.filter { !$0.value.isEmpty }.map { "\($0): \($1)\r\n" }.joined()
        return "\(method) \(path) HTTP/1.1\r\n\(lines)\r\n\(body ?? "")"
    }

    func get(_ path: String, _ headers: [String: String] = [:]) async throws -> HTTPConnection.Response {
        try await send("GET", path, headers: headers)
    }

    func post(_ path: String, _ body: String, key: String? = nil) async throws -> HTTPConnection.Response {
        try await send("POST", path, body: body, headers: key.map { ["Idempotency-Key": $0] } ?? [:])
    }
}
