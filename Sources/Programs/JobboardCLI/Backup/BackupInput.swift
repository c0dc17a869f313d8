import CommandSupport
import EventLog
import Glibc
import NodeEngine
import NodeStorage

/// A backup that is read from a file, or from standard input.
final class BackupInput {
    private let name: String
    private let file: Int32
    /// Nil unless it is a regular file.
    private let size: UInt64?

    init(path: String) throws(CommandFailure) {
        name = path == "-" ? "standard input" : path
        file = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY)
        var status = stat()
        guard file >= 0, fstat(file, &status) == 0 else {
            let isMissing = errno == ENOENT
            let message = "\(name): \(FileTrouble.text(errno, at: path))"
            throw isMissing ? CommandFailure(.notFound, code: "not_found", message) : .usage(message)
        }
        size = status.st_mode & S_IFMT == S_IFREG ? UInt64(status.st_size) : nil
        if status.st_mode & S_IFMT == S_IFDIR {
            throw .usage("\(name) is a folder; 'jobboard backup FILE --data FOLDER' makes a backup of a data folder")
        }
        if isatty(file) == 1 { throw .usage("a backup can't be read from a terminal; name a file") }
    }

    deinit { if file >= 0 { close(file) } }

    /// Returns fewer bytes only at the end.
    func read(maxBytes: Int) throws(CommandFailure) -> [UInt8] {
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: maxBytes) { buffer, count in
            while count < maxBytes, let start = buffer.baseAddress {
                let got = Glibc.read(file, start + count, maxBytes - count)
                if got < 0, errno == EINTR { continue }
                if got < 0 { failure = errno }
                guard got > 0 else { return }
                count += got
            }
        }
        guard failure == 0 else { throw .failed("\(name): \(String(cString: strerror(failure)))") }
        return bytes
    }

    /// Returns the header and the size of the backup. Checks that size if the file is a regular one, or has an archive.
    func header() throws -> (BackupHeader, bytes: UInt64) {
        try naming {
            let header = try BackupHeader.read(try read(maxBytes: BackupHeader.byteCount))
            if let size { try header.check(size: size) }
            guard header.hasArchive else { return (header, header.fileBytes) }
            // Only the end tells the size.
            var end = [UInt8]()
            var bytes = UInt64(BackupHeader.byteCount)
            if size != nil { bytes = UInt64(clamping: lseek(file, -off_t(BackupArchive.endBytes), SEEK_END)) }
            while case let piece = try read(maxBytes: 1 << 20), !piece.isEmpty {
                end = (end + piece).suffix(BackupArchive.endBytes)
                bytes = bytes + UInt64(piece.count)
            }
            try BackupArchive.check(end: end, size: bytes)
            return (header, bytes)
        }
    }

    /// Verifies and replays all of it, and shows the progress.
    func replay(
        until limit: BackupReplay.Limit? = nil, settings: EngineSettings,
        archive: @escaping BackupReplay.ArchiveOpener = { RestoredArchive() }, details: BackupReplay.FolderOpener? = nil
    ) throws -> BackupReplay.Contents {
        var progress = ProgressBar()
        defer { progress.clear() }
        return try naming {
            var replay = BackupReplay(until: limit, settings: settings, archive: archive, details: details)
            var done = 0 as UInt64
            while case let piece = try read(maxBytes: 1 << 20), !piece.isEmpty {
                try replay.take(piece)
                done += UInt64(piece.count)
                guard let header = replay.header else { continue }
                if let size { try header.check(size: size) }
                let total = max(size ?? header.fileBytes, done)
                progress.draw(done: done, of: total, BackupText.progress(done, of: total))
            }
            return try replay.finish()
        }
    }

    private func naming<Result>(_ body: () throws -> Result) throws -> Result {
        do {
            return try body()
        } catch let error as EventLogError {
            if error.code == .notInLog { throw CommandFailure.usage("--until can't be reached: \(error.description)") }
            // These are about the folder that a restore writes.
            if error.code == .disk || error.code == .noSpace {
                throw CommandFailure.failed("\(error.description); nothing was restored, and the command can be run again")
            }
            throw EventLogError(error.code, "\(name): \(error.description)")
        }
    }
}
