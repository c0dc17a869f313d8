import BoardRules
import CommandSupport
import FoundationEssentials
import Glibc
import WireFormat

/// The private folder through which `jobboard work` and the `step` and `consume` commands of one run talk to each other.
///
/// A step that has to wait only leaves a note here. The worker ends the claim once the script has ended, so that no other worker
/// gets the job while it still runs. The first write creates the folder; most runs have none.
struct RunFolder: Sendable {
    /// Files of lines. Names of steps have no control characters.
    enum Note: String {
        /// The steps that the job has to wait for.
        case awaited
        /// The steps of which the first to be settled wakes it.
        case racing
        /// Why the job has to come back later.
        case postponed
        /// Why running the job again can't help.
        case rejected
        /// Why the result or follow-ups of finished work can never be stored.
        case refused
        /// The steps that this run has passed.
        case passed
        /// Those of them whose commands it has run.
        case performed
        /// The names of the waits that the job had passed with another signal.
        case renamed
        /// The failed children since which it has neither waited nor called.
        case failedChildren
        /// The steps whose errors the last command has ended with.
        case unhandled
        /// The details with which the job starts again.
        case continued
        /// The waits whose signals it then gets again, unless the run has passed them.
        case unread
    }

    static let variable = "JOBBOARD_RUN_FOLDER"
    private static let parent = FileManager.default.temporaryDirectory.path

    let path: String

    static func random() -> RunFolder { RunFolder(path: "\(parent)/jobboard-run-\(JobID.random())") }

    /// That of this process's run, if the claim is the run's own.
    static func inherited(for job: JobID, fence: UInt64?) -> RunFolder? {
        let environment = ProcessInfo.processInfo.environment
        if let fence, environment["JOBBOARD_FENCE"] != "\(fence)" { return nil }
        guard environment["JOBBOARD_JOB"] == "\(job)", let path = environment[variable], !path.isEmpty else { return nil }
        return RunFolder(path: path)
    }

    var exists: Bool { access(path, F_OK) == 0 }

    func remove() { if exists { try? FileManager.default.removeItem(atPath: path) } }

    /// Writes the job as JSON, and returns the file's path.
    func save(_ job: Job) throws(CommandFailure) -> String {
        var writer = JSONWriter()
        writer.write(job, duplicate: false)
        writer.endLine()
        try append(writer.bytes, to: "job.json")
        return "\(path)/job.json"
    }

    func add(_ lines: [String], to note: Note) throws(CommandFailure) {
        try append(lines.flatMap { Array($0.utf8) + [0x0a] }, to: note.rawValue)
    }

    func clear(_ note: Note) { unlink("\(path)/\(note.rawValue)") }

    func lines(of note: Note) -> [String] {
        let bytes = FileManager.default.contents(atPath: "\(path)/\(note.rawValue)").map { [UInt8]($0) } ?? []
        return bytes.split(separator: 0x0a).map { String(decoding: $0, as: UTF8.self) }
    }

    var passed: Set<[UInt8]> { Set(lines(of: .passed).map { Array($0.utf8) }) }

    private func append(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        let isThere = mkdir(path, 0o700) == 0 || errno == EEXIST
        let file = isThere ? open("\(path)/\(name)", O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o600) : -1
        let code = file < 0 ? errno : Console.write(bytes, to: file)
        if file >= 0 { close(file) }
        guard code == 0 else {
            throw .failed("can't write in \(path): \(String(cString: strerror(code))); set TMPDIR for 'jobboard work'")
        }
    }
}
