import ArgumentParser
import BoardRules

/// The jobs that a subcommand of `bulk` is about: `FILTER` or `--all`.
struct BulkSelection: ParsableArguments {
    @OptionGroup var filter: FilterArgument

    @Flag(help: "Select every job that the command can change, instead of using a filter.")
    var all = false

    @OptionGroup var options: BulkOptions

    func validate() throws {
        // An empty shell variable in place of the filter must not stand for everything.
        let isEmpty = filter.filter.allSatisfy { $0.allSatisfy(\.isWhitespace) }
        if isEmpty != all { throw ValidationError("specify a filter such as 'name=resize', or --all") }
    }

    func request(_ action: BulkAction) throws(JobboardError) -> BulkRequest { try options.request(action, on: filter.read()) }

    func run(_ action: BulkAction, withDependants: Bool = false, reset: StepReset? = nil) async throws {
        try await options.run(request(action), withDependants: withDependants, reset: reset)
    }
}
