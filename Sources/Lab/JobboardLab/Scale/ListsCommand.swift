import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// `jobboard-lab scale lists`.
struct ListsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lists",
        abstract: "List a large board with a filter that matches nothing, first alone and then many times in parallel.",
        discussion: """
            Each page scans a limited number of jobs, so such a list has many empty pages. Meanwhile a probe sends small \
            requests to the node; its slowest response is an upper bound on the length of the node's turns.
            """)

    @Option(help: ArgumentHelp("Number of jobs on the board.", valueName: "number"))
    var jobs = 1_000_000

    @Option(help: ArgumentHelp("Number of parallel lists.", valueName: "number"))
    var atOnce = 100

    @Option(name: [.long, .customLong("nodes-own")], help: ArgumentHelp("Number of nodes: 1, 3 or 5.", valueName: "number"))
    var localNodes = 1

    func validate() throws {
        if !(1...100_000_000).contains(jobs) { throw ValidationError("--jobs must be from 1 to 100000000") }
        if !(1...1000).contains(atOnce) { throw ValidationError("--at-once must be from 1 to 1000") }
        if ![1, 3, 5].contains(localNodes) { throw ValidationError("--local-nodes must be 1, 3 or 5") }
    }

    func run() async throws {
        let command = self
        try await ScaleRun(nodes: localNodes).run { try await command.measure($0, $1) }
    }

    private func measure(_ cluster: TemporaryCluster, _ client: JobboardClient) async throws -> ScaleReport {
        Console.note("posting \(Figures.grouped(jobs)) jobs")
        try await ScaleRun.post(jobs, through: client)
        let leader = try await cluster.waitForLeader(asking: client, within: .seconds(60))
        let probe = try TurnProbe(cluster, node: Int(leader.node))
        var report = ScaleReport()
        report.add("jobs on the board", Figures.grouped(jobs))
        let quiet = try await probe.longest { try await Task.sleep(for: .seconds(1)) }
        report.add("slowest probe response before", quiet.longest)

        Console.note("one list")
        let one = try await probe.longest { try await list(client) }
        report.add("one list: its first page", one.result.first)
        report.add("one list: all \(Figures.grouped(one.result.pages)) pages", one.result.all)
        report.add("slowest probe response during", one.longest)

        Console.note("\(atOnce) lists at once")
        let many = try await probe.longest {
            try await withThrowingTaskGroup(of: Listing.self) { group in
                for _ in 0..<atOnce { group.addTask { try await list(client) } }
                return try await group.reduce(into: [Listing]()) { $0.append($1) }
            }
        }
        report.add("\(atOnce) lists at once: slowest first page", many.result.map(\.first).max() ?? .zero)
        report.add("\(atOnce) lists at once: slowest list", many.result.map(\.all).max() ?? .zero)
        report.add("slowest probe response during", many.longest)
        report.add("jobs that were listed", none: many.result.reduce(one.result.jobs) { $0 + $1.jobs })
        await probe.close()
        return report
    }

    private struct Listing: Sendable {
        var first = Duration.zero
        var all = Duration.zero
        var pages = 0
        var jobs = 0
    }

    private func list(_ client: JobboardClient) async throws -> Listing {
        var query = JobsQuery(board: client.board, filter: try JobFilter("name=nothing"), limit: 1000)
        var listing = Listing()
        let start = ContinuousClock.now
        repeat {
            let page = try await client.page(of: query)
            listing.pages += 1
            listing.jobs += page.jobs.count
            if listing.pages == 1 { listing.first = .now - start }
            query.cursor = page.cursor
        } while query.cursor != nil
        listing.all = .now - start
        return listing
    }
}
