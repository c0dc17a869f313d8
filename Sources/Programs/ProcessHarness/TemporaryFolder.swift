package import CommandSupport
import FoundationEssentials
import Glibc

/// A folder for one run, which is removed at the end unless it is to be kept.
///
/// A run that is killed leaves its folder behind. The next run for the same purpose removes that folder, since its lock file is
/// no longer locked.
package final class TemporaryFolder: Sendable {
    package let path: String
    private let isGiven: Bool
    private let lock: Int32
    private let lockPath: String

    /// Only the folders that were made here have a file of this name. A data folder has `lock`, and may have any name.
    private static let ownLockName = "temporary.lock"

    /// - Parameters:
    ///   - purpose: a word for its name.
    ///   - given: an empty folder to use instead, which is kept.
    package init(for purpose: String, given: String? = nil) throws(CommandFailure) {
        isGiven = given != nil
        if let given {
            path = try Self.adopt(given)
        } else {
            let prefix = "jobboard-\(purpose)-"
            Self.removeAbandoned(prefix)
            path = try Self.make(prefix)
        }
        lockPath = "\(path)/\(isGiven ? "lock" : Self.ownLockName)"
        lock = open(lockPath, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0, flock(lock, LOCK_EX | LOCK_NB) == 0 else { throw .failed("\(path) is in use") }
    }

    deinit {
        _ = Glibc.close(lock)
    }

    private static func adopt(_ path: String) throws(CommandFailure) -> String {
        guard (try? FileManager.default.contentsOfDirectory(atPath: path))?.isEmpty ?? true else {
            throw .usage("--data: \(path) is not empty")
        }
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw .usage("--data: can't create \(path)")
        }
        return URL(filePath: path).path
    }

    private static func make(_ prefix: String) throws(CommandFailure) -> String {
        var template = Array("\(FileManager.default.temporaryDirectory.path)/\(prefix)XXXXXX".utf8CString)
        guard let path = mkdtemp(&template) else { throw .failed("can't create a temporary folder") }
        return String(cString: path)
    }

    /// Removes the folders of runs that were killed. A folder that was kept has no lock file, and stays.
    private static func removeAbandoned(_ prefix: String) {
        let parent = FileManager.default.temporaryDirectory.path
        for name in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? [] where name.hasPrefix(prefix) {
            let file = open("\(parent)/\(name)/\(ownLockName)", O_RDWR | O_CLOEXEC)
            guard file >= 0 else { continue }
            if flock(file, LOCK_EX | LOCK_NB) == 0 { try? FileManager.default.removeItem(atPath: "\(parent)/\(name)") }
            _ = Glibc.close(file)
        }
    }

    /// Removes the folder. If it was given or is to be kept, returns its path instead.
    package func close(keep: Bool) -> String? {
        guard keep || isGiven else {
            try? FileManager.default.removeItem(atPath: path)
            return nil
        }
        _ = unlink(lockPath)
        return path
    }
}
