import WireFormat
import ArgumentParser
import CProcess
import CommandSupport
import DataUpgrade
import Glibc
import HTTPGateway
import Jobboard
import Logging
import NIOConcurrencyHelpers
import NodeServer
import NodeStorage
import ServiceLifecycle
import TransportTLS
import UnixSignals

/// `jobboard serve`.
struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Run one node.",
        discussion: """
            Without --config, runs a single node on loopback, with its data in ./jobboard-data and HTTP on port 7301. SIGTERM \
            and SIGINT shut it down gracefully; SIGHUP reloads "nodes" and "log_level" from the cluster file.

            Examples:
              jobboard serve
              jobboard serve --config cluster.json --node 2 --data /var/lib/jobboard
              jobboard serve --config cluster.json --node 2 --check

            Manual: Docs/Configuration.md, Docs/Operating.md#start-and-stop
            """)

    private typealias ListedNodes = NIOLockedValueBox<[ClusterConfiguration.Node]>

    static let defaultData = "jobboard-data"
    static let defaultLogLevel = Logger.Level.info

    @Option(help: ArgumentHelp("The cluster file.", valueName: "file", variable: "JOBBOARD_CONFIG"), completion: .file())
    var config: String?

    @Option(help: ArgumentHelp("The node to run.", valueName: "id|auto", variable: "JOBBOARD_NODE"))
    var node: NodeChoice?

    @Option(
        help: ArgumentHelp(
            "The data folder; created if missing. Default: the cluster file's setting, or ./jobboard-data.", valueName: "folder",
            variable: "JOBBOARD_DATA"), completion: .directory)
    var data: String?

    @Option(
        name: .customLong("allow-host"),
        help: ArgumentHelp(
            "A host name that HTTP clients may use, in addition to the cluster file's \"http_hosts\".", valueName: "name",
            variable: "JOBBOARD_HTTP_HOSTS"))
    var hosts: [String] = []

    @Flag(
        help: ArgumentHelp(
            "Rejoin the cluster after losing the data folder: the node recovers what it had acknowledged from all its "
                + "peers before it participates again. Ignored if the folder contains a log."
        ))
    var rejoin = false

    @Flag(
        name: [.long, .customLong("begin")],
        help: ArgumentHelp(
            "Treat an empty data folder as part of a new cluster: the node participates immediately, without waiting for "
                + "all its peers to confirm that their folders are empty too. Jobs may be lost if the cluster is not new. "
                + "Ignored if the folder contains a log."
        ))
    var bootstrap = false

    @Flag(
        help: ArgumentHelp(
            "Check the cluster file against the data folder and the running nodes, without starting a node or disturbing "
                + "the others. Exits with code 2 if a check fails."
        ))
    var check = false

    @Flag(
        help: ArgumentHelp(
            "Run a single node for tests, whose clock 'jobboard clock advance' moves ahead. It needs a data folder of its own."))
    var testClock = false

    @Flag(
        help: ArgumentHelp(
            "Upgrade data that is older than format 6: once all nodes run with this flag, they finalize, which can't be undone, "
                + "and only then serve clients. Ignored from format 6 on."
        ))
    var upgrade = false

    @Option(
        help: ArgumentHelp(
            "The least severe level to log. Default: the cluster file's setting, or info.",
            valueName: "level",
            variable: "JOBBOARD_LOG_LEVEL")
    )
    var logLevel: LogLevel?

    @OptionGroup var log: LogOptions

    func validate() throws {
        if (config == nil) != (node == nil) { throw ValidationError("--config and --node must be used together") }
        if check, config == nil || rejoin || bootstrap {
            throw ValidationError("--check requires --config and --node, and can't be used with --rejoin or --bootstrap")
        }
        if rejoin && bootstrap { throw ValidationError("--rejoin and --bootstrap can't be used together") }
    }

    func run() async throws {
        if check, let config, let node { return try await checkFiles(config, node) }
        LogFormat.current = log.logFormat
        let logs = Console.queueNotes()
        let configuration = try loadConfiguration()
        let level = NIOLockedValueBox(logLevel?.level ?? configuration.logLevel ?? Self.defaultLogLevel)
        var logger = Logger(label: "jobboard", factory: { _ in LineLogHandler(level: level) })
        let own = try await (node ?? .id(1)).waitForNode(in: configuration, logger: logger)
        let number = own.id
        try await refuseOldData(configuration, number)
        logger[metadataKey: "node"] = "\(number)"
        for doubt in doubts(configuration) { logger.warning("check the cluster file", metadata: ["error.reason": "\(doubt)"]) }
        let connections = min(GatewayLimits().connections, Descriptors.raiseLimit() / 4)
        let phases = PhaseReporter()
        let security = try NodeSecurity(configuration, node: number)
        let nodes = NIOLockedValueBox(configuration.nodes)
        let running = NIOLockedValueBox<NodeServer?>(nil)
        let gateway = gatewaySettings(configuration, nodes, own, security, phases, connections).map { settings in
            var settings = settings
            settings.local.history = { running.withLockedValue { $0 }?.history }
            settings.local.connect = { running.withLockedValue { $0 }?.localPort.connect() }
            return Gateway(settings, logger: logger)
        }
        let server = try NodeServer(
            configuration: configuration, node: number, dataFolder: folder(configuration, number),
            emptyLog: rejoin ? .lost : try await mayBootstrap(configuration, number, logger) ? .beginning : .unexplained,
            logger: logger, security: security, logs: logs,
            others: gateway.map { gateway in OtherConnections(limit: connections) { gateway.connections } } ?? .absent,
            version: RootCommand.number, upgrades: upgrade, observer: gateway?.observer, entered: phases.enter)
        running.withLockedValue { $0 = server }
        jobboard_close_sockets_on_crash()
        let signals = await listenToSignals(logger) { [logger] in
            await reload(level, nodes, server, logger)
            await security?.files.reload(logger, isAsked: true)
        }
        defer { signals.cancel() }
        let watching = Task { [logger] in await security?.files.watch(logger) }
        defer { watching.cancel() }
        // Services are shut down from the last to the first: streams end before the node hands over its leadership.
        let services: [any Service] = [server] + (gateway.map { [$0] } ?? []) + [StopDeadline(logger: logger)]
        try await ServiceGroup(
            services: services, gracefulShutdownSignals: [.sigint, .sigterm], logger: logger
        ).run()
    }

    private func loadConfiguration() throws -> ClusterConfiguration {
        var configuration = try config.map { try ClusterConfiguration.load(file: $0) } ?? .singleNode()
        guard !testClock || configuration.nodes.count == 1 else {
            throw CommandFailure.usage("--test-clock is for a single node, but the cluster file has \(configuration.nodes.count)")
        }
        if testClock { configuration.nodes[0].hasTestClock = true }
        return configuration
    }

    private func refuseOldData(_ configuration: ClusterConfiguration, _ node: UInt64) async throws {
        let path = folder(configuration, node)
        try LegacyDataFolder.refuse(path)
        if !upgrade { try await FileCheck.refuseOldFormat(in: path, configuration: configuration, node: node) }
    }

    /// Two nodes that are to be added to a single one would otherwise be a majority of their file, and found a second cluster.
    private func mayBootstrap(_ configuration: ClusterConfiguration, _ node: UInt64, _ logger: Logger) async throws -> Bool {
        guard bootstrap else { return false }
        let check = try FileCheck(configuration: configuration, node: node)
        guard await check.findsRunningCluster(folder: folder(configuration, node)) else { return true }
        logger.warning("ignoring --bootstrap: a node in the cluster file belongs to a running cluster")
        return false
    }

    /// The node's HTTP interface; nil when the cluster file names no port for it.
    private func gatewaySettings(
        _ configuration: ClusterConfiguration, _ nodes: ListedNodes, _ own: ClusterConfiguration.Node, _ security: NodeSecurity?,
        _ phases: PhaseReporter, _ connections: Int
    ) -> GatewaySettings? {
        guard let port = own.httpPort else { return nil }
        var settings = GatewaySettings(
            host: own.listenHost, port: port, nodes: configuration.clientAddresses, own: own.clientAddress)
        settings.local.address = own.localAddress(port: own.clientPort)
        settings.local.hasTestClock = testClock
        settings.local.isListening = { phases.isListening }
        settings.cluster = configuration.cluster
        settings.hosts = configuration.httpHosts + hosts + [own.host]
        settings.origins = configuration.httpOrigins
        settings.others = {
            nodes.withLockedValue { $0 }.reduce(into: [:]) { others, node in
                if node.id != own.id, let port = node.httpPort { others[node.id] = Self.address(node.host, port) }
            }
        }
        settings.ownHTTP = Self.address(own.host, port)
        settings.version = RootCommand.number
        settings.limits.connections = connections
        settings.limits.idleTime = .milliseconds(configuration.httpIdleMilliseconds)
        if let security {
            settings.security.identity = { security.files.identity }
            settings.security.requiresTLS = !security.settings.acceptsPlainClients
            settings.security.lookUp = { caller throws(JobboardError) in try security.grant(of: caller) }
            settings.security.nodes = security.dialer().map { .init($0) }
        }
        return settings
    }

    private static func address(_ host: String, _ port: Int) -> String {
        JobboardClient.Endpoint.hostname(host, port: port).description
    }

    /// SIGUSR1 and SIGUSR2 would end the process without a word.
    private func listenToSignals(_ logger: Logger, hangup: @escaping @Sendable () async -> Void) async -> Task<Void, Never> {
        let signals = await UnixSignalsSequence(trapping: .sighup, .sigusr1, .sigusr2)
        return Task {
            for await signal in signals {
                guard signal == .sighup else {
                    logger.notice("ignoring signal", metadata: ["signal": "\(signal)"])
                    continue
                }
                await hangup()
            }
        }
    }

    private func reload(_ level: NIOLockedValueBox<Logger.Level>, _ nodes: ListedNodes, _ server: NodeServer, _ logger: Logger)
        async
    {
        guard config != nil else { return logger.notice("SIGHUP: no cluster file to reload") }
        do {
            let file = try loadConfiguration()
            let new = file.logLevel ?? logLevel?.level ?? Self.defaultLogLevel
            // The line is written under whichever level shows it.
            if new <= .notice { level.withLockedValue { $0 = new } }
            logger.notice("SIGHUP: reloaded the log level", metadata: ["log.level": "\(new.rawValue)"])
            level.withLockedValue { $0 = new }
            guard try await server.reloadNodes(from: file) else { return }
            nodes.withLockedValue { $0 = file.nodes }
            let ids = file.nodes.map { "\($0.id)" }.joined(separator: ",")
            logger.notice("SIGHUP: reloaded the nodes", metadata: ["peer.ids": "\(ids)"])
        } catch {
            logger.error("SIGHUP: can't reload the cluster file", metadata: ["error.reason": "\(error)"])
        }
    }

    private func checkFiles(_ config: String, _ choice: NodeChoice) async throws {
        let configuration = try ClusterConfiguration.load(file: config)
        let own = try choice.node(in: configuration)
        let node = own.id
        try await refuseOldData(configuration, node)
        for doubt in doubts(configuration) { Console.note("jobboard: warning: \(doubt)") }
        let check = try FileCheck(configuration: configuration, node: node)
        for doubt in check.security?.files.identity.doubts ?? [] { Console.note("jobboard: warning: \(doubt)") }
        try Console.write("\(config): valid for node \(node) of cluster \"\(configuration.cluster)\"\n")
        let address = own.localAddress(port: own.clientPort)
        var credentials = ClientCredentials()
        credentials.tls = check.security?.dialer().map { .init($0) }
        let client = try ClusterOptions.makeClient([address], timeout: .seconds(2), credentials: credentials)
        let status = try? await client.status(of: address, timeout: .seconds(2))
        await client.shutdown()
        let isRunning = status?.node == node && status?.cluster == configuration.cluster
        var findings = check.machine(isRunning: isRunning) + [check.folder(folder(configuration, node))] + check.founding()
        findings += await check.peers()
        findings += check.voters(folder: folder(configuration, node))
        for finding in findings {
            try Console.write("\(finding.verdict == .wrong ? "WRONG " : "")\(finding.line)\n")
        }
        let wrong = findings.count { $0.verdict == .wrong }
        guard wrong == 0 else { throw CommandFailure.usage("\(wrong) of the cluster file checks failed") }
    }

    /// What works, but probably not as it was meant.
    private func doubts(_ configuration: ClusterConfiguration) -> [String] {
        let isLiteral = data == nil && configuration.dataFolder?.prefix { $0 != "/" } == "~"
        let tilde = "\"data\" stays in the existing folder named ~, not in the home folder; move it while the node is stopped"
        return [configuration.secret?.invisiblePart, isLiteral ? tilde : nil].compactMap(\.self)
    }

    private func folder(_ configuration: ClusterConfiguration, _ number: UInt64) -> String {
        data ?? Self.defaultFolder(config == nil ? nil : configuration, number)
    }

    /// The data folder of a node without --data. `file`: nil without a cluster file.
    static func defaultFolder(_ file: ClusterConfiguration?, _ node: UInt64) -> String {
        file.map { "\($0.dataFolder ?? defaultData)/node-\(node)" } ?? defaultData
    }
}

/// A log level as an argument.
struct LogLevel: ExpressibleByArgument {
    var level: Logger.Level

    init(level: Logger.Level) {
        self.level = level
    }

    init?(argument: String) {
        guard let level = Logger.Level(rawValue: argument.lowercased()) else { return nil }
        self.level = level
    }

    var defaultValueDescription: String { level.rawValue }
    static var allValueStrings: [String] { Logger.Level.allCases.map(\.rawValue) }
}
