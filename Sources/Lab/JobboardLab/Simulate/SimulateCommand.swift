import ArgumentParser
import CommandSupport
import Foundation
import Simulation
import WireFormat

/// `jobboard-lab simulate`.
struct SimulateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Run whole clusters over a simulated disk, network and clock, with faults.",
        discussion: """
            Each seed determines a different run: which features it uses, which faults occur and how often, what clients do, \
            and what is lost, delayed or torn. Eventually all faults stop. The nodes must then agree, and no acknowledged write \
            may be missing. Invariants are checked at every step, and the clients' history is checked for linearizability.

            The same seed gives the same run on every machine, as the hash in the report shows. A failing seed is rerun with the \
            fewest faults that still cause a failure, and its last events are printed.

            Examples:
              jobboard-lab simulate --seeds 1000
              jobboard-lab simulate --seed 4711 --nodes 5 --milliseconds 60000
            """)

    @Option(help: ArgumentHelp("The first seed.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Number of seeds to run.", valueName: "number"))
    var seeds: UInt64 = 100

    @Option(help: ArgumentHelp("Simulated time with faults. Default: 15000.", valueName: "number"))
    var milliseconds: UInt64?

    @Option(help: ArgumentHelp("Length of the fault phase in steps, instead of milliseconds.", valueName: "number"))
    var steps: UInt64?

    @Option(help: ArgumentHelp("Cluster sizes to run in turn.", valueName: "list"))
    var nodes = ClusterSizes([1, 3, 5])

    @Option(help: ArgumentHelp("Where to write the clients' history of the first seed that fails.", valueName: "file"))
    var history: String?

    @Flag(help: "Of these seeds, run only those with changes of members.")
    var members = false

    @Flag(help: "Of these seeds, run only those with groups, schedules and dependencies.")
    var flow = false

    @Flag(help: "Of these seeds, run only those with workflows.")
    var workflows = false

    @Flag(help: "Of these seeds, run only those with output, requests and posts with a signal.")
    var conversations = false

    @Flag(help: "Of these seeds, run only those with an archive of finished jobs.")
    var archive = false

    @Flag(help: "Of these seeds, run only those with full disks and details files.")
    var fullDisks = false

    @Flag(help: "Fail if any kind of fault, state or pair of features was never reached.")
    var requireAll = false

    @Flag(help: "Print the reports as JSON, one line per cluster size.")
    var json = false

    func validate() throws {
        if !(1...1_000_000_000).contains(seeds) { throw ValidationError("--seeds must be from 1 to 1000000000") }
        if seed.addingReportingOverflow(seeds).overflow { throw ValidationError("--seed is too large") }
        if milliseconds != nil, steps != nil { throw ValidationError("--milliseconds and --steps can't be used together") }
        if !(1...86_400_000).contains(milliseconds ?? 1) { throw ValidationError("--milliseconds must be from 1 to 86400000") }
        if !(1...1_000_000_000).contains(steps ?? 1) { throw ValidationError("--steps must be from 1 to 1000000000") }
    }

    func run() async throws {
        CrashNote.install()
        var sweeps: [SimulationSweep] = []
        for size in nodes.sizes {
            let clock = ContinuousClock()
            let start = clock.now
            let sweep = try sweep(size, isFirstFailure: sweeps.allSatisfy { $0.failures.isEmpty })
            let seconds = (clock.now - start) / .seconds(1)
            let first = sweeps.isEmpty
            try Console.write(
                json
                    ? SimulateReport.json(sweep, first: seed, seconds)
                    : (first ? "" : "\n") + SimulateReport.table(sweep, seconds))
            sweeps.append(sweep)
        }
        try judge(sweeps)
    }

    private func sweep(_ size: Int, isFirstFailure: Bool) throws -> SimulationSweep {
        let length: SimulatedCluster.Length = steps.map { .steps($0) } ?? .milliseconds(milliseconds ?? 15_000)
        var sweep = SimulationSweep(nodes: size, length: length)
        var wanted: [Feature?] = [members ? .members : nil, flow ? .groups : nil, workflows ? .workflows : nil]
        if conversations { wanted.append(.conversations) }
        if archive { wanted += [.journals, .results] }
        for number in seed..<seed + seeds where wanted.allSatisfy({ $0?.isDrawn(by: number) ?? true }) {
            if fullDisks, !FaultPlan.fillsDisksWithDetails(seed: number) { continue }
            CrashNote.set(seed: number, nodes: size)
            guard let failure = sweep.run(seed: number) else { continue }
            for line in SimulateReport.lines(failure) { Console.note(line) }
            if isFirstFailure, sweep.failures.count == 1, let history { try write(failure.history, to: history) }
        }
        return sweep
    }

    private func judge(_ sweeps: [SimulationSweep]) throws {
        let broken = sweeps.reduce(0) { $0 + $1.failures.count }
        guard broken == 0 else {
            let runs = sweeps.reduce(0) { $0 + $1.runs }
            throw CommandFailure(.failed, code: "violation", "\(broken) of \(runs) seeds violated an invariant")
        }
        guard requireAll, sweeps.contains(where: { !$0.neverMet.isEmpty || !$0.features.neverReached.isEmpty }) else { return }
        throw CommandFailure(.failed, code: "never_met", "some kinds of faults, states or pairs of features were never reached")
    }

    private func write(_ operations: [Simulation.Operation], to path: String) throws {
        var writer = JSONWriter()
        for operation in operations { HistoryText.append(operation, to: &writer) }
        guard FileManager.default.createFile(atPath: path, contents: Data(writer.bytes)) else {
            throw CommandFailure.failed("can't write \(path)")
        }
    }
}

/// A list of cluster sizes, such as `1,3,5`.
struct ClusterSizes: ExpressibleByArgument, CustomStringConvertible {
    var sizes: [Int]

    init(_ sizes: [Int]) { self.sizes = sizes }

    init?(argument: String) {
        sizes = []
        for word in argument.split(separator: ",", omittingEmptySubsequences: false) {
            guard let size = Int(word), (1...15).contains(size) else { return nil }
            sizes.append(size)
        }
    }

    var description: String { sizes.map(String.init).joined(separator: ",") }
    var defaultValueDescription: String { description }
}

/// A broken invariant inside a node stops the process. This prints at least the seed before that.
private enum CrashNote {
    private static let capacity = 128
    nonisolated(unsafe) private static let text = UnsafeMutablePointer<UInt8>.allocate(capacity: capacity)
    nonisolated(unsafe) private static var count = 0

    static func set(seed: UInt64, nodes: Int) {
        let line = Array(
            "jobboard-lab: a node's invariant was violated in seed \(seed) with \(nodes) nodes\n".utf8.prefix(capacity))
        text.update(from: line, count: line.count)
        count = line.count
    }

    /// A signal handler may only make system calls.
    static func install() {
        for number in [SIGILL, SIGTRAP] {
            signal(number) { number in
                _ = Foundation.write(STDERR_FILENO, CrashNote.text, CrashNote.count)
                signal(number, SIG_DFL)
                raise(number)
            }
        }
    }
}
