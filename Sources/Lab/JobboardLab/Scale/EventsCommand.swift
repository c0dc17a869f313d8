import ArgumentParser
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// `jobboard-lab scale events`.
struct EventsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "events",
        abstract: "Watch a large number of events from the start, mostly from a node's event journal.",
        discussion: """
            Jobs are posted, claimed and consumed, which produces three events each. Then one watch reads all events and checks \
            that each arrives once and in order.
            """)

    /// Jobs that one task takes through their life together.
    private static let batch = 1000

    @Option(help: ArgumentHelp("The number of events.", valueName: "number"))
    var events = 10_000_000

    func validate() throws {
        if !(3000...1_000_000_000).contains(events) { throw ValidationError("--events must be from 3000 to 1000000000") }
    }

    func run() async throws {
        let command = self
        try await ScaleRun(nodes: 1).run { try await command.measure($0, $1) }
    }

    private func measure(_ cluster: TemporaryCluster, _ client: JobboardClient) async throws -> ScaleReport {
        Console.note("generating \(Figures.grouped(events)) events")
        let start = ContinuousClock.now
        try await withThrowingTaskGroup(of: Void.self) { group in
            for task in 0..<4 {
                let batches = (events / 3 + Self.batch - 1) / Self.batch
                group.addTask { for _ in stride(from: task, to: batches, by: 4) { try await live("w\(task)", client) } }
            }
            try await group.waitForAll()
        }
        let made = ContinuousClock.now - start
        guard let node = cluster.process(of: 1)?.pid else { throw CommandFailure.failed("the node has exited") }
        let before = ProcessUsage.read(pid: node)
        let last = try await client.status().position

        Console.note("watching \(Figures.grouped(last)) events")
        var next: UInt64 = 0
        var report = ScaleReport()
        let watchStart = ContinuousClock.now
        for try await event in client.watchAllBoards(from: 0) {
            if next == 0 { report.add("position of the first event", Figures.grouped(event.position)) }
            if next > 0, event.position != next {
                report.find("received event \(event.position) instead of \(next)")
                break
            }
            next = event.position + 1
            if next > last { break }
        }
        let watched = ContinuousClock.now - watchStart
        try Task.checkCancellation()

        let after = ProcessUsage.read(pid: node)
        let journal = try await client.status().budgets.first { $0.name == "journal_bytes" }
        report.add("events generated", rate(last, made))
        report.add("events watched", rate(last, watched))
        report.add("node's peak memory before the watch", Figures.bytes(before?.peakBytes ?? 0))
        report.add("node's peak memory after the watch", Figures.bytes(after?.peakBytes ?? 0))
        report.add("event journal size", Figures.bytes(journal?.used ?? 0))
        report.add("event journal size per event", Figures.fixed(Double(journal?.used ?? 0) / Double(last), 1) + " B")
        report.add("event journal losses", none: journal?.refused ?? 0)
        return report
    }

    private func rate(_ count: UInt64, _ time: Duration) -> String {
        Figures.grouped(Int(Double(count) / max(time.inSeconds, 0.001))) + " /s"
    }

    private func live(_ who: String, _ client: JobboardClient) async throws {
        try await client.post((0..<Self.batch).map { _ in NewJob(name: "scale") })
        let claimed = try await client.claimNext(worker: who, count: Self.batch, lease: .seconds(600))
        try await withThrowingTaskGroup(of: Void.self) { group in
            for job in claimed {
                group.addTask { _ = try await client.consume(job.id, worker: who, fence: job.fence) }
            }
            try await group.waitForAll()
        }
    }
}
