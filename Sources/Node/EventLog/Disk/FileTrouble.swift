import Glibc

/// Explains why a file can't be used. In a container, "Permission denied" alone doesn't even say who was denied.
package enum FileTrouble {
    /// The system's text for the error, and the remedy if a permission is missing.
    /// - Parameter ownFolder: a folder that has to belong to this user with all its files, if `path` is that or leads to or
    ///   into it. No other folder gets a recursive `chown`.
    package static func text(_ code: Int32, at path: String, ownFolder: String? = nil) -> String {
        let text = String(cString: strerror(code))
        guard code == EACCES else { return text }
        var (found, status) = (path, stat())
        while stat(found, &status) != 0 {
            guard found != parent(of: found) else { return "\(text) for uid \(geteuid())" }
            found = parent(of: found)
        }
        let user = "\(geteuid()):\(getegid())"
        let mode = String(status.st_mode & 0o777, radix: 8)
        let facts = "\(text) for uid \(geteuid()): \(found) belongs to uid \(status.st_uid) and has mode \(mode)"
        guard status.st_uid != geteuid() else { return facts }
        if let ownFolder, access(ownFolder, F_OK) == 0 {
            return "\(facts); run as its owner, or run: chown -R \(user) \(quoted(ownFolder))"
        }
        if let ownFolder, access(found, X_OK) == 0 {
            return "\(facts); as root, run: mkdir -p \(quoted(ownFolder)) && chown \(user) \(quoted(ownFolder))"
        }
        return "\(facts); choose another path, or if this one is meant for this user, run: chown \(user) \(quoted(found))"
    }

    package static func parent(of path: String) -> String {
        let parts = path.split(separator: "/").dropLast().joined(separator: "/")
        return path.hasPrefix("/") ? "/" + parts : parts.isEmpty ? "." : parts
    }

    private static func quoted(_ path: String) -> String {
        let isPlain = path.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
        return isPlain ? path : "'" + path.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}
