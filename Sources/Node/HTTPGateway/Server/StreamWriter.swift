import HummingbirdCore
import NIOCore

/// Writes the body of an endless answer; each write waits until the client has room for it.
///
/// `@unchecked`: one task writes at a time.
final class StreamWriter: @unchecked Sendable {
    private var writer: any ResponseBodyWriter
    private let connection: Connection

    init(_ writer: any ResponseBodyWriter, _ connection: Connection) {
        self.writer = writer
        self.connection = connection
    }

    func write(_ bytes: [UInt8]) async throws {
        guard !bytes.isEmpty else { return }
        connection.addUnsent(bytes.count)
        defer { connection.addUnsent(-bytes.count) }
        try await writer.write(ByteBuffer(bytes: bytes))
    }
}
