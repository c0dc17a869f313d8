import WireFormat
import ArgumentParser
import CommandSupport
import HTTPGateway
import Jobboard
import Logging
import NIOConcurrencyHelpers
import NodeServer
import ServiceLifecycle
import UnixSignals

/// `jobboard gateway`.
struct GatewayCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gateway",
        abstract: "Run a standalone HTTP gateway to a cluster.",
        discussion: """
            Every node already serves HTTP on its "http_port". Use this command on machines without a node: it needs no data \
            folder, and you can run any number of gateways. SIGTERM and SIGINT shut it down gracefully.

            Examples:
              jobboard gateway --config cluster.json
              jobboard gateway --nodes 127.0.0.1:7201,127.0.0.1:7202 --port 8080
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: ArgumentHelp("The address to listen on.", valueName: "address", variable: "JOBBOARD_GATEWAY_HOST"))
    var host = "127.0.0.1"

    // Not JOBBOARD_GATEWAY_PORT: Kubernetes sets that if there is a service of the name jobboard-gateway.
    @Option(help: ArgumentHelp("The port to listen on.", valueName: "port", variable: "JOBBOARD_GATEWAY_HTTP_PORT"))
    var port: UInt16 = 7301

    @Option(
        name: .customLong("allow-host"),
        help: ArgumentHelp(
            "A host name that clients may use, in addition to localhost and IP addresses.", valueName: "name",
            variable: "JOBBOARD_GATEWAY_ALLOW_HOST"))
    var hosts: [String] = []

    @Option(
        name: .customLong("allow-origin"),
        help: ArgumentHelp(
            "An origin whose web pages may call the gateway, such as https://tools.example.com.", valueName: "origin",
            variable: "JOBBOARD_GATEWAY_ALLOW_ORIGIN"))
    var origins: [String] = []

    @Flag(help: "Allow listening on non-loopback addresses. Any client that can reach the port has full access.")
    var insecure = false

    @OptionGroup var log: LogOptions

    func run() async throws {
        LogFormat.current = log.logFormat
        guard insecure || HostAddresses(of: host, port: Int(port)).areLoopback else {
            throw CommandFailure.usage("refusing to listen on \(host) without TLS; use a loopback address, or pass --insecure")
        }
        _ = Console.queueNotes()
        let logger = Logger(label: "jobboard", factory: { _ in LineLogHandler(level: NIOLockedValueBox(.info)) })
        let (addresses, name) = try cluster.addresses()
        var settings = GatewaySettings(host: host, port: Int(port), nodes: addresses, own: nil)
        settings.cluster = name
        settings.hosts = hosts
        settings.origins = origins
        settings.version = RootCommand.number
        settings.limits.connections = min(settings.limits.connections, Descriptors.raiseLimit() / 4)
        try await ServiceGroup(
            services: [Gateway(settings, logger: logger)], gracefulShutdownSignals: [.sigint, .sigterm], logger: logger
        ).run()
    }
}
