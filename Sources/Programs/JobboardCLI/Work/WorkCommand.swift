import ArgumentParser
import CommandSupport
import Glibc
import BoardRules
import Jobboard
import Logging
import ServiceLifecycle

/// `jobboard work`.
struct WorkCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "work",
        abstract: "Claim jobs and run a command for each.",
        discussion: """
            The command gets the job's details on its standard input, and its uuid in JOBBOARD_JOB. Exit code 0 consumes the \
            job; any other is a failure. If the claim is lost, the command gets SIGTERM, and SIGKILL five seconds later.

            On SIGTERM or SIGINT, the worker stops its commands in the same way, and abandons their jobs without a failure. \
            Open steps of a script may end first. --check runs the code between steps, but no step.

            Examples:
              jobboard work --who worker-1 -- ./resize.sh
              jobboard work --who worker-2 -n 8 --name send-email -- \\
                sh -c 'jq -r .to | xargs ./send'

            Manual: Docs/CommandLine.md#work, Docs/Commands/Workers.md#jobboard-work
            """)

    @Option(
        help: ArgumentHelp(
            "The worker's name; each worker needs its own. Required, except with --check.", valueName: "name",
            variable: "JOBBOARD_WHO"))
    var who: String?

    @Flag(help: "Never start a job's command twice: trash the job if it fails or its outcome is unknown.")
    var atMostOnce = false

    @Flag(help: "Claim from the boards in the order given: from a later one only what the earlier ones lack.")
    var inOrder = false

    @Flag(help: "Claim nothing: replay the unfinished jobs that have steps, and print those that the script would hold.")
    var check = false

    @Option(
        help: ArgumentHelp(
            "With --check: take the jobs from this output of 'jobboard list --with-steps'.", valueName: "file",
            variable: "JOBBOARD_WORK_FROM"), completion: .file())
    var from: String?

    @Option(
        name: [.customShort("n"), .long],
        help: ArgumentHelp("Maximum number of jobs to run at a time.", valueName: "number", variable: "JOBBOARD_WORK_CONCURRENCY")
    )
    var concurrency = 1

    @Option(
        help: ArgumentHelp(
            "Run the command once for up to this many jobs, from 2 to 1000, each a line of JSON on its standard input.",
            valueName: "number", variable: "JOBBOARD_WORK_BATCH"))
    var batch: Int?

    @Option(
        help: ArgumentHelp(
            "With --batch: how long a job waits for its batch to fill, but no longer than --until-idle. Default: 1s.",
            valueName: "duration", variable: "JOBBOARD_WORK_BATCH_WAIT"))
    var batchWait: Duration?

    @Option(
        help: ArgumentHelp(
            "How long claims last after this worker's last heartbeat; from 1 s to 24 h.", valueName: "duration",
            variable: "JOBBOARD_WORK_LEASE"))
    var lease: Duration = .seconds(30)

    @Option(help: ArgumentHelp("Only jobs of this name; can be repeated.", valueName: "name", variable: "JOBBOARD_WORK_NAME"))
    var name: [String] = []

    @Option(
        help: ArgumentHelp(
            "Exit with 0 after this long without a claimable job.", valueName: "duration", variable: "JOBBOARD_WORK_UNTIL_IDLE"))
    var untilIdle: Duration?

    @Option(
        help: ArgumentHelp(
            "Stop commands that run longer than this, as a failure. In a workflow, it limits each step and the code between two.",
            valueName: "duration",
            variable: "JOBBOARD_WORK_MAX_RUN"))
    var maxRun: Duration?

    @Option(
        help: ArgumentHelp(
            "After a signal, let running commands finish for this long. Send the signal to the worker only. "
                + "Default: only open steps may end, for 30s.",
            valueName: "duration", variable: "JOBBOARD_WORK_DRAIN"))
    var drain: Duration?

    @Flag(help: "Run nothing: consume each job as soon as it is claimed. For trying things out.")
    var justConsume = false

    @Flag(name: .customLong("strict"), help: "Has no effect.")
    var ignoredFlag = false

    @Option(
        help: ArgumentHelp("With --just-consume: append a line for each job consumed.", valueName: "file", visibility: .hidden))
    var record: String?

    @Argument(
        parsing: .postTerminator, help: ArgumentHelp("The program and its arguments.", valueName: "command"), completion: .file())
    var command: [String] = []

    @Option(help: ArgumentHelp("The board; can be repeated.", valueName: "name", variable: "JOBBOARD_BOARD"))
    var board = ["default"]

    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var log: LogOptions

    private var boards: [String] {
        inOrder ? board.indices.filter { board.firstIndex(of: board[$0]) == $0 }.map { board[$0] } : Set(board).sorted()
    }
    private var names: [String] { Set(name).sorted() }
    /// Each board with each name.
    private var sources: [(board: String, name: String?)] {
        boards.flatMap { board in names.isEmpty ? [(board, nil)] : names.map { (board, $0) } }
    }
    private var drained: CommandHandler.Drain { drain.map { $0 > .zero ? .all : .nothing } ?? .steps }
    private var owner: String { who ?? "" }

    func validate() throws {
        if who == nil, !check { throw ValidationError("Missing expected argument '--who <name>'") }
        if justConsume, check { throw ValidationError("--check can't be combined with --just-consume") }
        if justConsume, atMostOnce || inOrder {
            throw ValidationError("--at-most-once and --in-order can't be combined with --just-consume")
        }
        if let batch, !(2...1000).contains(batch) { throw ValidationError("--batch must be from 2 to 1000") }
        if batch != nil, atMostOnce || check || justConsume {
            throw ValidationError("--batch can't be combined with --at-most-once, --check or --just-consume")
        }
        if batchWait != nil, batch == nil { throw ValidationError("--batch-wait requires --batch") }
        if from != nil, !check { throw ValidationError("--from requires --check") }
        if command.isEmpty != justConsume { throw ValidationError("specify either a command after -- or --just-consume") }
        if maxRun != nil, justConsume { throw ValidationError("--max-run can't be combined with --just-consume") }
        if let maxRun, maxRun <= .zero { throw ValidationError("--max-run must be greater than 0") }
        if sources.count > 64 { throw ValidationError("the number of boards times the number of names must be at most 64") }
        if record != nil, !justConsume { throw ValidationError("--record requires --just-consume") }
        if !(1...1000).contains(concurrency) { throw ValidationError("-n must be from 1 to 1000") }
        if lease < .seconds(1) || lease > .seconds(86_400) { throw ValidationError("--lease must be from 1s to 24h") }
    }

    func run() async throws {
        LogFormat.current = log.logFormat
        // If SIGCHLD is ignored, the system does not keep exit statuses. The parent process may have left it ignored.
        signal(SIGCHLD, SIG_DFL)
        let ignoresHangup = IgnoredSignal.hangup
        let words = SystemText.lastArguments(command)
        if let program = words.first, Spawn.find(program) == nil {
            throw CommandFailure.usage("can't run \(command[0]): not found or not executable")
        }
        // A log line that waits for the reader of standard error would hold up a job's verdict, and the end of the worker.
        _ = Console.queueNotes()
        let thread = try CommandThread()
        var logger = Logger(label: "jobboard.work", factory: { _ in LineLogHandler() })
        logger.logLevel = .warning
        let credentials = try cluster.sharedCredentials()
        let client = try cluster.makeClient(board: boards[0], credentials: credentials)
        let idle = untilIdle.map { limit in
            IdleMonitor(limit: limit) { [sources] in
                for (board, name) in sources
                where try await client.explainClaim(worker: owner, name: name, board: board).job != nil {
                    return true
                }
                return false
            }
        }
        let nodes = try cluster.addresses().addresses.joined(separator: ",")
        let handler = CommandHandler(
            command: Spawn.Command(
                words: words,
                environment: CommandHandler.environment(nodes: nodes, credentials: credentials.variables),
                diesWithThread: true,
                ignoresHangup: ignoresHangup),
            limit: maxRun, thread: thread, client: client, drain: drained)
        if check { return try await runCheck(handler, client) }
        let signals = try StopSignals(ignoringHangup: ignoresHangup, first: announceDrain, again: thread.stopAll)
        defer { withExtendedLifetime(signals) {} }
        var services = [
            try service(client, handler, idle, logger),
            .init(service: signals, successTerminationBehavior: .gracefullyShutdownGroup),
        ]
        if let idle {
            services.append(.init(service: idle, successTerminationBehavior: .gracefullyShutdownGroup))
        }
        let failure: (any Error)?
        do {
            try await ServiceGroup(configuration: .init(services: services, logger: logger)).run()
            failure = nil
        } catch {
            failure = error
        }
        // Processes that commands have left behind get their SIGKILL before this process ends.
        await thread.untilNoneIsLeft()
        await client.shutdown()
        switch failure {
        case nil: break
        case let trouble as JobboardWorker.CannotRun: throw CommandFailure.failed("\(trouble); the job was abandoned")
        case let error?: throw error
        }
    }

    private func runCheck(_ handler: CommandHandler, _ client: JobboardClient) async throws {
        let deployment = DeploymentCheck(handler: handler, names: names, concurrency: concurrency)
        do {
            try await deployment.run(boards: boards, file: from, client: client)
        } catch {
            await client.shutdown()
            throw error
        }
        await client.shutdown()
    }

    @Sendable private func announceDrain() {
        guard drained == .all, let time = drain?.defaultValueDescription else { return }
        Console.report("draining: running jobs have \(time) to finish; signal again to stop them", .info)
    }

    private func service(
        _ client: JobboardClient, _ handler: CommandHandler, _ idle: IdleMonitor?, _ logger: Logger
    ) throws -> ServiceGroupConfiguration.ServiceConfiguration {
        guard !justConsume else {
            let recorder = try record.map { path throws(CommandFailure) in try JobRecorder(path: path) }
            return .init(
                service: JustConsume(
                    client: client, who: owner, concurrency: concurrency, lease: lease, wait: .seconds(30), sources: sources,
                    recorder: recorder, idle: idle))
        }
        var configuration = JobboardWorker.Configuration()
        configuration.runsScripts = true
        configuration.otherBoards = Array(boards.dropFirst())
        configuration.inOrder = inOrder
        configuration.concurrency = concurrency
        configuration.lease = lease
        configuration.shutdown = drained == .nothing ? .cancel : .finish(within: drain ?? CommandHandler.stepDrain)
        if let idle { configuration.isBusy = { $0 ? idle.began() : idle.ended() } }
        let worker = JobboardWorker(board: client, name: owner, configuration: configuration, logger: logger)
        if let batch {
            let wait: Duration = batchWait ?? JobboardWorker.defaultBatchWait
            worker.register(names: names, batch: batch, batchWait: min(wait, untilIdle ?? wait)) { context in
                try handler.refuseWhileStopping()
                return try await handler.handle(batch: context)
            }
        } else {
            register(handler, with: worker, client)
        }
        // A job may be unclaimable because this worker has just claimed it, or have just come back from its session.
        idle?.add { try await worker.claims()?.isEmpty != true }
        return .init(service: worker)
    }

    private func register(_ handler: CommandHandler, with worker: JobboardWorker, _ client: JobboardClient) {
        let gate = GroupGate(client: client) { try await worker.claims() }
        let gated: JobboardWorker.Handler = { [atMostOnce] claim in
            try await gate.admit(claim.job) {
                try handler.refuseWhileStopping()
                if atMostOnce { try await claim.makeLastClaim() }
                return try await handler.handle(claim)
            }
        }
        worker.register(names: names, options: JobboardWorker.HandlerOptions(atMostOnce: atMostOnce), handler: gated)
    }
}
