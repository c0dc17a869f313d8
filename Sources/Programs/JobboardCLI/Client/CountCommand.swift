import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import WireFormat

/// `jobboard count`.
struct CountCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "count",
        abstract: "Count the jobs on a board.",
        discussion: """
            Counts unclaimed and claimed jobs unless you specify a state. Prints only the number, unless -o selects JSON.

            Examples:
              jobboard count --state unclaimed
              jobboard count 'state=trashed failure~timeout' -o json
              jobboard count details.customer=4711

            Manual: Docs/Values.md#filters, Docs/JobRules.md#reading-jobs
            """)

    @OptionGroup var filter: FilterArgument

    @Option(help: ArgumentHelp("Only jobs in these states, with commas between them.", valueName: "state"))
    var state: StateList?

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        let states = state?.states ?? []
        let wanted = try filter.read(adding: [.state(JobStates(states))])
        let consistency: ReadConsistency = stale ? .stale : .linearizable
        let count = try await cluster.withClient(board: wanted.board ?? board.board) { client in
            var count = 0
            if filter.filter.isEmpty {
                for state in states.isEmpty ? [nil] : Array(Set(states)) as [JobState?] {
                    count += try await client.count(state: state, consistency: consistency)
                }
            } else {
                var query = JobsQuery(board: wanted.board ?? board.board, filter: wanted, limit: 1000)
                query.isBrief = true
                if wanted.searchesDetails {
                    let search = JobSearch(client: client, query: query, consistency: consistency, boards: [query.board])
                    count = try await search.run(printing: nil)
                } else {
                    for try await _ in client.jobs(matching: query, consistency: consistency) { count += 1 }
                }
            }
            return count
        }
        try output.print(["\(count)"]) { $0.field("count", UInt64(count)) }
    }
}
