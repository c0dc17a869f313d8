import Glibc

/// Lets other processes of this user read what was given as a pipe, as by `<(command)`, without putting it on a disk.
enum PipeCopy {
    /// More than any reader accepts, so that it reports the size.
    private static let maxBytes = 16 << 20

    /// The path of a copy that lasts as long as this process. Anything but a pipe keeps its path, and so does a pipe if the
    /// system has no such paths.
    static func path(for original: String) throws -> String {
        var status = stat()
        guard stat(original, &status) == 0, status.st_mode & S_IFMT == S_IFIFO, access("/proc/self/fd", R_OK) == 0,
            let copy = Spawn.memoryFile()
        else { return original }
        func failure(_ code: Int32) -> CommandFailure { .usage("can't read \(original): \(String(cString: strerror(code)))") }
        let pipe = open(original, O_RDONLY | O_CLOEXEC)
        guard pipe >= 0 else { throw failure(errno) }
        defer { close(pipe) }
        var piece = [UInt8](repeating: 0, count: 64 << 10)
        var total = 0
        while total < maxBytes {
            let count = read(pipe, &piece, piece.count)
            if count == 0 { break }
            if count < 0, errno == EINTR { continue }
            let code = count < 0 ? errno : Console.write(Array(piece[..<count]), to: copy)
            guard code == 0 else { throw failure(code) }
            total += count
        }
        // In a new namespace, /proc may know this process by another number than `getpid`.
        var name = [CChar](repeating: 0, count: 32)
        let length = max(0, readlink("/proc/self", &name, name.count))
        return "/proc/\(String(decoding: name[..<length].map { UInt8($0) }, as: UTF8.self))/fd/\(copy)"
    }
}
