import ArgumentParser
import CommandSupport
import Foundation
import Jobboard
import ProcessHarness

/// `jobboard-lab strangers`.
struct StrangersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "strangers",
        abstract:
            "Run a real cluster on this machine under attack, and check that an honest client notices nothing but delays.",
        discussion: """
            Three nodes, each with 1,024 descriptors and 1 GB of memory, are attacked from other loopback addresses in every way \
            that needs no secret, while an honest client posts, claims, extends and consumes its own jobs. Afterwards each node \
            is killed and restarted.

            The exit code is 0 if no node exited or exceeded its memory limit, every call of the honest client succeeded, each \
            of its jobs was consumed exactly once, and the cluster recovered afterwards.

            Attacks, for --only: \(AttackKind.allCases.map { "\($0.rawValue) (\($0.what))" }.joined(separator: ", ")).

            Examples:
              jobboard-lab strangers
              jobboard-lab strangers --duration 30m --rate 10
              jobboard-lab strangers --only lists,retained --duration 20s
              jobboard-lab strangers --workers 5000
              jobboard-lab strangers --workers 100 --waits 90000
            """)

    @Option(help: ArgumentHelp("How long to attack.", valueName: "duration"))
    var duration: Duration = .seconds(120)

    @Option(help: ArgumentHelp("How long the honest client runs alone before the attack.", valueName: "duration"))
    var quiet: Duration = .seconds(10)

    @Option(help: ArgumentHelp("Attacks to run, separated by commas. Default: all.", valueName: "attacks"))
    var only: String?

    @Option(help: ArgumentHelp("Attack intensity, as a percentage of the default rates.", valueName: "percent"))
    var rate = 100

    @Option(help: ArgumentHelp("The seed of the attacks' random choices. Default: random.", valueName: "number"))
    var seed: UInt64?

    @Option(help: ArgumentHelp("The descriptor limit of each node.", valueName: "number"))
    var descriptors = 1024

    @Option(help: ArgumentHelp("The memory limit of each node in MiB. A node that exceeds it is killed.", valueName: "MiB"))
    var memory = 1024

    @Option(
        help: ArgumentHelp(
            "Timeout for each call of the honest client. Raise it for slow builds and busy machines.",
            valueName: "duration"))
    var timeout: Duration = .seconds(10)

    @Flag(
        help: ArgumentHelp(
            "Let 'producers' post until the board is full. Posts of the honest client may then be refused with read_only."))
    var untilFull = false

    @Flag(help: "Also fail if the honest client's p99 under attack is more than 5 times its baseline.")
    var assertP99 = false

    @Option(
        help: ArgumentHelp(
            "Instead of an attack, run this many workers, each with a connection and a parked claim. Measures their cost and "
                + "checks that one post wakes one worker.", valueName: "number"))
    var workers: Int?

    @Option(
        help: ArgumentHelp(
            "In addition to the workers, park this many waits and claims on 16 connections, for empty boards.",
            valueName: "number"))
    var waits = 0

    @Flag(help: "Require TLS. Attackers use it too, with all roles but admin.")
    var tls = false

    @Flag(help: "Keep the folder with the logs and data.")
    var keep = false

    func validate() throws {
        _ = try attacks()
        if duration < .seconds(1) { throw ValidationError("--duration must be at least 1s") }
        if quiet < .seconds(1) { throw ValidationError("--quiet must be at least 1s") }
        if timeout < .seconds(1) { throw ValidationError("--timeout must be at least 1s") }
        if !(1...1000).contains(rate) { throw ValidationError("--rate must be from 1 to 1000") }
        if !(64...1_000_000).contains(descriptors) { throw ValidationError("--descriptors must be from 64 to 1000000") }
        if !(16...1_000_000).contains(memory) { throw ValidationError("--memory must be from 16 to 1000000") }
        if !(0...100_000).contains(waits) { throw ValidationError("--waits must be from 0 to 100000") }
        if tls, workers != nil { throw ValidationError("--workers can't be used with --tls; see 'scale sessions --tls'") }
        if waits > 0, workers == nil { throw ValidationError("--waits requires --workers") }
        if !(1...50_000).contains(workers ?? 1) { throw ValidationError("--workers must be from 1 to 50000") }
    }

    private func attacks() throws -> [AttackKind] {
        guard let only else { return AttackKind.allCases.filter { tls || $0 != .handshakes } }
        return try only.split { $0 == "," || $0.isWhitespace }.map(String.init).map { name in
            guard let kind = AttackKind(rawValue: name) else {
                let known = AttackKind.allCases.map(\.rawValue).joined(separator: ", ")
                throw ValidationError("--only: unknown attack '\(name)'; use \(known)")
            }
            return kind
        }
    }

    func run() async throws {
        let command = self
        let isGood = try await Interruption.cancelling {
            if let workers = command.workers { return try await command.measure(workers) }
            return try await command.perform()
        }
        guard let isGood else { throw CommandFailure.failed("interrupted") }
        if !isGood { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    private func perform() async throws -> Bool {
        let attacks = try attacks()
        let own = DescriptorLimit.raise()
        let run = StrangersRun(
            attacks: attacks, quiet: quiet, duration: duration, seed: seed ?? .random(in: 0...999_999),
            memoryLimit: UInt64(memory) << 20, timeout: timeout, mayBeFull: untilFull)
        let notes = ChaosNotes(toErrors: false)
        let harness = try StrangersHarness(
            descriptors: descriptors, memoryBytes: run.memoryLimit, hasStalledLog: attacks.contains(.log), isSecure: tls)
        notes.tell(
            "3 nodes with \(descriptors) descriptors and \(memory) MiB each, seed \(run.seed), in \(harness.cluster.folder.path)")
        // Keep a quarter for the honest client, for other files of this process, and for connections that are closing.
        let scene = AttackScene(
            cluster: harness.cluster.description.name, targets: harness.targets, rate: rate, descriptors: min(8000, own * 3 / 4),
            producerBytes: untilFull ? 4 << 30 : 192 << 20, tls: harness.cluster.credentials.tls?.dialer)
        do {
            let ending = try await run.run(on: harness, scene, notes)
            if assertP99 {
                let report = StrangersReport(run: run, ending: ending, findings: [], keptFolder: nil)
                if report.ratio.map({ $0 > 5 }) ?? true {
                    notes.find("the honest client's p99 is more than 5 times its baseline")
                }
            }
            let folder = await harness.cluster.close(keep: keep)
            let report = StrangersReport(run: run, ending: ending, findings: notes.findings, keptFolder: folder)
            try Console.write(report.text)
            return notes.findings.isEmpty
        } catch {
            if let folder = await harness.cluster.close(keep: keep) { notes.tell("kept: \(folder)") }
            throw error
        }
    }

    private func measure(_ workers: Int) async throws -> Bool {
        // A node starts to close idle connections at nine tenths of its capacity, not counting unfinished handshakes. It keeps
        // a quarter of its descriptors for HTTP.
        let needed = (workers * 10 / 9 + 1500) * 4 / 3
        guard DescriptorLimit.raise() >= needed else {
            throw CommandFailure.failed(
                "skipped: \(workers) connections need \(needed) descriptors in this process and in each node, and "
                    + "the hard limit is \(DescriptorLimit.hard) (ulimit -Hn)"
            )
        }
        let notes = ChaosNotes(toErrors: false)
        let harness = try StrangersHarness(descriptors: needed, memoryBytes: UInt64(memory) << 20, hasStalledLog: false)
        notes.tell("3 nodes with \(needed) descriptors each, in \(harness.cluster.folder.path)")
        do {
            let ending = try await WorkersRun(workers: workers, waits: waits, quiet: quiet, memoryLimit: UInt64(memory) << 20)
                .run(
                    on: harness, notes)
            let folder = await harness.cluster.close(keep: keep)
            try Console.write(ending.text(notes.findings) + (folder.map { "kept      \($0)\n" } ?? ""))
            return notes.findings.isEmpty
        } catch {
            if let folder = await harness.cluster.close(keep: keep) { notes.tell("kept: \(folder)") }
            throw error
        }
    }
}

/// The descriptor limit of this process.
enum DescriptorLimit {
    /// The hard limit, up to which a user may raise the soft limit.
    static var hard: Int {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        return Int(clamping: limit.rlim_max)
    }

    /// Raises the soft limit to the hard limit and returns it.
    static func raise() -> Int {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        return Int(clamping: limit.rlim_cur)
    }
}
