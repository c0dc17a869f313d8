import ArgumentParser
import BoardRules
import CommandSupport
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
              jobboard post chat --key chat:7 --signal say --value '"hello"'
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

    @Option(
        help: ArgumentHelp(
            "What to do if another job holds the key. The default is same if that job has this name, and else refuse.",
            valueName: "what"))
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
        help: ArgumentHelp(
            "Send this signal to the job that holds the key, or else to the new job. If that job completes without reading it, "
                + "the post starts a successor.", valueName: "name"))
    var signal: String?

    @Option(help: ArgumentHelp("With --signal: its value. At most 64 KiB.", valueName: "JSON|@FILE|-"))
    var value: String?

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

    /// Listings always keep their states. Scripts for 0.6.0 ask for that.
    @Flag(help: .hidden)
    var keepState = false

    @Flag(help: "With a name and --from: each whole row is a job's details, even columns such as key and priority.")
    var asDetails = false

    @Flag(help: "With a name and --from: columns such as key and priority set the jobs' options.")
    var asOptions = false

    @OptionGroup var copying: CopyOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if from != nil {
            if uuid != nil || key != nil || idempotency.key != nil {
                throw ValidationError("--uuid, --key and --idempotency-key are for a single job; give each row a uuid or key")
            }
            if from == "-", readsDetails {
                throw ValidationError("the file and the details can't both be standard input")
            }
        } else if skipBad != nil {
            throw ValidationError("--skip-bad requires --from")
        } else if skip != 0 || keepState || asOptions || copying.dropLostParents {
            throw ValidationError("--skip, --as-options and --drop-lost-parents require --from")
        } else if name == nil {
            throw ValidationError("missing job name; specify one, or a file with --from")
        }
        if signal != nil, from != nil { throw ValidationError("--signal and --from can't be used together") }
        if value != nil, signal == nil { throw ValidationError("--value requires --signal; the job's input is --details") }
        if value == "-", readsDetails { throw ValidationError("--value and the details can't both be standard input") }
        if asDetails, from == nil || name == nil { throw ValidationError("--as-details requires a job name and --from") }
        if asDetails, asOptions { throw ValidationError("--as-details and --as-options can't be used together") }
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
                    path: from, batchSize: batch, send: { try await client.post($0, board: $1) },
                    refused: refused, printer: printer, encoding: encoding.flatMap(TextDecoder.Encoding.init) ?? .utf8,
                    rules: RowRules(name: name, isAllDetails: asDetails, defaults: defaults), skipped: skip)
                posting.overridesBoard = overridesBoard
                posting.rules.allowsOptions = asOptions || onConflict != nil || keyUntil != nil
                posting.rules.knowsConflicts = onConflict != nil
                posting.listing = ListingCopy(
                    client: client, overridesBoard: overridesBoard, dropsLostParents: copying.dropLostParents)
                try await posting.run()
            }
        }
        let json = try JSONArgument.read(ifGiven: value, option: "--value") ?? []
        try await cluster.withClient(board: board.board, key: idempotency.key) { client in
            let posted: PostedJob
            do {
                let whole = try await withDependencies(job, client)
                posted =
                    if let signal { try await client.post(whole, withSignal: signal, json: json) } else {
                        try await client.post(whole)
                    }
            } catch var error as JobboardError where error.code == .paused {
                if let way = await WaitHints.wayToResume(.posts, of: job.name, client) { error.message += "; " + way }
                throw error
            }
            try JobPrinter.printOne(posted.job, duplicate: posted.duplicate, output.format)
            if let warning = CancelledJobs.warning(about: posted) { return Console.warn(warning) }
            if let warning = JobHints.expiry(of: posted.job) { Console.warn(warning) }
            // Only on a terminal, since cron mails any output.
            if posted.duplicate, signal == nil, Console.isErrorTerminal {
                if onConflict == nil, let warning = JobHints.merge(of: job, into: posted, isRepeatable: !readsDetails) {
                    return Console.warn(warning)
                }
                Console.note("this job already exists; nothing was posted")
            }
            if !posted.duplicate, let warning = await GroupWait.warning(about: posted.job, client) { Console.warn(warning) }
        }
    }

    private var readsDetails: Bool { fields.details == "-" || fields.onTrashDetails == "-" }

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
        job.chosenConflict = onConflict
        job.delay = delay
        job.notBefore = notBefore
        job.maxDelay = maxDelay
        job.afterGroup = afterGroup
        job.afterFailed = afterFailed ?? .trash
        job.inheritTrace()
        return job
    }
}
