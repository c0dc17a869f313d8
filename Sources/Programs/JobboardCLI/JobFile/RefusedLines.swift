import CommandSupport
import EventLog
import Glibc

/// A new file for refused lines. They are written unchanged, so that they can be corrected and posted.
final class RefusedLines: Sendable {
    let path: String
    private let file: Int32

    /// - Throws: if the file exists, since it may be the one that is being posted.
    init(path: String) throws(CommandFailure) {
        file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .usage("--skip-bad: can't create \(path): \(FileTrouble.text(errno, at: path))") }
        self.path = path
    }

    deinit {
        close(file)
    }

    func add(_ line: [UInt8]) throws(CommandFailure) {
        let code = Console.write(line + [UInt8(ascii: "\n")], to: file)
        guard code == 0 else { throw .failed("--skip-bad: can't write \(path): \(String(cString: strerror(code)))") }
    }
}
