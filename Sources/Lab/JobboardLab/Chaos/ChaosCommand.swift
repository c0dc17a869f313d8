import ArgumentParser
import CommandSupport
import ProcessHarness

/// `jobboard-lab chaos`.
struct ChaosCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "chaos",
        abstract: "Run a real cluster on this machine under faults, and check what clients saw.",
        discussion: """
            Each node is a jobboard process with its own network namespace and a small disk (tmpfs). Nodes are killed, \
            suspended, restarted repeatedly, and partitioned from each other and from clients (both ways, one way, only UDP or \
            TCP, into two groups, or with one node bridging them). Their disks fill up, and some stay down until they need a \
            peer's snapshot to catch up. Nodes are added, replaced and removed during these faults. Meanwhile clients post, \
            claim, extend, abandon, consume, watch and crash, and admins use the other verbs, with groups, schedules and \
            dependencies. Details and results have any size up to the limit, and in bursts many large jobs end together. The \
            seed determines all of this.

            At the end all faults are removed, and all nodes must reach the same state. Every response to a worker must appear \
            in the logs or, if those are compacted, in the events that watchers received, and the two must agree. The workers' \
            history must be linearizable, and every node must serve the stored details and results. The exit code is 0 only \
            if all of this holds. A failed run keeps its folder.

            Namespaces require root or unprivileged user namespaces, and the programs ip and nft. Nothing outside the namespaces \
            is changed. Without them the nodes run on loopback and the only faults are signals, which the summary notes.

            Examples:
              jobboard-lab chaos
              jobboard-lab chaos --minutes 60 --nodes 5 --seed 4711
            """)

    @Option(help: ArgumentHelp("How many minutes to inject faults for. Default: 90 seconds.", valueName: "number"))
    var minutes: UInt32?

    @Option(help: ArgumentHelp("How many seconds to inject faults for.", valueName: "number"))
    var seconds: UInt32?

    @Option(help: ArgumentHelp("Number of nodes: 3, 5 or 7.", valueName: "number"))
    var nodes = 3

    @Option(help: ArgumentHelp("The seed for all faults and random choices. Default: random.", valueName: "number"))
    var seed: UInt64?

    @Option(help: ArgumentHelp("Number of clients that post and process jobs.", valueName: "number"))
    var clients = 6

    @Option(help: ArgumentHelp("Target operations per second across all clients.", valueName: "number"))
    var rate = 50

    @Flag(help: "Keep the folder with the history, logs and data.")
    var keep = false

    @Option(help: ArgumentHelp("An empty folder to use; it is kept.", valueName: "folder"))
    var data: String?

    @Flag(help: "Print the summary as JSON, and progress on standard error.")
    var json = false

    @Flag(help: "Run on loopback without namespaces; the only faults are signals.")
    var loopback = false

    /// Set when the command starts itself again inside the namespaces.
    @Flag(help: .hidden)
    var inside = false

    func validate() throws {
        if minutes != nil, seconds != nil { throw ValidationError("--minutes and --seconds can't be used together") }
        if !(1...10_080).contains(minutes ?? 1) { throw ValidationError("--minutes must be from 1 to 10080") }
        if !(30...604_800).contains(seconds ?? 30) { throw ValidationError("--seconds must be from 30 to 604800") }
        if ![3, 5, 7].contains(nodes) { throw ValidationError("--nodes must be 3, 5 or 7") }
        if !(1...64).contains(clients) { throw ValidationError("--clients must be from 1 to 64") }
        if !(1...1000).contains(rate) { throw ValidationError("--rate must be from 1 to 1000") }
    }

    private var length: Duration { .seconds(minutes.map { Int64($0) * 60 } ?? Int64(seconds ?? 90)) }

    func run() async throws {
        let command = self
        if inside {
            // The outer process reports an interruption.
            let isGood = try await command.runInside() ?? false
            return try end(with: isGood)
        }
        let notes = ChaosNotes(toErrors: json)
        if loopback { return try await command.runOnLoopback(notes, "only signals, as requested") }
        if let obstacle = ChaosEnclosure.obstacle() {
            let limits =
                "can't create namespaces (\(obstacle)): running on loopback with signals only, without partitions or full disks"
            notes.tell(limits)
            return try await command.runOnLoopback(notes, limits)
        }
        let code = try await Interruption.cancelling { try await ChaosEnclosure.run(command.argumentsInside) }
        guard let code else { throw CommandFailure.failed("interrupted") }
        if code != 0 { throw ExitCode(code) }
    }

    private var argumentsInside: [String] {
        let seed = seed ?? .random(in: 0...999_999)
        var arguments = ["chaos", "--inside", "--seconds", "\(Int(length.inSeconds))", "--nodes", "\(nodes)"]
        arguments += ["--seed", "\(seed)", "--clients", "\(clients)", "--rate", "\(rate)"]
        if let data { arguments += ["--data", data] }
        if keep { arguments.append("--keep") }
        if json { arguments.append("--json") }
        return arguments
    }

    private func runOnLoopback(_ notes: ChaosNotes, _ limits: String) async throws {
        let command = self
        let isGood = try await Interruption.cancelling { try await command.perform(notes, limits: limits) }
        try end(with: isGood)
    }

    /// nil if the outer process released it: no result is wanted then.
    private func runInside() async throws -> Bool? {
        let command = self
        let work = Task { try await command.perform(ChaosNotes(toErrors: command.json), limits: nil) }
        ChaosEnclosure.whenReleased { work.cancel() }
        do {
            return try await work.value
        } catch {
            if work.isCancelled { return nil }
            throw error
        }
    }

    private func end(with isGood: Bool?) throws {
        guard let isGood else { throw CommandFailure.failed("interrupted") }
        if !isGood { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    /// Runs the cluster and prints the report. No process is left running, even if it throws.
    private func perform(_ notes: ChaosNotes, limits: String?) async throws -> Bool {
        let run = ChaosRun(
            length: length, seed: seed ?? .random(in: 0...999_999), clients: clients, operationsPerSecond: rate)
        let harness = try ChaosHarness(nodes: nodes, data: data, isEnclosed: limits == nil)
        notes.tell("\(nodes) nodes, seed \(run.seed), \(Int(length.inSeconds)) s of faults, in \(harness.cluster.folder.path)")
        do {
            let ending = try await run.run(on: harness, notes)
            let folder = await harness.close(keep: keep || !notes.findings.isEmpty)
            let report = ChaosReport(
                run: run, ending: ending, notes: notes, nodes: nodes, limits: limits, keptFolder: folder)
            try Console.write(json ? report.json : report.text)
            return report.isGood
        } catch {
            // Keep the folder after a failure, but not after an interruption.
            if let folder = await harness.close(keep: keep || !(error is CancellationError)) { notes.tell("kept: \(folder)") }
            throw error
        }
    }
}
