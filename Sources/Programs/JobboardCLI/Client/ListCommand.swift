import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard

/// `jobboard list`.
struct ListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List jobs by priority, then in posting order.",
        discussion: """
            Lists unclaimed and claimed jobs unless you specify a state. The list is read page by page, so a job that changes in \
            the meantime may appear in its old or new state. See Docs/Filters.md for the filter syntax.

            Examples:
              jobboard list --state claimed --owner worker-7
              jobboard list 'state=trashed name^=re failures>=3 failure~timeout' --limit 20 -o id
            """)

    private static let pageSize = 1000

    @OptionGroup var filter: FilterArgument

    @Option(help: ArgumentHelp("Only jobs in this state; can be repeated.", valueName: "state"))
    var state: [JobState] = []

    @Option(help: ArgumentHelp("Only jobs claimed by this owner.", valueName: "name"))
    var owner: String?

    @Option(help: ArgumentHelp("Only jobs with this name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("Maximum number of jobs.", valueName: "number"))
    var limit: Int?

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if let limit, limit < 1 { throw ValidationError("--limit must be at least 1") }
    }

    /// The jobs wanted. A board that the filter names goes before `--board`.
    func query() throws(JobboardError) -> JobsQuery {
        let options = [.state(JobStates(state)), owner.map { .owner($0) }, name.map { .name($0) }] as [JobFilter.Term?]
        let filter = try filter.read(adding: options.compactMap(\.self))
        return JobsQuery(board: filter.board ?? board.board, filter: filter, limit: min(limit ?? .max, Self.pageSize))
    }

    func run() async throws {
        let (query, most) = (try query(), limit ?? .max)
        try await cluster.withClient(board: query.board) { client in
            var printer = JobPrinter(output.format, isList: true)
            var count = 0
            for try await job in client.jobs(matching: query, consistency: stale ? .stale : .linearizable) {
                try printer.add(job)
                count += 1
                if count == most { break }
            }
            try printer.finish()
        }
    }
}
