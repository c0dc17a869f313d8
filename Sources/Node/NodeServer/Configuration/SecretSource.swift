import Glibc
import WireFormat

/// Where the cluster secret is found. Only nodes read it: a client uses the same cluster file and needs no secret.
package enum SecretSource: Sendable, Equatable {
    /// In the cluster file itself: the secret, and the file's path when it was read from one.
    case text(String, file: String?)
    /// In a file of its own.
    case file(String)

    /// Reads the secret. Throws if a secret file is too short, or other users could read or replace it. For a secret in the
    /// cluster file, see `weaknesses`.
    func read() throws(ConfigurationError) -> String {
        switch self {
        case .text(let secret, _): return secret
        case .file(let path):
            let bytes = try PrivateFile.read(path, as: "the \"secret_file\"")
            // A UTF-8 byte order mark stays part of the secret, as in 0.1.0: an upgrade must not split the cluster.
            let decoded = (try? TextDecoder.utf8(bytes)).flatMap { String(validating: $0, as: UTF8.self) }
            guard var secret = String(validating: bytes, as: UTF8.self) ?? decoded else {
                throw ConfigurationError("\(path): the secret is not UTF-8 text")
            }
            while let last = secret.last, last.isNewline { secret.removeLast() }
            guard !secret.contains(where: \.isNewline) else {
                throw ConfigurationError("\(path): the \"secret_file\" must contain a single line")
            }
            if let refusal = ClusterSecret.refusal(of: secret) { throw ConfigurationError("\(path): the secret \(refusal)") }
            return secret
        }
    }

    /// Names the characters of the secret that people can't see, and that may make it differ from the other nodes'.
    package var invisiblePart: String? {
        guard let scalars = try? read().unicodeScalars, let first = scalars.first, let last = scalars.last else { return nil }
        if first == "\u{feff}" { return "the secret starts with a byte order mark, which is part of it" }
        guard first.properties.isWhitespace || last.properties.isWhitespace else { return nil }
        return "the secret \(last.properties.isWhitespace ? "ends" : "starts") with white space, which is part of it"
    }
}

/// Files that only their owner may read, or root and a group.
enum PrivateFile {
    private static let mostBytes = 1 << 20

    /// Reads the file. Throws when other users may read or write it, when another user owns it, or when the path is a symbolic
    /// link of another user, who could redirect it. `role`: what the file is, for the message.
    static func read(_ path: String, as role: String) throws(ConfigurationError) -> [UInt8] {
        var status = stat()
        guard lstat(path, &status) == 0 else { throw failure(path) }
        if status.st_mode & S_IFMT == S_IFLNK, !isTrusted(status.st_uid) {
            throw ConfigurationError("\(path): \(role) is a symlink owned by another user (uid \(status.st_uid))")
        }
        // Without O_NONBLOCK the opening of a named pipe waits for its writer.
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw failure(path) }
        defer { close(file) }
        guard fstat(file, &status) == 0 else { throw failure(path) }
        guard status.st_mode & S_IFMT == S_IFREG else { throw ConfigurationError("\(path): not a regular file") }
        guard isTrusted(status.st_uid) else {
            throw ConfigurationError("\(path): \(role) belongs to another user (uid \(status.st_uid))")
        }
        guard isPrivate(mode: status.st_mode, owner: status.st_uid) else {
            let mode = String(status.st_mode & 0o777, radix: 8)
            // With mode 600, this process could not read a file of root.
            let remedy = status.st_uid == geteuid() ? "chmod 600 \(path)" : sharing(path)
            throw ConfigurationError("\(path): \(role) is accessible to other users (mode \(mode)); run: \(remedy)")
        }
        return try TextFile.bytes(of: file, named: path, limit: mostBytes)
    }

    /// Root may let a group read the file. That is how Kubernetes and systemd give a secret to a service: the permissions of an
    /// access control list show as those of the group.
    static func isPrivate(mode: mode_t, owner: uid_t) -> Bool { mode & (owner == 0 ? 0o037 : 0o077) == 0 }

    /// Root can read and replace everything anyway.
    private static func isTrusted(_ user: uid_t) -> Bool { user == geteuid() || user == 0 }

    /// The commands by which root lets this process read a file.
    private static func sharing(_ path: String) -> String { "chown 0:\(getegid()) \(path) && chmod 640 \(path)" }

    private static func failure(_ path: String) -> ConfigurationError {
        let code = errno
        let hints = [EACCES: "; run: \(sharing(path))", ENOENT: "; copy the other nodes' secret, or see 'jobboard secret new'"]
        return ConfigurationError("\(path): \(String(cString: strerror(code)))\(hints[code] ?? "")")
    }
}
