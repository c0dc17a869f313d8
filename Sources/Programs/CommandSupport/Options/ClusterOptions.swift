package import ArgumentParser
import BoardRules
import FoundationEssentials
package import Jobboard
import Logging
package import NIOCore
import NIOPosix
import NodeServer
import WireFormat

/// Which cluster to talk to, and how long to wait for it.
package struct ClusterOptions: ParsableArguments {
    package init() {}

    package static let defaultNode = "127.0.0.1:7201"

    @Option(
        help: ArgumentHelp(
            "Client addresses of the nodes; one is enough. Default: \(defaultNode), then \(InstalledCluster.file). "
                + "If these are two clusters, writes have no default.",
            valueName: "host:port,…",
            variable: "JOBBOARD_NODES"))
    package var nodes: String?

    @Option(
        help: ArgumentHelp(
            "Read the client addresses from this cluster file.", valueName: "file", variable: "JOBBOARD_CONFIG"),
        completion: .file())
    package var config: String?

    @Option(
        help: ArgumentHelp(
            "Timeout for each call, such as 500ms, 5s or 2m.", valueName: "duration", variable: "JOBBOARD_TIMEOUT"))
    package var timeout: Duration = .seconds(10)

    @Option(
        name: .customLong("tls-ca"),
        help: ArgumentHelp(
            "Use TLS, and trust the authorities in this file. Default: the cluster file's.", valueName: "file",
            variable: "JOBBOARD_TLS_CA"), completion: .file())
    package var authorities: String?

    @Option(
        help: ArgumentHelp("Authenticate with the token in this file.", valueName: "file", variable: "JOBBOARD_TOKEN_FILE"),
        completion: .file())
    package var tokenFile: String?

    package func validate() throws {
        if nodes != nil, config != nil { throw ValidationError("--nodes and --config can't be used together") }
        if timeout <= .zero { throw ValidationError("--timeout must be greater than 0") }
    }

    package static var isTimeoutGiven: Bool {
        CommandLine.arguments.contains { $0 == "--timeout" || $0.hasPrefix("--timeout=") }
            || !ProcessInfo.processInfo.environment["JOBBOARD_TIMEOUT", default: ""].isEmpty
    }

    private func clusterFile() throws -> ClusterConfiguration? {
        try config.map(ClusterConfiguration.load) ?? (nodes == nil ? InstalledCluster.loadAsDefault() : nil)
    }

    package func credentials() throws -> ClientCredentials { try credentials(try clusterFile()) }

    /// Credentials whose files the processes that this one starts can read too, even if they were given as pipes.
    package func sharedCredentials() throws -> ClientCredentials { try credentials(try clusterFile(), path: PipeCopy.path) }

    private func credentials(_ file: ClusterConfiguration?, path: (String) throws -> String = { $0 }) throws -> ClientCredentials
    {
        let tls = file?.security.tls
        let caFile: String? = authorities ?? (tls?.dials == true ? tls?.authorityFile : nil)
        return try ClientCredentials(caFile: caFile.map(path), tokenFile: tokenFile.map(path))
    }

    /// Nil without a cluster file, since nodes don't report it.
    package var journalDays: UInt64? { (try? clusterFile())?.journal.days }

    /// The nodes' client addresses, and the cluster's name; that is empty if unknown.
    package func addresses() throws -> (addresses: [String], cluster: String) { try addresses(try clusterFile()) }

    private func addresses(_ file: ClusterConfiguration?) throws -> (addresses: [String], cluster: String) {
        if let file { return (file.clientAddresses, file.cluster) }
        let addresses = Self.split(nodes ?? Self.defaultNode)
        guard !addresses.isEmpty else { throw CommandFailure.usage("at least one node address is required") }
        if let url = addresses.first(where: { $0.contains("://") }) {
            throw CommandFailure.usage("'\(url)' is a URL: use the host and client_port (7201 by default), not http_port")
        }
        return (addresses, "")
    }

    /// Adds the default port to addresses that have none.
    package static func split(_ list: String) -> [String] {
        list.split { $0 == "," || $0 == ";" || $0.isWhitespace }.map { address in
            let port = JobboardClient.Endpoint.defaultPort
            if !address.contains(":") || address.last == "]" { return "\(address):\(port)" }
            return (try? SocketAddress(ipAddress: String(address), port: port)) == nil ? String(address) : "[\(address)]:\(port)"
        }
    }

    package func makeClient(board: String = "default", credentials given: ClientCredentials? = nil) throws -> JobboardClient {
        let file = try clusterFile()
        let (addresses, cluster) = try addresses(file)
        return try Self.makeClient(
            addresses, cluster: cluster, board: board, timeout: timeout, credentials: try given ?? credentials(file),
            inquiresEarly: true)
    }

    package static func makeClient(
        _ addresses: [String], cluster: String = "", board: String = "default", timeout: Duration,
        credentials: ClientCredentials = ClientCredentials(), inquiresEarly: Bool = false,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws -> JobboardClient {
        let endpoints = try addresses.map { try JobboardClient.Endpoint(parsing: $0) }
        var configuration = JobboardClient.Configuration(endpoints: endpoints, board: board)
        configuration.timeouts.call = timeout
        if inquiresEarly { configuration.host = .command }
        configuration.cluster = cluster.isEmpty ? nil : cluster
        configuration.tls = credentials.tls
        configuration.token = credentials.token
        configuration.onOtherCluster = { Console.warn("\($0) belongs to another cluster, and is not used") }
        return try JobboardClient(configuration, eventLoopGroup: eventLoopGroup)
    }

    /// Runs `body` with a client, and shuts that down afterwards, also after an error. `key`: makes its writes under this
    /// idempotency key.
    package func withClient<Result>(
        board: String = "default", key: String? = nil, _ body: (JobboardClient) async throws -> Result
    ) async throws -> Result {
        let client = try makeClient(board: board)
        do {
            let result = try await body(key.map(client.withIdempotencyKey) ?? client)
            await client.shutdown()
            return result
        } catch {
            let explained = await explained(error, client)
            await client.shutdown()
            throw explained
        }
    }

    /// A new cluster that waits for a node looks like any other without a leader; only its status tells.
    private func explained(_ error: any Error, _ client: JobboardClient) async -> any Error {
        guard var failure = error as? JobboardError, failure.code == .unavailable, let cause = failure.cause,
            let all = try? addresses().addresses
        else { return error }
        // The error comes from the last attempt, which may have gone to the very node that is awaited.
        let node: String? =
            switch cause.kind {
            case .connectionRefused: all.first { $0 != cause.node }
            case .noLeader: all.first { $0 == cause.node }
            default: nil
            }
        guard let node, let wait = try? await client.status(of: node, timeout: .seconds(1)).repair.awaitedStart
        else { return error }
        failure.message = wait
        return failure
    }
}

/// The option `--board`.
package struct BoardOptions: ParsableArguments {
    package init() {}

    @Option(help: ArgumentHelp("The board.", valueName: "name", variable: "JOBBOARD_BOARD"))
    package var board = "default"

    /// The parsed option can't tell `--board default` from no option.
    package static var isTyped: Bool { CommandLine.arguments.contains { $0 == "--board" || $0.hasPrefix("--board=") } }
    package static var isGiven: Bool { isTyped || !ProcessInfo.processInfo.environment["JOBBOARD_BOARD", default: ""].isEmpty }
}

/// The option `--idempotency-key`.
package struct IdempotencyOptions: ParsableArguments {
    package init() {}

    @Option(
        name: .customLong("idempotency-key"),
        help: ArgumentHelp(
            "A unique name for this request. Repeating it with the same key has no further effect and returns the same result.",
            valueName: "key"))
    package var key: String?

    package func validate() throws {
        if let refusal = key.flatMap(IdempotencyKey.refusal) { throw ValidationError(refusal.message) }
    }
}
