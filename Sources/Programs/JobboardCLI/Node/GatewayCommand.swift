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
            Every node already serves HTTP; use this on machines without a node. SIGTERM and SIGINT shut it down gracefully. On \
            other addresses than loopback it needs --tls-cert, --tls-key, and a cluster with an access file.

            Examples:
              jobboard gateway --nodes 127.0.0.1:7201,127.0.0.1:7202 --port 8080
              jobboard gateway --config cluster.json --token-file gw.token --host :: \\
                --tls-cert gw.pem --tls-key gw.key

            Manual: Docs/HTTP.md#the-gateway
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

    @Option(
        help: ArgumentHelp("Serve HTTPS with this certificate.", valueName: "file", variable: "JOBBOARD_GATEWAY_TLS_CERT"),
        completion: .file())
    var tlsCert: String?

    @Option(
        help: ArgumentHelp("The certificate's private key.", valueName: "file", variable: "JOBBOARD_GATEWAY_TLS_KEY"),
        completion: .file())
    var tlsKey: String?

    @Option(
        help: ArgumentHelp(
            "Close connections that are idle for this long. Set it above your load balancer's idle time.", valueName: "duration",
            variable: "JOBBOARD_GATEWAY_IDLE_TIME"))
    var idleTime: Duration = GatewayLimits().idleTime

    @Flag(help: "Allow listening on non-loopback addresses without TLS or without a token.")
    var insecure = false

    @OptionGroup var log: LogOptions

    func validate() throws {
        if (tlsCert == nil) != (tlsKey == nil) { throw ValidationError("--tls-cert and --tls-key must be used together") }
        if idleTime < .seconds(1) || idleTime > .seconds(86_400) { throw ValidationError("--idle-time must be from 1s to 1d") }
    }

    func run() async throws {
        LogFormat.current = log.logFormat
        let mustBeSecure = !insecure && !HostAddresses(of: host, port: Int(port)).areLoopback
        guard !mustBeSecure || tlsCert != nil && cluster.tokenFile != nil else {
            let lack = tlsCert == nil ? "TLS" : "--token-file"
            throw CommandFailure.usage(
                "refusing to listen on \(host) without \(lack); use a loopback address, or pass --insecure")
        }
        let credentials = try cluster.credentials()
        let files = try tlsCert.map { try SecurityFiles(certificate: $0, key: tlsKey ?? "") }
        _ = Console.queueNotes()
        let logger = Logger(label: "jobboard", factory: { _ in LineLogHandler(level: NIOLockedValueBox(.info)) })
        let (addresses, name) = try cluster.addresses()
        var settings = GatewaySettings(host: host, port: Int(port), nodes: addresses, own: nil)
        settings.cluster = name
        settings.hosts = hosts
        settings.origins = origins
        settings.version = RootCommand.number
        settings.limits.idleTime = idleTime
        settings.limits.connections = min(settings.limits.connections, Descriptors.raiseLimit() / 4)
        settings.security.nodes = credentials.tls
        settings.security.token = credentials.token
        settings.security.requiresAccessFile = mustBeSecure
        if credentials.tls != nil { try await checkAccess(addresses, credentials, mustBeSecure: mustBeSecure) }
        if let files {
            settings.security.identity = { files.identity }
            settings.security.requiresTLS = true
        }
        let watching = await watch(files, logger)
        defer { watching?.cancel() }
        try await ServiceGroup(
            services: [Gateway(settings, logger: logger)], gracefulShutdownSignals: [.sigint, .sigterm], logger: logger
        ).run()
    }

    /// Finds a wrong token now instead of at each request. A cluster that is down does not keep the gateway from starting.
    private func checkAccess(_ addresses: [String], _ credentials: ClientCredentials, mustBeSecure: Bool) async throws {
        let client = try ClusterOptions.makeClient(addresses, timeout: .seconds(2), credentials: credentials)
        let answer: Result<Grant, JobboardError>
        do { answer = .success(try await client.grant()) } catch { answer = .failure(error) }
        await client.shutdown()
        if case .failure(let error) = answer, error.code == .unauthorized { throw error }
        guard case .success(let grant) = answer else {
            if case .failure(let error) = answer { Console.note("jobboard: warning: \(Console.printable(error.message))") }
            return
        }
        if let refusal = grant.refusal(of: AccessRule("act as a gateway", .read, .cluster)) { throw refusal }
        guard mustBeSecure, grant.principal == nil else { return }
        throw CommandFailure.usage(
            "refusing to listen on \(host), since the cluster has no access file; pass --insecure to allow it")
    }

    private func watch(_ files: SecurityFiles?, _ logger: Logger) async -> Task<Void, Never>? {
        guard let files else { return nil }
        let signals = await UnixSignalsSequence(trapping: .sighup)
        return Task {
            async let _: Void = files.watch(logger)
            for await _ in signals { await files.reload(logger, isAsked: true) }
        }
    }
}
