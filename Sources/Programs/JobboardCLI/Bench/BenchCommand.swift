import ArgumentParser
import BoardRules
import CommandSupport
import Jobboard
import ProcessHarness
import WireFormat

/// `jobboard bench`.
struct BenchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench",
        abstract: "Measure how many jobs a cluster can process.",
        discussion: """
            A job cycle posts a job, claims it and consumes it, on a separate board. --concurrency sets how many cycles run in \
            parallel. --failover measures availability instead: it repeatedly kills the leader with SIGKILL, and restarts it.

            Examples:
              jobboard bench --config cluster.json --concurrency 1,64 --seconds 10
              jobboard bench --local-nodes 3 --failover 20 --concurrency 16

            Manual: Docs/Commands/Nodes.md#jobboard-bench
            """)

    @Option(
        help: ArgumentHelp("What to measure: \(BenchMode.allCases.map(\.rawValue).joined(separator: ", ")).", valueName: "mode"))
    var mode = BenchMode.cycle

    @Option(help: ArgumentHelp("Numbers of rounds to run in parallel; each number is measured separately.", valueName: "numbers"))
    var concurrency: NumberList = NumberList(numbers: [1, 16, 64, 256])

    @Option(help: ArgumentHelp("Number of clients; each has its own connection.", valueName: "number"))
    var connections = 1

    @Option(help: ArgumentHelp("The size of each job's details.", valueName: "bytes"))
    var detailsBytes = 200

    @Option(help: ArgumentHelp("Seconds for each measurement. Default: 5.", valueName: "number"))
    var seconds: Double?

    @Option(help: ArgumentHelp("Seconds of warm-up before each measurement. Default: 1.", valueName: "number"))
    var warmUp: Double?

    @Option(name: .customLong("repeat"), help: ArgumentHelp("How many times to run each measurement.", valueName: "number"))
    var repetitions = 1

    @Option(
        help: ArgumentHelp("End each measurement after this many rounds, instead of after --seconds.", valueName: "number"))
    var jobs: Int?

    @Option(help: ArgumentHelp("Jobs per round in batch mode.", valueName: "number"))
    var batch = 100

    @Option(help: ArgumentHelp("Number of watchers in watch mode.", valueName: "number"))
    var watchers = 8

    @Option(help: ArgumentHelp("Number of jobs to post beforehand and leave on the board.", valueName: "number"))
    var held = 0

    @Option(
        help: ArgumentHelp(
            "Also load the same client, on the board BOARD-beside: large (256 KiB jobs, whose costs are included) "
                + "or waiting (claims).", valueName: "load"))
    var beside: BenchNeighbour?

    @Option(
        help: ArgumentHelp("Kill the leader this many times and measure the outages, instead of throughput.", valueName: "number")
    )
    var failover: Int?

    @Flag(help: "With --failover: transfer the leadership instead of killing the leader.")
    var graceful = false

    @Flag(help: "Print the results as JSON.")
    var json = false

    @Option(help: ArgumentHelp("The board to use.", valueName: "name"))
    var board = "bench"

    @Option(
        name: [.long, .customLong("nodes-own")],
        help: ArgumentHelp("Start a cluster of this many nodes on this machine, and remove it afterwards.", valueName: "number"))
    var localNodes: Int?

    @Flag(help: "With --local-nodes: require TLS and a token.")
    var tls = false

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        if !(1...1024).contains(connections) { throw ValidationError("--connections must be from 1 to 1024") }
        if !(16...1_048_576).contains(detailsBytes) { throw ValidationError("--details-bytes must be from 16 to 1048576") }
        if let seconds, !(0.1...3600).contains(seconds) { throw ValidationError("--seconds must be from 0.1 to 3600") }
        if let warmUp, !(0...3600).contains(warmUp) { throw ValidationError("--warm-up must be from 0 to 3600") }
        if !(1...1000).contains(repetitions) { throw ValidationError("--repeat must be from 1 to 1000") }
        if let jobs, jobs < 1 { throw ValidationError("--jobs must be at least 1") }
        if !(1...1000).contains(batch) { throw ValidationError("--batch must be from 1 to 1000") }
        if !(1...256).contains(watchers) { throw ValidationError("--watchers must be from 1 to 256") }
        if !(0...10_000_000).contains(held) { throw ValidationError("--held must be from 0 to 10000000") }
        if tls, localNodes == nil { throw ValidationError("--tls requires --local-nodes; for another cluster, use --tls-ca") }
        if graceful, failover == nil { throw ValidationError("--graceful requires --failover") }
        if let failover {
            if !(1...1000).contains(failover) { throw ValidationError("--failover must be from 1 to 1000") }
            if localNodes ?? 1 < 3 { throw ValidationError("--failover kills nodes, so it needs --local-nodes 3 or 5") }
            if beside != nil { throw ValidationError("--failover can't be used with --beside") }
            if mode != .cycle || held > 0 || jobs != nil || repetitions > 1 || seconds != nil || warmUp != nil {
                throw ValidationError("--failover can't be used with --mode, --held, --jobs, --repeat, --seconds or --warm-up")
            }
        }
        if let localNodes {
            if ![1, 3, 5].contains(localNodes) { throw ValidationError("--local-nodes must be 1, 3 or 5") }
            if cluster.nodes != nil || cluster.config != nil {
                throw ValidationError("--local-nodes can't be used with --nodes or --config")
            }
        }
    }

    func run() async throws {
        let bench = self
        if BuildKind.isDebug { Console.note("warning: this is a debug build; measure with 'swift build -c release'") }
        guard let text = try await Interruption.cancelling({ try await bench.perform() }) else {
            throw CommandFailure.failed("interrupted")
        }
        try Console.write(text)
    }

    /// Stops the nodes that it has started, also after an error.
    private func perform() async throws -> String {
        guard let localNodes else {
            let (addresses, name) = try cluster.addresses()
            return try await measure(addresses, cluster: name, own: nil, folder: ".")
        }
        var description = try ClusterDescription(name: "bench", nodesOnLoopback: localNodes, serveHTTP: true)
        // Take no snapshots: they would slow down some measurements and not others.
        description.snapshotBytes = 1 << 40
        if tls { description.anonymousRoles = [] }
        let own = try TemporaryCluster(description, in: try TemporaryFolder(for: "bench"), program: ProgramFile.own)
        do {
            for node in 1...localNodes { try own.start(node) }
            let text =
                if let failover {
                    try await measureFailover(failover, on: own)
                } else {
                    try await measure(own.addresses, cluster: own.description.name, own: own, folder: own.folder.path)
                }
            await own.close()
            return text
        } catch {
            await own.close()
            throw error
        }
    }

    private func measureFailover(_ kills: Int, on own: TemporaryCluster) async throws -> String {
        let machine = Machine.look(syncsIn: own.folder.path)
        let measured = try MeasuredCluster(
            own.addresses, cluster: own.description.name, own: own, board: board, connections: connections,
            options: cluster)
        do {
            try await measured.waitUntilServing()
            var series: [(inFlight: Int, falls: [FailoverBench.Fall])] = []
            let steal = Machine.stolen()
            for inFlight in concurrency.numbers {
                let action = graceful ? "transferring the leadership" : "killing the leader"
                Console.note("\(action) \(Figures.grouped(kills)) times, \(inFlight) in flight")
                let bench = FailoverBench(
                    kills: kills, inFlight: inFlight, details: BenchDetails(bytes: detailsBytes), isGraceful: graceful)
                series.append((inFlight, try await bench.run(on: measured, own)))
            }
            await measured.shutdown()
            let stolen = Machine.stolen().share(since: steal)
            let report = FailoverReport(
                machine: machine, nodes: own.nodeCount, series: series, stolen: stolen, isGraceful: graceful)
            return json ? report.json : report.table
        } catch {
            await measured.shutdown()
            throw error
        }
    }

    private func measure(
        _ addresses: [String], cluster name: String, own: TemporaryCluster?, folder: String
    ) async throws -> String {
        let machine = Machine.look(syncsIn: folder)
        let measured = try MeasuredCluster(
            addresses, cluster: name, own: own, board: board, connections: connections, options: cluster)
        do {
            try await measured.waitUntilServing()
            let series = try await measure(on: measured)
            await measured.shutdown()
            let report = BenchReport(machine: machine, series: series, command: self)
            return json ? report.json : report.table
        } catch {
            await measured.shutdown()
            throw error
        }
    }

    private func measure(on measured: MeasuredCluster) async throws -> [BenchSeries] {
        let details = BenchDetails(bytes: detailsBytes)
        if mode == .claimNext || mode == .batch { try await measured.refuseOthersJobs() }
        if held > 0 { Console.note("posting \(Figures.grouped(held)) jobs") }
        try await measured.fill(held, details: details)
        let target =
            mode.commands(batch: batch) > 0
            ? nil : try await measured.clients[0].post(NewJob(name: "bench", details: details[0], priority: .veryLow)).job.id
        let watch = mode == .watch ? BenchWatch(watchers: watchers, operation: mode.operations.count - 1) : nil
        return try await withThrowingTaskGroup(of: Void.self) { group in
            for offset in 0..<watchers {
                guard let watch else { break }
                let client = measured.clients[offset % measured.clients.count]
                group.addTask { try await watch.run(client) }
            }
            if let beside { group.addTask { try await beside.run(measured.clients[0], board: board + "-beside") } }
            defer { group.cancelAll() }
            var series: [BenchSeries] = []
            for inFlight in concurrency.numbers {
                var results: [BenchResult] = []
                for repetition in 1...repetitions {
                    Console.note(
                        "measuring \(inFlight) in flight" + (repetitions > 1 ? ", \(repetition) of \(repetitions)" : ""))
                    let level = BenchLevel(
                        mode: mode, inFlight: inFlight, batch: batch, details: details, warmUp: .seconds(warmUp ?? 1),
                        limit: jobs.map { .rounds($0) } ?? .time(.seconds(seconds ?? 5)))
                    results.append(try await level.run(on: measured, watch: watch, target: target))
                }
                series.append(BenchSeries(mode: mode, inFlight: inFlight, results: results))
            }
            return series
        }
    }
}
