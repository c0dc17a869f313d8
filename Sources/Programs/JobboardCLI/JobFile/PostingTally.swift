import BoardRules
import CommandSupport
import Jobboard
import Primitives

/// Counts what became of a file's jobs, and tells the user.
struct PostingTally {
    /// At most this many refused jobs are reported individually.
    private static let maxListedRefusals = 10

    let path: String
    let refused: RefusedLines?
    /// The number of jobs that are dealt with, and the line after them.
    var done: Int
    var nextLine = 1
    var bar = ProgressBar()
    private var counts = (posted: 0, duplicates: 0, refused: 0)
    private var losses: [FiledJob.Loss: Int] = [:]
    /// The jobs that were posted after an unknown group, and one such group.
    private var unawaited = (jobs: 0, group: "")
    /// The jobs that expire before their delay ends, and one of them.
    private var expiring: (jobs: Int, example: Job?) = (0, nil)
    private let start = ContinuousClock.now

    init(path: String, refused: RefusedLines?, done: Int) { (self.path, self.refused, self.done) = (path, refused, done) }

    static func name(of path: String) -> String { path == "-" ? "standard input" : path }

    static func count(_ number: Int, _ noun: String) -> String {
        "\(Figures.grouped(number)) \(noun)\(number == 1 ? "" : "s")"
    }

    mutating func add(_ answers: [PostedJob], _ lost: [FiledJob.Loss]) {
        let duplicates = answers.count(where: \.duplicate)
        counts.posted += answers.count - duplicates
        counts.duplicates += duplicates
        for answer in answers where !answer.duplicate && answer.job.isAfterUnknownGroup {
            unawaited = (unawaited.jobs + 1, answer.job.parentGroup ?? "")
        }
        for answer in answers where !answer.duplicate && answer.job.expiresUnseen { expiring = (expiring.jobs + 1, answer.job) }
        for loss in lost { losses[loss, default: 0] += 1 }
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

    /// Throws if any job was refused.
    func finish(notes: [String]) throws(CommandFailure) {
        let (posted, duplicates) = (Self.count(counts.posted, "job"), Self.count(counts.duplicates, "duplicate"))
        Console.note("posted \(posted) (\(duplicates)) in \(Figures.fixed(seconds, 1)) s, \(rate)")
        for note in notes { Console.note(Console.printable(note)) }
        for loss in FiledJob.Loss.allCases {
            if let count = losses[loss] { Console.note("\(Self.count(count, "job")) \(loss.rawValue)") }
        }
        if unawaited.jobs > 0 {
            let jobs = Self.count(unawaited.jobs, "job")
            Console.warn("\(jobs) will not wait for \"after_group\": no job is known in that group, such as \(unawaited.group)")
        }
        if let job = expiring.example, let example = JobHints.expiry(of: job) {
            Console.warn("\(Self.count(expiring.jobs, "job")) will expire; for example, \(example)")
        }
        if losses[.conflict] != nil { throw CommandFailure(.refused, code: "duplicate", "not all listed jobs were copied") }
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
            let (word, hasDash) = (name.map { " " + ShellWord.quoted($0) } ?? "", ShellWord.hasDash(name ?? ""))
            let post = hasDash ? "post --from - --\(word)" : "post\(word) --from -"
            let command = "tail -n +\(nextLine) \(ShellWord.path(path)) | jobboard \(post)"
            if path != "-" { failure.message += ": \(command) (with the same options)" }
        } else {
            failure.message += "; the first \(done) jobs are posted; continue with --skip \(done)"
        }
        if refused == nil, [.usage, .refused].contains(failure.status), failure.code != "usage" {
            failure.message += "; --skip-bad FILE writes refused lines to a file and continues"
        }
        // Posted again, a job without a uuid would be there twice.
        if failure.status == .outcomeUnknown { failure.message += "; this may post lines without a uuid twice" }
        return failure
    }
}
