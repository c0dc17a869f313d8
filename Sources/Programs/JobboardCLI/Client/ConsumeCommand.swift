import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard consume`.
struct ConsumeCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "consume",
        abstract: "Mark a claimed job as complete.",
        discussion: """
            With --fence the command is safe to retry: as long as the job is remembered, the output is the same and the first \
            result is kept. Pass a large result through a pipe or as @FILE, since Linux limits an argument to 128 KiB.

            Examples:
              jobboard consume 0b8a7a3e --who me --fence 812
              ./resize.sh | jobboard consume 0b8a7a3e --who me --result -
              jobboard consume 0b8a7a3e --who me --post '{"name":"publish"}'

            Manual: Docs/Recipes.md#follow-up-jobs, Docs/Commands/Workers.md#results-and-failures
            """)

    @OptionGroup var credential: CredentialOptions

    @Option(help: ArgumentHelp("The result to store with the job.", valueName: "JSON|@FILE|-"))
    var result: String?

    @Option(
        name: .customLong("post"), parsing: .singleValue,
        help: ArgumentHelp(
            "A job to post to the same board in the same step, as in 'jobboard post --from'; can be repeated.",
            valueName: "JSON|@FILE"))
    var posts: [String] = []

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try folder?.requireNoEnding()
        folder?.clear(.refused)
        do {
            try await consume()
        } catch let error as JobboardError where error.code == .tooLarge || error.code == .invalidArgument && !posts.isEmpty {
            noteRefusal(error.message)
            throw error
        }
    }

    private var folder: RunFolder? { RunFolder.inherited(for: credential.job, fence: credential.fence) }

    /// Tells `jobboard work` that another run would end the same way. That is not so for broken JSON, which a pipe from a failed
    /// program also gives.
    private func noteRefusal(_ reason: String) { try? folder?.add([Console.printable(reason)], to: .refused) }

    private func holdIfUnfinished(_ client: JobboardClient) async throws {
        guard let run = ScriptRun(holding: credential, client), let reason = try await run.prepareToConsume(claimed: nil) else {
            return
        }
        defer { folder?.endScript(isInStep: run.isInStep) }
        throw run.hold(reason)
    }

    private func consume() async throws {
        var json: [UInt8]?
        if let result { json = try JSONArgument.read(result, option: "--result") { noteRefusal("--result is too large") } }
        let followUps = try followUps()
        let job: Job
        do {
            job = try await cluster.withClient(board: board.board) { client in
                try await holdIfUnfinished(client)
                return try await (idempotency.key.map(client.withIdempotencyKey) ?? client).consume(
                    credential.job, worker: credential.who, fence: credential.fence, resultJSON: json, followUps: followUps
                )
            }
        } catch let error as JobboardError where error.code == .notClaimed && folder != nil {
            try folder?.add([json.map { String(decoding: JSONSyntax.compacted($0), as: UTF8.self) } ?? "null"], to: .lateResult)
            throw error
        } catch var error as JobboardError where error.code == .notClaimed && credential.fence == nil {
            let advice: String? = try? await cluster.withClient(board: board.board) { client in
                try await JobHints.wayToConsume(client.job(credential.job, timeout: .seconds(1)), as: credential.who)
            }
            error.message += advice ?? ""
            throw error
        }
        try JobPrinter.printOne(job, output.format)
    }

    /// With a fence, their ids are the same each time, so that the command can be repeated.
    func followUps() throws -> [NewJob] {
        try posts.enumerated().map { index, argument in
            var job = try JSONArgument.job(argument, option: "--post") { noteRefusal("--post is too large") }
            if let fence = credential.fence { job.deriveID(from: credential.job, fence: fence, index: index) }
            return job
        }
    }
}
