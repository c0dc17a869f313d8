import ArgumentParser
import CommandSupport
import Foundation
import ProcessHarness

/// `jobboard-lab http`.
struct HTTPCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "http",
        abstract: "Run a real cluster on this machine with many HTTP clients, then flood its HTTP ports.",
        discussion: """
            First, event readers and waiting claims are spread over three nodes. Jobs are posted one by one, the leader is \
            killed, and more jobs are posted: each post must wake one claim, and every reader must see every event once.

            Then the HTTP ports of a new cluster are flooded with malformed and deeply nested JSON, huge bodies and slow \
            requests, while a client of the binary protocol works. Its latency is reported as a multiple of its baseline.

            Example:
              jobboard-lab http --readers 1000 --claims 1000
            """)

    @Option(help: ArgumentHelp("Number of clients that read events.", valueName: "number"))
    var readers = 1000

    @Option(help: ArgumentHelp("Number of clients that wait for a job.", valueName: "number"))
    var claims = 1000

    @Option(help: ArgumentHelp("Jobs to post before the leader is killed, and again afterwards.", valueName: "number"))
    var posts = 100

    @Option(help: ArgumentHelp("How long to flood the ports.", valueName: "duration"))
    var flood: Duration = .seconds(20)

    @Flag(help: "Keep the folders with the logs and data.")
    var keep = false

    func validate() throws {
        if !(1...10_000).contains(readers) { throw ValidationError("--readers must be from 1 to 10000") }
        if !(1...10_000).contains(claims) { throw ValidationError("--claims must be from 1 to 10000") }
        if !(1...10_000).contains(posts) { throw ValidationError("--posts must be from 1 to 10000") }
        if flood < .seconds(1) { throw ValidationError("--flood must be at least 1s") }
    }

    func run() async throws {
        let command = self
        let isGood = try await Interruption.cancelling {
            let notes = ChaosNotes(toErrors: true)
            let crowd = try await command.gather(notes)
            let flood = try await command.flood(notes)
            try Console.write(HTTPReport(command: command, crowd: crowd, flood: flood, findings: notes.findings).text)
            return notes.findings.isEmpty
        }
        guard let isGood else { throw CommandFailure.failed("interrupted") }
        if !isGood { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    private func gather(_ notes: ChaosNotes) async throws -> HTTPCrowdRun.Ending {
        let needed = readers + claims + 500
        guard DescriptorLimit.raise() >= needed else {
            throw CommandFailure.failed(
                "this many connections need \(needed) descriptors; the hard limit is \(DescriptorLimit.hard)")
        }
        let description = try ClusterDescription(name: "http", nodesOnLoopback: 3, serveHTTP: true)
        let cluster = try TemporaryCluster(description, in: try TemporaryFolder(for: "http"))
        return try await closing(cluster, notes) {
            try await HTTPCrowdRun(readers: readers, claims: claims, posts: posts).run(on: cluster, notes)
        }
    }

    private func flood(_ notes: ChaosNotes) async throws -> StrangersReport {
        let run = StrangersRun(
            attacks: [.http], quiet: .seconds(10), duration: flood, seed: 1, memoryLimit: 1 << 30, timeout: .seconds(10),
            mayBeFull: false)
        let harness = try StrangersHarness(descriptors: 4096, memoryBytes: run.memoryLimit, hasStalledLog: false)
        let scene = AttackScene(
            cluster: harness.cluster.description.name, targets: harness.targets, rate: 100, descriptors: 1000, producerBytes: 0)
        let ending = try await closing(harness.cluster, notes) { try await run.run(on: harness, scene, notes) }
        return StrangersReport(run: run, ending: ending, findings: [], keptFolder: nil)
    }

    private func closing<Result>(
        _ cluster: TemporaryCluster, _ notes: ChaosNotes, _ body: () async throws -> Result
    ) async throws -> Result {
        do {
            let result = try await body()
            if let folder = await cluster.close(keep: keep) { notes.tell("kept: \(folder)") }
            return result
        } catch {
            if let folder = await cluster.close(keep: keep) { notes.tell("kept: \(folder)") }
            throw error
        }
    }
}

/// The results in a few lines.
struct HTTPReport {
    let command: HTTPCommand
    let crowd: HTTPCrowdRun.Ending
    let flood: StrangersReport
    let findings: [String]

    var text: String {
        var table = TextTable([.init("MEASURED"), .init("RESULT")])
        let clients = UInt64(command.readers + command.claims)
        let before = crowd.memoryBefore.reduce(0, +)
        let after = crowd.memoryAfter.reduce(0, +)
        table.add([
            "memory of the three nodes",
            crowd.memoryAfter.map { Figures.bytes($0) }.joined(separator: ", ") + "; "
                + Figures.bytes(after > before ? (after - before) / clients : 0) + " per client",
        ])
        let wakes = crowd.wakes.percentiles
        table.add([
            "post to claim, \(command.claims) waiting",
            "p50 \(Self.milliseconds(wakes.p50)), p99 \(Self.milliseconds(wakes.p99))",
        ])
        table.add(["leader killed: next claim after", "\(Figures.fixed(crowd.gap.inSeconds, 1)) s"])
        table.add([
            "all readers caught up after",
            "\(Figures.fixed(crowd.caughtUp.inSeconds, 1)) s; \(crowd.reading.moves) clients reconnected",
        ])
        let times = HTTPReport.phases(flood)
        table.add(["binary client, quiet: p99", Self.milliseconds(times.quiet)])
        table.add([
            "binary client, HTTP flooded: p99",
            Self.milliseconds(times.flooded) + (flood.ratio.map { ", \(Figures.fixed($0, 1)) times as long" } ?? ""),
        ])
        let verdict = findings.isEmpty ? "GOOD" : "BAD: \(findings.count) findings"
        return (["", table.text + "verdict   \(verdict)"] + findings.map { "          \($0)" }).map { $0 + "\n" }.joined()
    }

    private static func phases(_ report: StrangersReport) -> (quiet: Double, flooded: Double) {
        let times = report.ending.honest.times
        return (
            times[HonestClient.Phase.quiet.rawValue].percentiles.p99, times[HonestClient.Phase.attack.rawValue].percentiles.p99
        )
    }

    private static func milliseconds(_ microseconds: Double) -> String { Figures.fixed(microseconds / 1000, 1) + " ms" }
}
