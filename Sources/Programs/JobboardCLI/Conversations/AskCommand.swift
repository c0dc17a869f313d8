import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Primitives

/// `jobboard ask`.
struct AskCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "ask",
        abstract: "Send a request to a job, and print its answer as JSON.",
        usage: """
            jobboard ask <id> <name> [<options>]
            jobboard ask --key <key> <name> [<options>]
            jobboard ask --post <job> [--key <key>] <name> [<options>]
            """,
        discussion: """
            A request is a signal that the job answers. Exits with 11 if the job refuses it, with 12 if the job ends or is \
            trashed without answering, and with 7 if there is no answer within --for. Asking again with the same \
            --idempotency-key resumes the wait.

            Examples:
              jobboard ask 0b8a7a3e total --for 10s
              jobboard ask --post chat --key chat:7 say --value '"hello"'

            Manual: Docs/Conversations.md#requests
            """)

    @OptionGroup var signal: SignalOptions

    @Option(
        help: ArgumentHelp(
            "The job to post if none holds the key, as with 'jobboard post --signal': its name, or the whole job.",
            valueName: "name|JSON|@FILE"))
    var post: String?

    @Option(name: .customLong("for"), help: ArgumentHelp("How long to wait. Default: forever.", valueName: "duration"))
    var limit: Duration?

    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard signal.words.count == (signal.key == nil && post == nil ? 2 : 1) else {
            throw ValidationError("specify a job id, --key or --post, and then the request's name")
        }
    }

    func run() async throws {
        try RunFolder.requireStep(for: "ask")
        let request: String = idempotency.key ?? "\(JobID.random())"
        let resuming = "to resume, repeat this command with --idempotency-key \(ShellWord.quoted(request))"
        do {
            let answer = try await ask(request)
            try ScriptRun.print(json: answer.isEmpty ? Array("null".utf8) : answer)
        } catch let error as RequestRefused {
            throw CommandFailure(.requestRefused, code: "request_refused", Console.printable(error.description))
        } catch let error as RequestUnanswered {
            throw CommandFailure(.unanswered, code: error.isTrashed ? "trashed" : "unanswered", error.description)
        } catch let error as RequestTimedOut {
            throw CommandFailure(.nothingToClaim, code: "not_answered", "job \(error.job) has not answered yet; \(resuming)")
        } catch var error as JobboardError where error.isRetriable || error.outcome != .notApplied {
            error.message += error.code == .notFound ? "; its job may have been purged" : "; \(resuming)"
            throw error
        }
    }

    private func ask(_ request: String) async throws -> [UInt8] {
        let json = try signal.json()
        let job = try post.map(newJob)
        let (target, board) = job == nil ? try await signal.target(of: self) : (.key(""), board.board)
        return try await cluster.withClient(board: board, key: idempotency.key) { client in
            if let job {
                try await client.post(job, withSignal: signal.name, json: json, request: request)
            } else {
                try await client.signal(target, signal.name, json: json, request: request)
            }
            do {
                return try await client.answerJSON(toRequest: request, within: limit)
            } catch var error as JobboardError {
                // Some exit codes would say that nothing was done.
                error.outcome = .applied
                throw error
            }
        }
    }

    private func newJob(_ argument: String) throws -> NewJob {
        var job = try JSONArgument.job(namedBy: argument, option: "--post")
        if let key = signal.key { job.key = key }
        job.inheritTrace()
        return job
    }
}
