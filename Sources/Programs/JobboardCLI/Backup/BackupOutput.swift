import BoardRules
import CommandSupport
import EventLog
import Glibc

/// Where a backup is written: a pipe or device, or a file that gets its name when it is complete and durable.
///
/// `@unchecked`: used by one task at a time.
final class BackupOutput: @unchecked Sendable {
    /// Linux's `O_TMPFILE`, which Glibc's module lacks. Such a file has no name, so `kill -9` leaves nothing behind.
    private static let unnamed = 0o20_000_000 | O_DIRECTORY
    private static let flushBytes = 8 << 20

    private let name: String
    private let file: Int32
    /// The final path of a regular file; nil for anything else.
    private var path: String?
    /// The file's name until then, if it has one.
    private var temporary: String?
    /// The backup that has that path now.
    private var earlier: BackupHistory?
    private var hasWritten = false
    private var unflushedBytes = 0
    private(set) var isStandardOutput = false

    init(path given: String) throws(CommandFailure) {
        name = given == "-" ? "standard output" : given
        var status = stat()
        var output = stat()
        let exists = given != "-" && stat(given, &status) == 0
        let isOutput =
            exists && fstat(STDOUT_FILENO, &output) == 0 && (status.st_dev, status.st_ino) == (output.st_dev, output.st_ino)
        if given == "-" || isOutput {
            guard !Console.isOutputTerminal else { throw .usage("a backup can't be written to a terminal; name a file") }
            file = dup(STDOUT_FILENO)
            isStandardOutput = true
        } else if exists, status.st_mode & S_IFMT != S_IFREG {
            file = open(given, O_WRONLY | O_CLOEXEC | O_NOCTTY)
        } else {
            guard !given.isEmpty, !given.hasSuffix("/") else { throw .usage("'\(given)' is not a file name") }
            guard exists || lstat(given, &status) != 0 else { throw .usage("\(given) is a link to a file that does not exist") }
            if exists {
                try Self.checkIsBackup(given)
                earlier = try BackupHistory.read(given)
            }
            let path = exists ? Self.resolved(given) : given
            self.path = path
            (file, temporary) = Self.create(beside: path)
        }
        guard file >= 0 else { throw .usage("\(name): \(FileTrouble.text(errno, at: path.map(FileTrouble.parent) ?? given))") }
    }

    var canStartAgain: Bool { path != nil || !hasWritten }

    /// Precondition: `canStartAgain`.
    func startAgain() throws(CommandFailure) {
        if hasWritten { try check(ftruncate(file, 0) == 0 && lseek(file, 0, SEEK_SET) == 0) }
    }

    func write(_ bytes: [UInt8]) throws(CommandFailure) {
        guard !bytes.isEmpty else { return }
        hasWritten = true
        errno = Console.write(bytes, to: file)
        try check(errno == 0)
        unflushedBytes += bytes.count
        guard path != nil, unflushedBytes >= Self.flushBytes else { return }
        // Starts the writeback without waiting for it. The final sync then has little to do, and reports any error.
        posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED)
        unflushedBytes = 0
    }

    /// Throws if a backup of this history must not get the name. Returns false if the earlier file must be kept.
    func admit(_ history: BackupHistory) throws(CommandFailure) -> Bool {
        guard let path else { return true }
        if let earlier { return try history.supersedes(earlier, at: name) }
        try history.checkSeries(of: path)
        return true
    }

    /// Returns the new name of the earlier file, if one was kept.
    func finish(keepingEarlier: Bool) throws(CommandFailure) -> String? {
        // Pipes and most devices can't be synced.
        try check(fsync(file) == 0 || (path == nil && (errno == EINVAL || errno == EROFS)))
        guard let path else { return nil }
        if temporary == nil {
            // A link can't replace a file, so it takes a rename too.
            let link = Self.temporaryName(beside: path)
            try check(linkat(AT_FDCWD, "/proc/self/fd/\(file)", AT_FDCWD, link, AT_SYMLINK_FOLLOW) == 0)
            temporary = link
        }
        let kept = earlier.flatMap { keepingEarlier ? Self.name(of: $0.header, keptAt: path) : nil }
        // With a link, the path is never without a file. Some file systems have none.
        if let kept { try check(link(path, kept) == 0 || rename(path, kept) == 0) }
        try check(rename(temporary ?? path, path) == 0)
        temporary = nil
        // A folder that can be written but not read can't be opened; syncing the file again then commits the rename.
        let folder = open(Self.folder(of: path), O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { if folder >= 0 { _ = Glibc.close(folder) } }
        try check(fsync(folder >= 0 ? folder : file) == 0)
        return kept
    }

    /// Removes the file unless it was finished.
    func close() {
        _ = Glibc.close(file)
        if let temporary { unlink(temporary) }
    }

    private func check(_ succeeded: Bool) throws(CommandFailure) {
        if !succeeded { throw .failed("\(name): \(String(cString: strerror(errno)))") }
    }

    private static func checkIsBackup(_ path: String) throws(CommandFailure) {
        let file = try BackupInput(path: path)
        guard zip(try file.read(maxBytes: 4), "jbak".utf8).allSatisfy(==) else {
            throw .usage("\(path) exists and is not a backup; remove it, or choose another name")
        }
    }

    /// Returns -1 and sets `errno` if it fails.
    private static func create(beside path: String) -> (file: Int32, name: String?) {
        let file = access("/proc/self/fd", F_OK) == 0 ? open(folder(of: path), unnamed | O_WRONLY | O_CLOEXEC, 0o600) : -1
        guard file < 0 else { return (file, nil) }
        // NFS, for one, has no unnamed files.
        let name = temporaryName(beside: path)
        return (open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600), name)
    }

    private static func name(of earlier: BackupHeader, keptAt path: String) -> String {
        path + "." + "\(JobTimestamp(milliseconds: Int64(earlier.time)))".filter { $0 != ":" }
    }

    private static func temporaryName(beside path: String) -> String {
        folder(of: path) + "/.jobboard-backup-" + String(UInt64.random(in: .min ... .max), radix: 16)
    }

    private static func folder(of path: String) -> String { path.lastIndex(of: "/").map { String(path[...$0]) } ?? "." }

    /// Follows symbolic links, so that a link stays and its target is replaced.
    private static func resolved(_ path: String) -> String {
        guard let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }
}
