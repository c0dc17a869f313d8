import NIOCore

/// Writes the body of an endless answer; each write waits until the client has room for it.
struct StreamWriter: Sendable {
    let handler: ConnectionHandler
    /// Without chunks, the end of the connection ends the body.
    let hasChunks: Bool

    func write(_ bytes: [UInt8]) async throws {
        guard !bytes.isEmpty else { return }
        var buffer = ByteBufferAllocator().buffer(capacity: bytes.count + 20)
        if hasChunks { buffer.writeString(String(bytes.count, radix: 16) + "\r\n") }
        buffer.writeBytes(bytes)
        if hasChunks { buffer.writeStaticString("\r\n") }
        try await handler.waitForRoom()
        handler.send(buffer)
    }

    func finish() {
        if hasChunks { handler.send(ByteBuffer(staticString: "0\r\n\r\n")) }
    }
}
