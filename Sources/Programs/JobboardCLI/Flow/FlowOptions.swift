import ArgumentParser
import CommandSupport
import Jobboard

/// The options that all commands about groups and schedules share.
struct FlowOptions: ParsableArguments {
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func withFlow(_ body: (FlowControl) async throws -> Void) async throws {
        try await cluster.withClient(board: board.board) { try await body($0.flowControl()) }
    }
}

/// The same for commands that change something. It does not contain `FlowOptions`, since parsing takes several times as long
/// with each level of nesting.
struct FlowChangeOptions: ParsableArguments {
    @OptionGroup var confirmation: ConfirmationOptions
    @OptionGroup var idempotency: IdempotencyOptions
    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    var format: OutputFormat { output.format }

    func withFlow(_ body: (FlowControl) async throws -> Void) async throws {
        try await cluster.withClient(board: board.board, key: idempotency.key) { try await body($0.flowControl()) }
    }

    /// Whether to go on. Only a deed that `destroys` something needs the user's confirmation.
    func allows(_ deed: String, destroys: Bool = false) throws(CommandFailure) -> Bool {
        guard destroys || confirmation.dryRun else { return true }
        return try confirmation.allows("\(deed) on board \(board.board)")
    }
}
