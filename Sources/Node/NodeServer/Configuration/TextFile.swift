import Glibc
import WireFormat

/// Reads a whole file or pipe of limited size.
package enum TextFile {
    /// The text as UTF-8. `path`: nil for standard input.
    package static func read(_ path: String?, limit: Int) throws(ConfigurationError) -> [UInt8] {
        let name = path ?? "standard input"
        let file = path.map { open($0, O_RDONLY | O_CLOEXEC) } ?? dup(STDIN_FILENO)
        guard file >= 0 else { throw failure(name) }
        defer { close(file) }
        let bytes = try bytes(of: file, named: name, limit: limit)
        do {
            return try TextDecoder.utf8(bytes)
        } catch {
            throw ConfigurationError("\(name): \(error.message)")
        }
    }

    static func bytes(of file: Int32, named name: String, limit: Int) throws(ConfigurationError) -> [UInt8] {
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        while bytes.count <= limit {
            let count = Glibc.read(file, &piece, piece.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw failure(name) }
            guard count > 0 else { return bytes }
            bytes += piece[..<count]
        }
        throw ConfigurationError("\(name): larger than \(limit) bytes")
    }

    private static func failure(_ name: String) -> ConfigurationError {
        ConfigurationError("\(name): \(errno == ENOENT ? "no such file" : "can't be read: \(String(cString: strerror(errno)))")")
    }
}
