import ArgumentParser
import CommandSupport
import ProcessHarness

/// `jobboard demo`.
struct DemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Run a real cluster on this machine, kill its leader, and check that every job was consumed once.",
        discussion: """
            The nodes and workers are real processes on loopback, with their data in a temporary folder. The exit code is 0 only \
            if every check passes. With --console nothing is checked or killed: the cluster runs until Ctrl-C, so that you can \
            explore it in a browser.

            Examples:
              jobboard demo
              jobboard demo --console

            Manual: Docs/Commands/Tools.md#jobboard-demo
            """)

    @Option(help: ArgumentHelp("Number of nodes: 1, 3, 5 or 7.", valueName: "number"))
    var nodes = 3

    @Option(help: ArgumentHelp("Number of jobs to post.", valueName: "number"))
    var jobs = 10_000

    @Option(help: ArgumentHelp("Number of worker processes.", valueName: "number"))
    var workers = 4

    @Flag(help: "Keep the cluster running, and print the address of its console.")
    var console = false

    @Flag(help: "Keep the folder with logs and data.")
    var keep = false

    @Option(help: ArgumentHelp("An empty folder to use; it is kept.", valueName: "folder"), completion: .directory)
    var data: String?

    func validate() throws {
        if ![1, 3, 5, 7].contains(nodes) { throw ValidationError("--nodes must be 1, 3, 5 or 7") }
        if !(1...10_000_000).contains(jobs) { throw ValidationError("--jobs must be from 1 to 10000000") }
        if !(1...64).contains(workers) { throw ValidationError("--workers must be from 1 to 64") }
    }

    func run() async throws {
        let demo = self
        guard !console else {
            // Interrupted is how it ends.
            _ = try await Interruption.cancelling { try await demo.show() }
            return
        }
        let isGood = try await Interruption.cancelling { try await demo.perform() }
        guard let isGood else { throw CommandFailure.failed("interrupted") }
        if !isGood { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    private func show() async throws {
        let cluster = try TemporaryCluster(
            try ClusterDescription(name: "demo", nodesOnLoopback: nodes, serveHTTP: true),
            in: try TemporaryFolder(for: "demo", given: data), program: ProgramFile.own)
        var printer = ProgressPrinter()
        do {
            try await ConsoleDemo().run(on: cluster, &printer)
        } catch {
            await cluster.close(keep: keep)
            throw error
        }
    }

    /// Stops all processes that it has started, also after an error.
    private func perform() async throws -> Bool {
        var description = try ClusterDescription(name: "demo", nodesOnLoopback: nodes)
        // The verdict needs all events, so the logs must not be compacted.
        description.snapshotBytes = 1 << 40
        let cluster = try TemporaryCluster(
            description, in: try TemporaryFolder(for: "demo", given: data), program: ProgramFile.own)
        var printer = ProgressPrinter()
        do {
            let ending = try await DemoScenario(nodes: nodes, jobs: jobs, workers: workers).run(on: cluster, &printer)
            let report = try DemoReport(ending, cluster)
            printer.clear()
            let folder = await cluster.close(keep: keep)
            try Console.write(report.text(printer, keptFolder: folder))
            return report.verdict.isGood
        } catch {
            printer.clear()
            await cluster.close(keep: keep)
            throw error
        }
    }
}
