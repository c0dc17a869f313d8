import ArgumentParser
import BoardRules
import CommandSupport
import FoundationEssentials
import Glibc
import Jobboard
import WireFormat

/// `jobboard post`.
struct PostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "post",
        abstract: "Post a job, or a file of jobs.",
        discussion: """
            When the command returns, the job is durable on a majority of the cluster's disks. --from reads JSON, CSV or TSV, \
            and stops at the first line that is refused.

            Examples:
              jobboard post resize --details '{"width":640}'
              jobboard post report --key report-7 --priority high --delay 5m
              jobboard post --from jobs.csv

            Manual: Docs/Jobs.md, Docs/Values.md#job-files, Docs/JobRules.md#keys
            """)

    @Argument(help: ArgumentHelp("The job's name. With --from: the name of all its jobs.", valueName: "name"))
    var name: String?

    @OptionGroup var fields: NewJobOptions

    @Option(help: ArgumentHelp("The job's id; random by default.", valueName: "uuid"))
    var uuid: JobID?

    @Option(help: ArgumentHelp("The logbook that the job points to.", valueName: "UUID:NAME"))
    var book: JobBook?

    @Option(help: ArgumentHelp("A deduplication key, which only one job on the board can hold at a time.", valueName: "key"))
    var key: String?

    @Option(
        help: ArgumentHelp(
            "When another job can take the key: \"claimed\", \"ended\" (the default), a time, or a duration after the post.",
            valueName: "when"))
    var keyUntil: KeyHolding?

    @Option(help: ArgumentHelp("What to do if another job holds the key. The default, same, posts nothing.", valueName: "what"))
    var onConflict: KeyConflict?

    @Option(help: ArgumentHelp("Delay before the job can be claimed.", valueName: "duration"))
    var delay: Duration?

    @Option(help: ArgumentHelp("Not claimable before this time (RFC 3339).", valueName: "time"))
    var notBefore: JobTimestamp?

    @Option(
        help: ArgumentHelp(
            "With replace or extend-delay: the longest that the job is delayed after its first post.", valueName: "duration"))
    var maxDelay: Duration?

    @Option(
        parsing: .singleValue,
        help: ArgumentHelp("A job that must be consumed first; can be repeated up to 64 times.", valueName: "id"))
    var after: [TypedID] = []

    @Option(help: ArgumentHelp("Another group, all of whose jobs must have left the board first.", valueName: "group"))
    var afterGroup: String?

    @Option(
        help: ArgumentHelp(
            "If one of those jobs is trashed: trash this job too (the default), run it, or wait for a restore.", valueName: "rule"
        ))
    var afterFailed: FailedDependency?

    @Option(
        help: ArgumentHelp("Post the jobs of this file (\"-\": standard input).", valueName: "file"),
        completion: .file())
    var from: String?

    @Option(help: ArgumentHelp("With --from: the number of jobs in each atomic batch.", valueName: "number"))
    var batch = 500

    @Option(
        help: ArgumentHelp("With --from: write refused lines to this new file, and continue.", valueName: "file"),
        completion: .file())
    var skipBad: String?

    @Option(help: ArgumentHelp("With --from: skip this many jobs, to continue after an error.", valueName: "number"))
    var skip = 0

    @Option(
        help: ArgumentHelp("With --from: windows-1252 or latin1. UTF-16 and UTF-32 need a byte order mark.", valueName: "name"))
    var encoding: String?

    @Flag(
        help: ArgumentHelp(
            "With --from: keep listed jobs that were trashed in the trash, keep the steps of 'list --with-steps', and leave out "
                + "complete jobs. Stop workers first."))
    var keepState = false

    @Flag(help: "With a name and --from: each whole row is a job's details, even columns such as key and priority.")
    var asDetails = false

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if from != nil {
            if uuid != nil || key != nil || idempotency.key != nil {
                throw ValidationError("--uuid, --key and --idempotency-key are for a single job; give each row a uuid or key")
            }
            if from == "-", fields.details == "-" || fields.onTrashDetails == "-" {
                throw ValidationError("the file and the details can't both be standard input")
            }
        } else if skipBad != nil {
            throw ValidationError("--skip-bad requires --from")
        } else if skip != 0 || keepState {
            throw ValidationError("--skip and --keep-state require --from")
        } else if name == nil {
            throw ValidationError("missing job name; specify one, or a file with --from")
        }
        if asDetails, from == nil || name == nil { throw ValidationError("--as-details requires a job name and --from") }
        if skip < 0 { throw ValidationError("--skip can't be negative") }
        if let encoding, TextDecoder.Encoding(name: encoding) == nil, !encoding.lowercased().hasPrefix("utf") {
            throw ValidationError("--encoding must be utf-8, windows-1252 or latin1; convert others with iconv")
        }
        if !(1...4096).contains(batch) { throw ValidationError("--batch must be from 1 to 4096") }
    }

    func run() async throws {
        try RunFolder.requireStep(for: "post")
        let job = try newJob()
        if let from {
            let refused = try skipBad.map { path throws(CommandFailure) in try RefusedLines(path: path) }
            return try await cluster.withClient(board: board.board) { client in
                let printer = output.output.map { JobPrinter($0, isList: true) }
                let overridesBoard = BoardOptions.isGiven
                let defaults = try await hasJobOptions ? JobDefaults(template: withDependencies(job, client)) : nil
                var posting = JobFilePosting(
                    path: from, batchSize: batch, send: { try await client.post($0, board: overridesBoard ? nil : $1) },
                    refused: refused, printer: printer, encoding: encoding.flatMap(TextDecoder.Encoding.init) ?? .utf8,
                    rules: RowRules(name: name, isAllDetails: asDetails, defaults: defaults), skipped: skip)
                if keepState {
                    let trashing = AccessRule("keep posted jobs in the trash", .admin, .callersBoards)
                    posting.trashRefusal = try await client.grant().refusal(of: trashing)
                    posting.trash = { try await client.trashUnlessGone($0.id, because: $1, board: $0.board) }
                    posting.workflows = ListedWorkflows(client: client, overridesBoard: overridesBoard)
                }
                try await posting.run()
            }
        }
        try await cluster.withClient(board: board.board, key: idempotency.key) { client in
            let posted: PostedJob
            do {
                posted = try await client.post(withDependencies(job, client))
            } catch var error as JobboardError where error.code == .paused {
                if let way = await WaitHints.wayToResume(.posts, of: job.name, client) { error.message += "; " + way }
                throw error
            }
            try JobPrinter.printOne(posted.job, duplicate: posted.duplicate, output.format)
            if let warning = CancelledJobs.warning(about: posted) { return Console.warn(warning) }
            if let warning = JobHints.expiry(of: posted.job) { Console.warn(warning) }
            let readsInput = fields.details == "-" || fields.onTrashDetails == "-"
            // Only on a terminal, since cron mails any output.
            if posted.duplicate, Console.isErrorTerminal {
                if onConflict == nil, let warning = JobHints.merge(of: job, into: posted, isRepeatable: !readsInput) {
                    return Console.warn(warning)
                }
                Console.note("this job already exists; nothing was posted")
            }
            if !posted.duplicate, let warning = await GroupWait.warning(about: posted.job, client) { Console.warn(warning) }
        }
    }

    private var hasJobOptions: Bool {
        let options: [Any?] = [book, delay, notBefore, maxDelay, afterGroup, afterFailed, keyUntil, onConflict]
        return !fields.isEmpty || !after.isEmpty || options.contains { $0 != nil }
    }

    private func withDependencies(_ job: NewJob, _ client: JobboardClient) async throws -> NewJob {
        var job = job
        for id in after { job.after.append(try await id.completed(by: client)) }
        return job
    }

    private func newJob() throws -> NewJob {
        var job = try fields.newJob(named: name ?? "", id: uuid)
        job.book = book
        job.key = key
        switch keyUntil {
        case .until(let end): job.keyUntil = end
        case .lasting(let length): job.keyLasts = length
        case nil: break
        }
        job.onConflict = onConflict ?? .same
        job.delay = delay
        job.notBefore = notBefore
        job.maxDelay = maxDelay
        job.afterGroup = afterGroup
        job.afterFailed = afterFailed ?? .trash
        job.traceparent = ProcessInfo.processInfo.environment["TRACEPARENT"].flatMap { $0.isEmpty ? nil : $0 }
        return job
    }
}
