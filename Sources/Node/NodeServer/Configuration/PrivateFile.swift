import Glibc
import Primitives

/// Files that only their owner may read, or root and a group.
enum PrivateFile {
    private static let maxBytes = 1 << 20

    /// Reads the file. Throws when other users may read or write it, when another user owns it, or when the path is a symbolic
    /// link of another user, who could redirect it. `role`: what the file is, for the message.
    static func read(_ path: String, as role: String, ifMissing advice: String? = nil) throws(ConfigurationError) -> [UInt8] {
        var status = stat()
        guard lstat(path, &status) == 0 else { throw failure(path, advice) }
        if status.st_mode & S_IFMT == S_IFLNK, !isTrusted(status.st_uid) {
            throw ConfigurationError("\(path): \(role) is a symlink owned by another user (uid \(status.st_uid))")
        }
        // Without O_NONBLOCK the opening of a named pipe waits for its writer.
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw failure(path, advice) }
        defer { close(file) }
        guard fstat(file, &status) == 0 else { throw failure(path, advice) }
        guard status.st_mode & S_IFMT == S_IFREG else { throw ConfigurationError("\(path): not a regular file") }
        guard isTrusted(status.st_uid) else {
            throw ConfigurationError(
                "\(path): \(role) belongs to another user (uid \(status.st_uid)); run as that user, or run: \(sharing(path))")
        }
        guard isPrivate(mode: status.st_mode, owner: status.st_uid) else {
            let mode = String(status.st_mode & 0o777, radix: 8)
            // With mode 600, this process could not read a file of root.
            let remedy = status.st_uid == geteuid() ? "chmod 600 \(ShellWord.path(path))" : sharing(path)
            throw ConfigurationError("\(path): \(role) is accessible to other users (mode \(mode)); run: \(remedy)")
        }
        return try TextFile.bytes(of: file, named: path, limit: maxBytes)
    }

    /// Root may let a group read the file. That is how Kubernetes and systemd give a secret to a service: the permissions of an
    /// access control list show as those of the group.
    static func isPrivate(mode: mode_t, owner: uid_t) -> Bool { mode & (owner == 0 ? 0o037 : 0o077) == 0 }

    /// Root can read and replace everything anyway.
    private static func isTrusted(_ user: uid_t) -> Bool { user == geteuid() || user == 0 }

    /// The commands by which root lets this process read a file.
    private static func sharing(_ path: String) -> String {
        "chown 0:\(getegid()) \(ShellWord.path(path)) && chmod 640 \(ShellWord.path(path))"
    }

    private static func failure(_ path: String, _ advice: String?) -> ConfigurationError {
        let code = errno
        let hints = [EACCES: " for uid \(geteuid()); run: \(sharing(path))", ENOENT: advice.map { "; \($0)" } ?? ""]
        return ConfigurationError("\(path): \(String(cString: strerror(code)))\(hints[code] ?? "")")
    }
}
