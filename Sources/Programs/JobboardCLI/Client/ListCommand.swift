import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import Primitives
import WireFormat

/// `jobboard list`.
struct ListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "List jobs by priority, then in posting order.",
        discussion: """
            Lists unclaimed and claimed jobs unless you specify a state. Complete jobs stay in memory only for a while; --stored \
            searches all that the cluster keeps on disk.

            Examples:
              jobboard list --state claimed --owner worker-7
              jobboard list 'state=trashed name^=re failure~timeout' --limit 20 -o id
              jobboard list 'running>=10m'
              jobboard list --stored tag=customer:7 -o jsonl
              jobboard list details.order=4711 -o id | jobboard cancel -

            Manual: Docs/Values.md#filters, Docs/JobRules.md#reading-jobs
            """)

    private static let pageSize = 1000

    @OptionGroup var filter: FilterArgument

    @Option(help: ArgumentHelp("Only jobs in these states, with commas between them; can be repeated.", valueName: "state"))
    var state: [StateList] = []

    @Option(help: ArgumentHelp("Only jobs claimed by this owner.", valueName: "name"))
    var owner: String?

    @Option(help: ArgumentHelp("Only jobs with this name.", valueName: "name"))
    var name: String?

    @Option(help: ArgumentHelp("Maximum number of jobs.", valueName: "number"))
    var limit: Int?

    @Flag(help: "List the most recently posted jobs first.")
    var newest = false

    @Flag(help: "List the complete jobs in the archive, with details and results, the most recently consumed first.")
    var stored = false

    @Flag(help: "Include the jobs' steps and signals in JSON, for 'post --from' and the checks of deployments.")
    var withSteps = false

    @Flag(help: "List the jobs of all boards.")
    var allBoards = false

    @Flag(help: "Allow a stale read from the contacted node, which may lag behind the leader.")
    var stale = false

    @OptionGroup var board: BoardOptions
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if let limit, limit < 1 { throw ValidationError("--limit must be at least 1") }
        if allBoards, BoardOptions.isTyped { throw ValidationError("--all-boards and --board can't be used together") }
    }

    /// The jobs wanted. A board that the filter names goes before `--board`.
    func query() throws(JobboardError) -> JobsQuery {
        let options =
            [.state(JobStates(state.flatMap(\.states))), owner.map { .owner($0) }, name.map { .name($0) }] as [JobFilter.Term?]
        let filter = try filter.read(adding: options.compactMap(\.self))
        var query = JobsQuery(board: filter.board ?? board.board, filter: filter, limit: min(limit ?? .max, Self.pageSize))
        query.isNewestFirst = newest
        query.isStored = stored
        query.isBrief = output.format == .id || output.format == .table
        return query
    }

    func run() async throws {
        let query = try query()
        let most = limit ?? .max
        if query.filter.searchesDetails { return try await search(query) }
        try await cluster.withClient(board: query.board) { client in
            var printer = JobPrinter(output.format, isList: true, showsBoards: allBoards)
            var count = 0
            var lost = [LostRange]()
            for board in try await boards(for: query, client) where count < most {
                var query = query
                query.board = board
                repeat {
                    let page = try await client.page(of: query, consistency: stale ? .stale : .linearizable)
                    for job in page.jobs.prefix(most - count) {
                        for job in withSteps ? try await client.withSteps([job]) : [job] { try printer.add(job, isRead: true) }
                        count += 1
                    }
                    lost.merge(page.lostRanges)
                    query.cursor = page.cursor
                } while query.cursor != nil && count < most
            }
            try printer.finish()
            LossNote.note(skipped: lost, asJSON: output.format == .json || output.format == .jsonl)
            if count == 0, let hint = await hint(query, client) { Console.note(Console.printable(hint)) }
        }
    }

    private func search(_ query: JobsQuery) async throws {
        try await cluster.withClient(board: query.board) { (client: JobboardClient) async throws -> Void in
            let boards: [String] = try await boards(for: query, client)
            let search = JobSearch(
                client: client, query: query, consistency: stale ? .stale : .linearizable, boards: boards, most: limit ?? .max,
                withSteps: withSteps, showsBoards: allBoards)
            _ = try await search.run(printing: output.format)
        }
    }

    /// The archive also has the jobs of boards that were removed, so it is asked for all at once where it can be.
    private func boards(for query: JobsQuery, _ client: JobboardClient) async throws(JobboardError) -> [String] {
        guard allBoards, query.filter.board == nil else { return [query.board] }
        // Nodes of 0.6.0 would take the name for that of an empty board.
        if stored, try await client.status().formats.cluster >= DataFormat.seven.rawValue {
            var first = JobsQuery(board: JobsQuery.allBoards, filter: JobFilter(), limit: 1)
            first.isStored = true
            first.isBrief = true
            do {
                _ = try await client.page(of: first, consistency: .stale)
                return [JobsQuery.allBoards]
            } catch {
                guard error.code == .unsupported else { throw error }
            }
        }
        return try await client.boardNames()
    }

    /// Why nothing may have matched.
    private func hint(_ query: JobsQuery, _ client: JobboardClient) async -> String? {
        for term in query.filter.terms {
            switch term {
            case .name(let text), .tag(let text), .owner(let text), .key(let text):
                guard text.prefix(while: { !$0.isWhitespace }).contains(",") else { continue }
                let field = term.field.symbol.dropLast()
                return "no job matches; the comma is part of the \(field), since only state= and priority= take lists"
            default: continue
            }
        }
        // Only on a terminal, since cron mails any output.
        guard Console.isErrorTerminal, !stale, let names = try? await client.boardNames() else { return nil }
        guard !allBoards, !stored, !names.contains(query.board) else { return "no job matches" }
        let near = CommandWords.nearest(to: query.board, in: names).map { "; did you mean \($0)?" } ?? ""
        return "there is no board \(query.board)\(near)"
    }
}
