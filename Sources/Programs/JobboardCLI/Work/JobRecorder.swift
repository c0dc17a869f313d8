import CommandSupport
import EventLog
import Glibc
import BoardRules
import Synchronization
import WireFormat

/// Appends a line of JSON for each job whose consume was acknowledged.
final class JobRecorder: Sendable {
    private let file: Mutex<Int32>

    init(path: String) throws(CommandFailure) {
        let file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .usage("can't write \(path): \(FileTrouble.text(errno, at: path))") }
        self.file = Mutex(file)
    }

    deinit {
        _ = file.withLock { close($0) }
    }

    /// The line has been written when this returns, so it survives the end of the process.
    func record(_ job: JobID, fence: UInt64, who: String) throws(CommandFailure) {
        var writer = JSONWriter()
        writer.beginObject()
        writer.field("uuid", "\(job)")
        writer.field("fence", fence)
        writer.field("who", who)
        writer.field("at", RFC3339.text(.now))
        writer.endObject()
        writer.endLine()
        let line = writer.bytes
        let code = file.withLock { Console.write(line, to: $0) }
        guard code == 0 else { throw .failed("can't write the record file: \(String(cString: strerror(code)))") }
    }
}
