import Consensus
import Glibc

/// Explains why a file can't be used. In a container, "Permission denied" alone doesn't even say who was denied.
package enum FileTrouble {
    /// The system's text for the error, and the remedy if a permission is missing.
    /// - Parameter ownFolder: a folder that has to belong to this user with all its files, if `path` is that or leads to or
    ///   into it. No other folder gets a recursive `chown`.
    package static func text(_ code: Int32, at path: String, ownFolder: String? = nil) -> String {
        let text = String(cString: strerror(code))
        guard code == EACCES else { return text }
        var found = path
        var status = stat()
        while stat(found, &status) != 0 {
            guard found != parent(of: found) else { return "\(text) for uid \(geteuid())" }
            found = parent(of: found)
        }
        let user = "\(geteuid()):\(getegid())"
        let mode = String(status.st_mode & 0o777, radix: 8)
        let facts = "\(text) for uid \(geteuid()): \(found) belongs to uid \(status.st_uid) and has mode \(mode)"
        guard status.st_uid != geteuid() else { return facts }
        if let ownFolder, access(ownFolder, F_OK) == 0 {
            return "\(facts); run as its owner, or run: chown -R \(user) \(ShellWord.path(ownFolder))"
        }
        if let ownFolder, access(found, X_OK) == 0 {
            let folder = ShellWord.path(ownFolder)
            return "\(facts); as root, run: mkdir -p \(folder) && chown \(user) \(folder)"
        }
        let command = "chown \(user) \(ShellWord.path(found))"
        return "\(facts); choose another path, or if this one is meant for this user, run: \(command)"
    }

    package static func parent(of path: String) -> String {
        let parts = path.unicodeScalars.split(separator: "/").dropLast().map { String($0) }.joined(separator: "/")
        return path.unicodeScalars.first == "/" ? "/" + parts : parts.isEmpty ? "." : parts
    }
}
