import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard signal`.
struct SignalCommand: AsyncParsableCommand, JobCommand {
    static let configuration = CommandConfiguration(
        commandName: "signal",
        abstract: "Send a signal to a job.",
        usage: "jobboard signal <id> <name> [<options>]\njobboard signal --key <key> <name> [<options>]",
        discussion: """
            The signal stays in the job's inbox until its oldest wait for that name takes it. If the job has ended or its inbox \
            is full, the exit code is 4.

            Examples:
              jobboard signal 0b8a7a3e approval --value '{"by":"ann"}'
              jobboard signal --key order-7 paid --idempotency-key payment-812

            Manual: Docs/Workflows.md#signals
            """)

    @OptionGroup var signal: SignalOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard signal.words.count == (signal.key == nil ? 2 : 1) else {
            throw ValidationError("specify a job id or --key, and then the signal's name")
        }
    }

    func run() async throws {
        try RunFolder.requireStep(for: "signal")
        let json = try signal.json()
        let (target, board) = try await signal.target(of: self)
        let job = try await cluster.withClient(board: board, key: idempotency.key) {
            try await $0.signal(target, signal.name, json: json)
        }
        try JobPrinter.printOne(job, output.format)
    }
}
