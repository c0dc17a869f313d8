import ArgumentParser
import CommandSupport
import Jobboard

/// The options that all commands about groups and schedules share.
struct FlowOptions: ParsableArguments {
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func withFlow(key: String? = nil, _ body: (FlowControl) async throws -> Void) async throws {
        try await cluster.withClient(board: board.board, key: key) { try await body($0.flowControl()) }
    }
}

/// The same for commands that change something.
struct FlowChangeOptions: ParsableArguments {
    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var shared: FlowOptions

    var format: OutputFormat { shared.output.format }

    func withFlow(_ body: (FlowControl) async throws -> Void) async throws {
        try await shared.withFlow(key: idempotency.key, body)
    }

    /// Whether to go on. Only a deed that `destroys` something needs the user's confirmation.
    func allows(_ deed: String, destroys: Bool = false) throws(CommandFailure) -> Bool {
        guard destroys || confirmation.dryRun else { return true }
        return try confirmation.allows("\(deed) on board \(shared.board.board)")
    }
}
