import Dispatch
import Glibc
package import WireFormat

/// Reads a file or standard input as UTF-8 with LF line ends, without blocking the threads that run tasks.
package struct LineFile: ~Copyable {
    private static let chunkBytes = 256 << 10
    /// In bytes. A longer line can't be a job, which has at most 1 MiB of details and 3 MiB of steps.
    package static let longestLine = 8 << 20

    /// The size of a regular file in bytes; nil for anything else.
    package let size: UInt64?
    /// The number of bytes read so far.
    package private(set) var consumed: UInt64 = 0
    private let file: Int32
    private var buffer: [UInt8] = []
    private var offset = 0
    private var isAtEnd = false
    private var decoder: TextDecoder
    private var endedWithReturn = false
    /// Whether `tail -n` would see the same lines.
    package private(set) var isPlain = true

    /// - Parameter path: "-" for standard input.
    package init(_ path: String, encoding: TextDecoder.Encoding = .utf8) throws(CommandFailure) {
        decoder = TextDecoder(otherwise: encoding)
        file = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw .usage("can't read \(path): \(String(cString: strerror(errno)))") }
        var information = stat()
        let isRegular = fstat(file, &information) == 0 && information.st_mode & S_IFMT == S_IFREG
        size = isRegular ? UInt64(information.st_size) : nil
    }

    deinit {
        _ = close(file)
    }

    /// The next line without its newline; nil after the last one.
    package mutating func next() async throws(CommandFailure) -> [UInt8]? {
        var searched = offset
        while true {
            if let end = buffer[searched...].firstIndex(of: UInt8(ascii: "\n")) {
                let line = Array(buffer[offset..<end])
                offset = end + 1
                return line
            }
            if isAtEnd {
                guard offset < buffer.count else { return nil }
                let line = Array(buffer[offset...])
                offset = buffer.count
                return line
            }
            guard buffer.count - offset <= Self.longestLine else { throw .usage("longer than \(Self.longestLine) bytes") }
            buffer.removeFirst(offset)
            searched = buffer.count
            offset = 0
            buffer += try await nextPiece() ?? []
        }
    }

    /// The next part of the text, which may be empty; nil after the last. Use either this or `next`.
    package mutating func nextPiece() async throws(CommandFailure) -> [UInt8]? {
        guard !isAtEnd else { return nil }
        let chunk = try await Self.read(file)
        isAtEnd = chunk.isEmpty
        consumed += UInt64(chunk.count)
        let text: [UInt8]
        do {
            text = try decoder.decode(chunk, isLast: isAtEnd)
        } catch {
            throw .usage(error.message)
        }
        if !text.isEmpty, !decoder.isUTF8 { isPlain = false }
        guard endedWithReturn || text.contains(0x0d) else { return text }
        return text.compactMap { byte in
            defer { endedWithReturn = byte == 0x0d }
            if endedWithReturn, byte != 0x0a { isPlain = false }
            return byte == 0x0d ? 0x0a : byte == 0x0a && endedWithReturn ? nil : byte
        }
    }

    /// Reads on a thread that may block, since standard input can take its time.
    package static func read(_ file: Int32) async throws(CommandFailure) -> [UInt8] {
        let result: Result<[UInt8], CommandFailure> = await withCheckedContinuation { continuation in
            DispatchQueue.global().async {
                var chunk = [UInt8](repeating: 0, count: chunkBytes)
                var count = Glibc.read(file, &chunk, chunkBytes)
                while count < 0, errno == EINTR { count = Glibc.read(file, &chunk, chunkBytes) }
                guard count >= 0 else {
                    return continuation.resume(returning: .failure(.failed("can't read: \(String(cString: strerror(errno)))")))
                }
                chunk.removeSubrange(count...)
                continuation.resume(returning: .success(chunk))
            }
        }
        return try result.get()
    }
}
