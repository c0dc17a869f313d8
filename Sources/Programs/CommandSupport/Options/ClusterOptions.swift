package import ArgumentParser
package import Jobboard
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
            "Client addresses of the nodes; one is enough to discover the rest. Default: \(defaultNode), or if nothing listens "
                + "there, those in \(InstalledCluster.file).",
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

    package func validate() throws {
        if nodes != nil, config != nil { throw ValidationError("--nodes and --config can't be used together") }
        if timeout <= .zero { throw ValidationError("--timeout must be greater than 0") }
    }

    /// The nodes' client addresses, and the cluster's name; that is empty if unknown.
    package func addresses() throws -> (addresses: [String], cluster: String) {
        let named = try config.map(ClusterConfiguration.load)
        if let configuration = try named ?? (nodes == nil ? InstalledCluster.loadUnlessShadowed() : nil) {
            return (configuration.clientAddresses, configuration.cluster)
        }
        let addresses = Self.split(nodes ?? Self.defaultNode)
        guard !addresses.isEmpty else { throw CommandFailure.usage("at least one node address is required") }
        return (addresses, "")
    }

    package static func split(_ list: String) -> [String] {
        list.split { $0 == "," || $0.isWhitespace }.map(String.init)
    }

    package func makeClient(board: String = "default") throws -> JobboardClient {
        let (addresses, cluster) = try addresses()
        return try Self.makeClient(addresses, cluster: cluster, board: board, timeout: timeout)
    }

    package static func makeClient(
        _ addresses: [String], cluster: String = "", board: String = "default", timeout: Duration,
        eventLoopGroup: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) throws -> JobboardClient {
        let endpoints = try addresses.map { try JobboardClient.Endpoint(parsing: $0) }
        var configuration = JobboardClient.Configuration(endpoints: endpoints, board: board)
        configuration.timeouts.call = timeout
        configuration.cluster = cluster.isEmpty ? nil : cluster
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
            await client.shutdown()
            throw error
        }
    }
}

/// The option `--board`.
package struct BoardOptions: ParsableArguments {
    package init() {}

    @Option(help: ArgumentHelp("The board.", valueName: "name", variable: "JOBBOARD_BOARD"))
    package var board = "default"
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
