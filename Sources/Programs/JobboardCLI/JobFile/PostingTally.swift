import BoardRules
import CommandSupport
import Jobboard
import Primitives

/// Counts what became of a file's jobs, and tells the user.
struct PostingTally {
    /// What the user should know about a job.
    enum Remark: String {
        case schedule = "posted only once: \"schedule\" is ignored; see 'jobboard schedule set'"
        case complete = "left out because complete; a row without \"state\" and \"uuid\" is a new job"
        case board = "posted to the board from --board or JOBBOARD_BOARD instead of the listed one"
        case trashed = "won't run: a cancelled or failed job has the same uuid or key, or is a dependency"
    }

    /// At most this many refused jobs are reported individually.
    private static let maxListedRefusals = 10

    let path: String
    let refused: RefusedLines?
    /// The number of jobs that are dealt with, and the line after them.
    var done: Int
    var nextLine = 1
    var bar = ProgressBar()
    private var counts = (posted: 0, duplicates: 0, refused: 0)
    /// The listed jobs that were left out because of their keys.
    var conflicts = 0
    private var remarks: [String: Int] = [:]
    /// The jobs that were posted after an unknown group, and one such group.
    private var unawaited = (jobs: 0, group: "")
    /// The jobs that expire before their delay ends, and one of them.
    private var expiring: (jobs: Int, example: Job?) = (0, nil)
    private var dropped: (rows: Int, first: String?) = (0, nil)
    private let start = ContinuousClock.now

    init(path: String, refused: RefusedLines?, done: Int) {
        self.path = path
        self.refused = refused
        self.done = done
    }

    static func name(of path: String) -> String { path == "-" ? "standard input" : path }

    static func count(_ number: Int, _ noun: String) -> String {
        "\(Figures.grouped(number)) \(noun)\(number == 1 ? "" : "s")"
    }

    mutating func add(_ answers: [PostedJob], _ remarked: [String]) {
        let duplicates = answers.count(where: \.duplicate)
        counts.posted += answers.count - duplicates
        counts.duplicates += duplicates
        for answer in answers where !answer.duplicate && answer.job.isAfterUnknownGroup {
            unawaited = (unawaited.jobs + 1, answer.job.parentGroup ?? "")
        }
        for answer in answers where !answer.duplicate && answer.job.expiresUnseen { expiring = (expiring.jobs + 1, answer.job) }
        for remark in remarked { remarks[remark, default: 0] += 1 }
    }

    /// `header`: of a table, without which its rows can't be posted again.
    mutating func setAside(_ item: JobFileReader.Item, because reason: String, header: [UInt8]?) throws(CommandFailure) {
        if counts.refused == 0, let header { try refused?.add(header) }
        try refused?.add(item.text)
        counts.refused += 1
        guard counts.refused <= Self.maxListedRefusals else { return }
        bar.clear()
        Console.note("jobboard: " + Console.printable("\(Self.name(of: path)), line \(item.line): \(reason)"))
        if counts.refused == Self.maxListedRefusals { Console.note("jobboard: further refused lines are not listed") }
    }

    private var seconds: Double { (ContinuousClock.now - start).inSeconds }
    private var rate: String { Figures.grouped(Int(Double(counts.posted + counts.duplicates) / max(0.001, seconds))) + "/s" }

    mutating func show(_ bytes: UInt64, of size: UInt64?) {
        let remark = "\(Figures.grouped(counts.posted)) posted, \(rate)"
        if let size { bar.draw(done: bytes, of: size, remark) } else { bar.draw(remark) }
    }

    /// Notes a row that was dropped in favour of a job with another name or other details.
    mutating func drop(_ item: JobFileReader.Item, for holder: Job) {
        let field = (try? item.job.get())?.job.id == holder.id ? "uuid" : "key"
        dropped = (dropped.rows + 1, dropped.first ?? "job \(holder.id) has the \"\(field)\" of line \(item.line)")
    }

    /// Throws if any job was refused or dropped.
    func finish(notes: [String]) throws(CommandFailure) {
        let posted = Self.count(counts.posted, "job")
        let duplicates = Self.count(counts.duplicates, "duplicate")
        Console.note("posted \(posted) (\(duplicates)) in \(Figures.fixed(seconds, 1)) s, \(rate)")
        for note in notes { Console.note(Console.printable(note)) }
        for (remark, count) in remarks.sorted(by: { $0.key < $1.key }) { Console.note("\(Self.count(count, "job")) \(remark)") }
        if unawaited.jobs > 0 {
            let jobs = Self.count(unawaited.jobs, "job")
            Console.warn("\(jobs) will not wait for \"after_group\": no job is known in that group, such as \(unawaited.group)")
        }
        if let job = expiring.example, let example = JobHints.expiry(of: job) {
            Console.warn("\(Self.count(expiring.jobs, "job")) will expire; for example, \(example)")
        }
        if conflicts > 0 { throw .notCopied(conflicts) }
        if let first = dropped.first {
            throw CommandFailure(
                .refused, code: "duplicate",
                "\(Self.count(dropped.rows, "row")) not posted: \(first), but is other work; rename that column if it is data, "
                    + "or pass --on-conflict same")
        }
        guard counts.refused > 0, let refused else { return }
        let count = Figures.grouped(counts.refused)
        throw CommandFailure(.refused, code: "refused", "\(count) lines were refused; they are in \(refused.path)")
    }

    /// Adds how to continue after the jobs that were posted.
    func explained(_ failure: CommandFailure, hasLinePerJob: Bool, name: String?) -> CommandFailure {
        var failure = failure
        if done == 0 {
            failure.message += "; nothing was posted"
        } else if hasLinePerJob, nextLine > 1 {
            failure.message += "; all lines before line \(nextLine) are posted; continue from line \(nextLine)"
            let word = name.map { " " + ShellWord.quoted($0) } ?? ""
            let hasDash = ShellWord.hasDash(name ?? "")
            let post = hasDash ? "post --from - --\(word)" : "post\(word) --from -"
            let command = "tail -n +\(nextLine) \(ShellWord.path(path)) | jobboard \(post)"
            if path != "-" { failure.message += ": \(command) (with the same options)" }
        } else {
            failure.message += "; the first \(done) jobs are posted; continue with --skip \(done)"
        }
        if refused == nil, [.usage, .refused].contains(failure.status), !["usage", "refused"].contains(failure.code) {
            failure.message += "; --skip-bad FILE writes refused lines to a file and continues"
        }
        // Posted again, a job without a uuid would be there twice.
        if failure.status == .outcomeUnknown { failure.message += "; this may post lines without a uuid twice" }
        return failure
    }
}
