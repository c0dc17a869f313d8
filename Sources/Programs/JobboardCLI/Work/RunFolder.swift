import BoardRules
import CommandSupport
import FoundationEssentials
import Glibc
import Jobboard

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
        /// Why running the job again can't help, if the script passes the error on.
        case rejected
        /// Why the result or follow-ups of finished work can never be stored.
        case refused
        /// The steps that this run has passed.
        case passed
        /// Those of them whose commands it has run.
        case performed
        /// The lists of children that were empty.
        case empty
        /// The process id of each step command.
        case commands
        /// Those of them that wait to end the script.
        case ending
        /// The steps whose errors the last command has ended with.
        case unhandled
        /// The details with which the job starts again.
        case continued
        /// The waits whose signals go back to the inbox at the end, unless the run has passed them.
        case unread
        /// The script has asked for a step, a wait or a child.
        case asked
        /// The commands by which it has posted or signalled before that.
        case posted
        /// Why its output allows no step.
        case uncounted
        /// It has saved a checkpoint outside steps.
        case checkpointed
        /// Why the job has to be trashed, whatever the script does next.
        case trashed
        /// The error of a step, in a job with unrecorded errors. It holds the job if the script then fails.
        case unexpected
        /// In such a job: the steps that the run has passed in the foreground, each after the id of its command's parent.
        case sequential
        /// Why the job has to be held.
        case held
        /// Why a step command has failed without an outcome.
        case broken
        /// The steps whose recorded errors the script has got.
        case raised
        /// How steps inside others have failed or unwound, after the process id of the outer step.
        case inner
        /// When each step command ended.
        case borders
        /// The worker lets no further step begin.
        case closed
        /// A step has not begun for that reason, or because the run is a check.
        case putOff
        /// What the script would have consumed its job with, had it still owned that.
        case lateResult
        /// The steps that the run must pass to catch up with the earlier ones. New work removes the file.
        case toReplay
        /// The script's name for each wait and race that it has passed, a tab, and the step that has ended it.
        case waits
        /// How much the run has emitted.
        case output
        /// Locked by the command that is emitting.
        case outputTurn
        /// The cluster takes no more output from this run.
        case muted
        /// What the command of a batch says about single jobs.
        case outcomes
    }

    /// The steps that the job had when the run began.
    enum Start: String {
        case noSteps = ""
        case steps
        case unrecordedErrors = "unrecorded-errors"
    }

    static let variable = "JOBBOARD_RUN_FOLDER"
    static let modeVariable = "JOBBOARD_RUN_MODE"
    static let startVariable = "JOBBOARD_RUN_START"
    /// The worker's `--max-run`, which is the default of its steps.
    static let limitVariable = "JOBBOARD_RUN_LIMIT"
    /// The path of the note `outcomes`; only a batch has it.
    static let outcomesVariable = "JOBBOARD_OUTCOMES"
    private static let endings: [Note] = [.awaited, .racing, .postponed, .continued, .held, .trashed, .broken, .putOff]
    private static let parent = FileManager.default.temporaryDirectory.path

    let path: String
    let start: Start
    /// The run belongs to `jobboard work --check`.
    let isCheck: Bool

    static func random(for job: Job, isCheck: Bool = false) -> RunFolder {
        let replay = ScriptReplay(job, notes: nil)
        let start: Start = replay.hasUnrecordedErrors ? .unrecordedErrors : replay.hasSteps ? .steps : .noSteps
        return random(start: start, isCheck: isCheck)
    }

    static func random(start: Start, isCheck: Bool) -> RunFolder {
        RunFolder(path: "\(parent)/jobboard-run-\(JobID.random())", start: start, isCheck: isCheck)
    }

    /// What a command needs to get this folder as `inherited`.
    var variables: [String] {
        ["\(Self.variable)=\(path)", "\(Self.startVariable)=\(start.rawValue)", "\(Self.workerVariable)=\(getpid())"]
            + (isCheck ? ["\(Self.modeVariable)=check"] : [])
    }

    /// That of this process's run.
    static var inherited: RunFolder? {
        let environment = ProcessInfo.processInfo.environment
        guard let path = environment[variable], !path.isEmpty else { return nil }
        let start = Start(rawValue: environment[startVariable, default: ""]) ?? .noSteps
        return RunFolder(path: path, start: start, isCheck: environment[modeVariable] == "check")
    }

    /// That of this process's run, if the claim is the run's own.
    static func inherited(for job: JobID, fence: UInt64?) -> RunFolder? {
        let environment = ProcessInfo.processInfo.environment
        guard let folder: RunFolder = inherited else { return nil }
        // No claim is within reach of a check.
        if folder.isCheck { return folder }
        if let fence, environment["JOBBOARD_FENCE"] != "\(fence)" { return nil }
        return environment["JOBBOARD_JOB"] == "\(job)" ? folder : nil
    }

    /// Whether this process belongs to the command of a batch.
    static var isInBatch: Bool { ProcessInfo.processInfo.environment[outcomesVariable]?.isEmpty == false }

    static var inheritedLimit: Duration? { ProcessInfo.processInfo.environment[limitVariable].flatMap(DurationText.parse) }

    var exists: Bool { access(path, F_OK) == 0 }

    func remove() { if exists { try? FileManager.default.removeItem(atPath: path) } }

    /// Writes the job's JSON, and returns the file's path.
    func save(_ json: [UInt8]) throws(CommandFailure) -> String {
        try append(json, to: "job.json")
        return "\(path)/job.json"
    }

    func savedJob() throws(JobboardError) -> Job {
        try Job(listed: FileManager.default.contents(atPath: "\(path)/job.json").map { [UInt8]($0) } ?? [])
    }

    func path(of note: Note) -> String { "\(path)/\(note.rawValue)" }

    func add(_ lines: [String], to note: Note) throws(CommandFailure) {
        try append(lines.flatMap { Array($0.utf8) + [0x0a] }, to: note.rawValue)
    }

    func clear(_ note: Note) { unlink(path(of: note)) }

    func has(_ note: Note) -> Bool { access(path(of: note), F_OK) == 0 }

    /// Atomic, but not for two commands at once.
    func replace(_ note: Note, with bytes: [UInt8]) throws(CommandFailure) {
        unlink(path(of: note) + ".new")
        try append(bytes, to: note.rawValue + ".new")
        guard rename(path(of: note) + ".new", path(of: note)) == 0 else { throw failure(errno) }
    }

    /// Waits for the note's lock, which lasts until the returned descriptor is closed.
    func lock(_ note: Note) throws(CommandFailure) -> Int32 {
        try add([], to: note)
        let file = open(path(of: note), O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw failure(errno) }
        while flock(file, LOCK_EX) != 0, errno == EINTR {}
        return file
    }

    func contents(of note: Note) -> [UInt8] { FileManager.default.contents(atPath: path(of: note)).map { [UInt8]($0) } ?? [] }

    func lines(of note: Note) -> [String] {
        contents(of: note).split(separator: 0x0a).map { String(decoding: $0, as: UTF8.self) }
    }

    /// As bytes, since names that only look the same are different steps.
    func names(in note: Note) -> Set<[UInt8]> { Set(lines(of: note).map { Array($0.utf8) }) }

    var passed: Set<[UInt8]> { names(in: .passed) }

    /// Whether a step has told the script to end.
    var hasEnding: Bool { Self.endings.contains { !lines(of: $0).isEmpty } }

    /// What outlives the script, such as its EXIT trap, must not get past its wait either.
    func requireNoEnding() throws(CommandFailure) {
        guard hasEnding else { return }
        throw CommandFailure(.suspended, code: "suspended", "an earlier step has to wait")
    }

    private func append(_ bytes: [UInt8], to name: String) throws(CommandFailure) {
        let isThere = mkdir(path, 0o700) == 0 || errno == EEXIST
        let file = isThere ? open("\(path)/\(name)", O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o600) : -1
        let code = file < 0 ? errno : Console.write(bytes, to: file)
        if file >= 0 { close(file) }
        guard code == 0 else { throw failure(code) }
    }

    private func failure(_ code: Int32) -> CommandFailure {
        .failed("can't write in \(path): \(String(cString: strerror(code))); set TMPDIR for 'jobboard work'")
    }
}
