import EventLog
import Glibc

/// Creates files that must not replace anything, such as keys.
package enum NewFile {
    /// Nothing is left behind if it fails.
    package static func write(_ bytes: some Sequence<UInt8>, to path: String, isPrivate: Bool) throws(CommandFailure) {
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, isPrivate ? 0o600 : 0o644)
        guard file >= 0 else { throw .usage("\(path): \(FileTrouble.text(errno, at: path))") }
        defer { close(file) }
        let code = Console.write(Array(bytes), to: file)
        guard code != 0 || fsync(file) != 0 else { return }
        let reason = String(cString: strerror(code == 0 ? errno : code))
        unlink(path)
        throw .failed("\(path): \(reason)")
    }

    /// Returns false and sets `errno` if it fails.
    package static func copyOwnerAndMode(from model: String, to path: String) -> Bool {
        var status = stat()
        return stat(model, &status) == 0 && chown(path, status.st_uid, status.st_gid) == 0
            && chmod(path, status.st_mode & 0o777) == 0
    }

    /// Returns false and sets `errno` if it fails.
    package static func copyOwner(from model: String, to path: String) -> Bool {
        var status = stat()
        return stat(model, &status) == 0 && lchown(path, status.st_uid, status.st_gid) == 0
    }

    package static func isMountPoint(_ folder: String) -> Bool {
        var own = stat()
        var parent = stat()
        return stat(folder, &own) == 0 && stat(folder + "/..", &parent) == 0 && own.st_dev != parent.st_dev
    }
}
