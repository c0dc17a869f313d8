package import WireFormat

#if canImport(Darwin)
    import Darwin
#elseif canImport(Musl)
    import Musl
#else
    import Glibc
#endif

/// Reads a whole file or pipe of limited size. Errors name the file.
package enum FileBytes {
    /// The text as UTF-8. `path`: nil for standard input. `ifTooLarge` is called before that error is thrown.
    package static func text(_ path: String?, limit: Int, ifTooLarge: () -> Void = {}) throws(WireError) -> [UInt8] {
        let name = path ?? "standard input"
        let file = path.map { open($0, O_RDONLY | O_CLOEXEC) } ?? dup(STDIN_FILENO)
        guard file >= 0 else { throw failure(name) }
        defer { close(file) }
        let bytes = try all(of: file, named: name, limit: limit, ifTooLarge: ifTooLarge)
        do {
            return try TextDecoder.utf8(bytes)
        } catch {
            throw WireError("\(name): \(error.message)")
        }
    }

    /// Only then can it be read again, and without waiting for a writer.
    package static func isRegular(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    }

    package static func all(
        of file: Int32, named name: String, limit: Int, ifTooLarge: () -> Void = {}
    ) throws(WireError) -> [UInt8] {
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        while bytes.count <= limit {
            let count = read(file, &piece, piece.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw failure(name) }
            guard count > 0 else { return bytes }
            bytes += piece[..<count]
        }
        ifTooLarge()
        throw WireError("\(name): larger than \(limit) bytes")
    }

    private static func failure(_ name: String) -> WireError {
        WireError("\(name): \(errno == ENOENT ? "no such file" : "can't be read: \(String(cString: strerror(errno)))")")
    }
}
