import ArgumentParser
import BoardRules
import CommandSupport
import Foundation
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
              jobboard post nightly-report --key report-2026-03-01 --priority high --delay 5m
              jobboard post --from jobs.ndjson          one job per line; "-" reads standard input

            Each line of such a file is a job as JSON: "name" is required; "uuid", "details", "priority", "key", "key_until", \
            "key_for_ms", "on_conflict", "book", "not_before", "delay_ms", "expires_after_ms", "lease_ms", "max_failures", \
            "max_lost_claims", "tags" and "traceparent" are optional. Other keys that 'jobboard list -o jsonl' prints are \
            ignored, so that its output can be posted to another cluster. \
            Posting the same uuid with the same content again has no effect, so a file with uuids can be posted again after an \
            interruption. Lines are posted in their order, up to the first that is refused; the message names the line to \
            continue from. With --skip-bad, refused lines are written to a new file instead; the exit code is 4 if there are \
            any. With -o, the posted jobs are printed: -o id gives their uuids.
            """)

    @Argument(help: ArgumentHelp("The job's name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("The job's details.", valueName: "JSON|@FILE|-"))
    var details: String?

    @Option(help: ArgumentHelp("The job's id; random by default.", valueName: "uuid"))
    var uuid: JobID?

    @Option(help: ArgumentHelp("The logbook that the job points to.", valueName: "UUID:NAME"))
    var book: JobBook?

    @Option(help: ArgumentHelp("While a job with this key is on the board, no second one is posted.", valueName: "key"))
    var key: String?

    @Option(
        help: ArgumentHelp(
            "When another job can have the key: \"claimed\", \"ended\" (the default), a time, or a duration after the post.",
            valueName: "when"))
    var keyUntil: KeyHolding?

    @Option(
        help: ArgumentHelp(
            "What to do if another job has the key: same (post nothing), refuse, replace (its details, priority and delay), or "
                + "extend-delay (let it wait again).", valueName: "what"))
    var onConflict: KeyConflict?

    @Option(
        name: .customLong("tag"), parsing: .singleValue,
        help: ArgumentHelp("A word to find the job by; can be repeated up to 8 times.", valueName: "tag"))
    var tags: [String] = []

    @Option(help: ArgumentHelp("very-high, high, normal, low or very-low.", valueName: "priority"))
    var priority: JobPriority?

    @Option(help: ArgumentHelp("Delay before the job can be claimed.", valueName: "duration"))
    var delay: Duration?

    @Option(help: ArgumentHelp("Not claimable before this time (RFC 3339).", valueName: "time"))
    var notBefore: JobTimestamp?

    @Option(help: ArgumentHelp("Trashed if still unclaimed after this time.", valueName: "duration"))
    var expiresAfter: Duration?

    @Option(help: ArgumentHelp("The lease of claims that don't specify one.", valueName: "duration"))
    var lease: Duration?

    @Option(help: ArgumentHelp("Trashed after this number of failures.", valueName: "number"))
    var maxFailures: Int?

    @Option(
        help: ArgumentHelp(
            "Trashed after this many claims whose lease expired; 0: never. Default: \(NewJob.defaultMaxLostClaims).",
            valueName: "number"))
    var maxLostClaims: Int?

    @Option(help: ArgumentHelp("Post the jobs of this file, one per line (\"-\": standard input).", valueName: "file.ndjson"))
    var from: String?

    @Option(help: ArgumentHelp("With --from: number of jobs posted at once, all or none of them.", valueName: "number"))
    var batch = 500

    @Option(
        help: ArgumentHelp("With --from: write refused lines to this new file, and continue.", valueName: "file"))
    var skipBad: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if from != nil {
            let single: [Any?] = [
                name, details, uuid, book, key, priority, delay, notBefore, expiresAfter, lease, maxFailures, maxLostClaims,
                keyUntil, onConflict, idempotency.key,
            ]
            if !tags.isEmpty || single.contains(where: { $0 != nil }) {
                throw ValidationError("--from excludes the options for a single job: the file has everything about its jobs")
            }
        } else if skipBad != nil {
            throw ValidationError("--skip-bad goes with --from")
        } else if name == nil {
            throw ValidationError("name the job, or give a file with --from")
        }
        if (maxFailures ?? 1) < 1 { throw ValidationError("--max-failures must be at least 1; leave it out for no limit") }
        if (maxLostClaims ?? 0) < 0 { throw ValidationError("--max-lost-claims can't be negative; 0 means no limit") }
        if !(1...4096).contains(batch) { throw ValidationError("--batch must be from 1 to 4096") }
    }

    func run() async throws {
        if let from {
            let refused = try skipBad.map { path throws(CommandFailure) in try RefusedLines(path: path) }
            return try await cluster.withClient(board: board.board) { client in
                let printer = output.output.map { JobPrinter($0, isList: true) }
                let posting = JobFilePosting(
                    path: from, batchSize: batch, send: { jobs in try await client.post(jobs) }, refused: refused,
                    printer: printer)
                try await posting.run()
            }
        }
        let job = try newJob()
        let posted = try await cluster.withClient(board: board.board, key: idempotency.key) { try await $0.post(job) }
        try JobPrinter.printOne(posted.job, duplicate: posted.duplicate, output.format)
        // For people: cron sends a mail about each line.
        if posted.duplicate, Console.isErrorTerminal { Console.note("no new job was posted, since this one exists already") }
    }

    private func newJob() throws -> NewJob {
        var job = NewJob(id: uuid, name: name ?? "", priority: priority ?? .normal)
        if let details { job.details = try JSONArgument.read(details, option: "--details") }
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
        job.expiresAfter = expiresAfter
        job.lease = lease
        job.maxFailures = maxFailures
        job.maxLostClaims = maxLostClaims
        job.tags = tags
        job.traceparent = ProcessInfo.processInfo.environment["TRACEPARENT"].flatMap { $0.isEmpty ? nil : $0 }
        return job
    }
}
