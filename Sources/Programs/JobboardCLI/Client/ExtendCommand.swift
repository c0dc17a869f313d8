import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard extend`.
struct ExtendCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "extend",
        abstract: "Extend the lease of a claim.",
        discussion: """
            The new lease counts from now, so without --lease it may shorten a long one. No claim outlasts its job's --max-run. \
            While a script replays its steps, --progress is ignored.

            Examples:
              jobboard extend 0b8a7a3e --who me --fence 812 --lease 5m
              jobboard extend "$JOBBOARD_JOB" --fence "$JOBBOARD_FENCE" \\
                --checkpoint '{"next_row":5000}'

            Manual: Docs/Recipes.md#progress-and-checkpoints
            """)

    @OptionGroup var credential: CredentialOptions

    @Option(help: ArgumentHelp("New lease, counted from now.", valueName: "duration"))
    var lease: Duration?

    @Option(
        help: ArgumentHelp(
            "Progress so far, kept with the job for its next owner. At most 1 KiB.", valueName: "JSON|@FILE|-"))
    var progress: String?

    @Option(
        help: ArgumentHelp(
            "State to continue from, which comes with each later claim of the job. At most 64 KiB.", valueName: "JSON|@FILE|-"))
    var checkpoint: String?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if progress == "-", checkpoint == "-" {
            throw ValidationError("--progress and --checkpoint can't both be standard input")
        }
    }

    func run() async throws {
        let json = try JSONArgument.read(ifGiven: progress, option: "--progress")
        let saved = try JSONArgument.read(ifGiven: checkpoint, option: "--checkpoint")
        let job = try await cluster.withClient(board: board.board) { client in
            let run = ScriptRun(holding: credential, client)
            if saved != nil { try await run?.finishOutput() }
            return try await (idempotency.key.map(client.withIdempotencyKey) ?? client).extend(
                credential.job, worker: credential.who, fence: credential.fence, lease: lease,
                progressJSON: run?.folder?.dropsProgress == true ? nil : json,
                checkpoint: saved == Array("null".utf8) ? nil : saved)
        }
        try JobPrinter.printOne(job, output.format)
        if let note = Self.note(lease: lease, session: job.session) { Console.note(note) }
    }

    /// Why the requested lease is ignored. This is not an error: a script need not know how its job was claimed.
    static func note(lease: Duration?, session: UInt64?) -> String? {
        guard lease != nil, let session else { return nil }
        return "--lease has no effect: this claim lasts as long as session \(session), which owns it"
    }
}
