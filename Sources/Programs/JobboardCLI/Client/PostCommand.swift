import WireFormat
import ArgumentParser
import BoardRules
import CommandSupport
import FoundationEssentials
import Glibc
import Jobboard

/// `jobboard post`.
struct PostCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "post",
        abstract: "Post a job, or a file of jobs.",
        discussion: """
            When the command returns, the job is durable on a majority of the cluster's disks.

            Examples:
              jobboard post resize --details '{"width":640}'
              jobboard post nightly-report --key report-2026-03-01 --priority high --delay 5m --max-run 1h
              jobboard post publish --group customer:7 --after 0b8a7a3e-4a3c-4e0e-9d7a-5d2f6f1c9b42
              jobboard post --from jobs.csv             JSON, CSV or TSV; "-" reads standard input
              jobboard post resize --from sizes.csv     the rows need no name; a table's header is its first line

            The file has JSON objects, alone or in arrays, or a table with a header row. Required: \(keys(required: true)). \
            Optional: \(keys(required: false)), and "board", which --board overrides. A table's other columns become strings in \
            the details. The other keys that 'jobboard list -o jsonl' prints are ignored, so its output can be posted to \
            another cluster; 'jobboard board copy' copies more, such as policies and schedules.

            Options such as --priority are defaults for all rows, and --details adds the keys that a row's details lack. With a \
            name, the other keys of JSON rows go into the details too, and so does a row's own "name" if it differs. But a row \
            is refused if it is plainly another job: it has only a job's keys, among them "details" or one such as \
            "max_failures". A key that only the board sets, such as "owner", becomes a detail only if another key of this or \
            an earlier row does. --uuid, --key and --idempotency-key are refused with --from, and a "schedule" key can't make a \
            job repeat.

            Posting a listing drops each job's finished parents, and the checkpoint of a job without steps. Steps that it shows \
            only in the checkpoint are dropped too, with a note. --keep-state has the limits of 'jobboard board copy', and also \
            refuses all callers and children, and a listing with "omitted_steps".

            Posting the same uuid with the same content again has no effect, so a file with uuids can be posted again after an \
            interruption. Lines are posted in order until one is refused; the error names the line to continue from. With \
            --skip-bad, refused lines are written to a new file instead, and the exit code is 4 if there are any. With -o, the \
            posted jobs are printed; -o id prints their uuids.

            If --after-group names an unknown group or closes a cycle, the post succeeds with a warning. The search for cycles \
            needs the role read, and gives up on large workflows.

            --on-conflict replace also overwrites the traceparent and --on-trash, removes a delay or expiry that the post \
            lacks, and clears the job's failures, lost claims, progress, checkpoint and steps. replace and extend-delay are \
            refused unless the job is unclaimed and not suspended. A refusal affects all jobs of the request, and one key twice \
            in a request acts like two posts. If a timed key has outlasted its job, the answer has "gone":true.

            A job of --after must still be kept, or come earlier in the same request; if it is a duplicate there, the key's \
            holder takes its place. A job can expire while it waits for others. If it expires while claimed, it is trashed only \
            if that claim ends without a consume. Posting a uuid that is only in the archive creates a new job.

            Names, keys and owners can't contain control characters, and their equivalent Unicode spellings are equal.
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
            "What to do if another job holds the key: same (post nothing), refuse, replace (its details, priority, delay and "
                + "expiry), or extend-delay (restart its delay and expiry).", valueName: "what"))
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

    @Option(help: ArgumentHelp("With --from: windows-1252 or latin1. UTF-8, UTF-16 and UTF-32 are detected.", valueName: "name"))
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
                    // Nodes of 0.1.0 have no roles to tell.
                    let trashing = AccessRule("keep posted jobs in the trash", .admin, .callersBoards)
                    posting.trashRefusal = try? await client.grant().refusal(of: trashing)
                    posting.trash = { try await client.trashUnlessGone($0.id, because: $1, board: $0.board) }
                    posting.workflows = ListedWorkflows(client: client, overridesBoard: overridesBoard)
                }
                try await posting.run()
            }
        }
        try await cluster.withClient(board: board.board, key: idempotency.key) { client in
            let posted = try await client.post(withDependencies(job, client))
            try JobPrinter.printOne(posted.job, duplicate: posted.duplicate, output.format)
            if let warning = CancelledJobs.warning(about: posted) { return Console.warn(warning) }
            // Only on a terminal, since cron mails any output.
            if posted.duplicate, Console.isErrorTerminal { Console.note("this job already exists; nothing was posted") }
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

    private static func keys(required: Bool) -> String {
        JobField.inputs.filter { $0.isRequired == required }.map { "\"\($0.key)\"" }.joined(separator: ", ")
    }

    private func newJob() throws -> NewJob {
        var job = try fields.newJob(named: name ?? "", id: uuid)
        if uuid == nil { job.generate(job.id.ofPlainPost) }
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
