import Consensus
package import EventLog
import FoundationEssentials
package import Logging
package import NodeEngine
import NodeStorage
import Primitives
import WireFormat

/// The contents of a cluster file. `Docs/Configuration.md` describes its keys.
package struct ClusterConfiguration: Sendable, Equatable {
    package struct Node: Sendable, Equatable {
        package var id: UInt64
        /// The name or address by which other nodes and clients reach it.
        package var host: String
        /// The address to listen on, if that is not `host`.
        package var listen: String?
        /// Used for both TCP and UDP.
        package var peerPort: Int
        package var clientPort: Int
        package var httpPort: Int?
        /// Not from the file: `jobboard serve --test-clock` sets it.
        package var hasTestClock = false

        package init(id: UInt64, host: String, peerPort: Int, clientPort: Int, httpPort: Int? = nil) {
            self.id = id
            self.host = host
            self.peerPort = peerPort
            self.clientPort = clientPort
            self.httpPort = httpPort
        }

        /// The address for clients, "host:port".
        package var clientAddress: String { Self.address(host, clientPort) }

        package var listenHost: String { listen ?? host }

        /// Where programs on its own machine reach one of its ports, "host:port". `host` may be an address that only others can
        /// use, for example behind a port mapping.
        package func localAddress(port: Int) -> String {
            Self.address(["0.0.0.0": "127.0.0.1", "::": "::1"][listenHost] ?? listenHost, port)
        }

        private static func address(_ host: String, _ port: Int) -> String {
            host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
        }
    }

    /// Enough to replace seven voters at once.
    package static let maxNodes = 16

    package var cluster: String
    /// Where the nodes are. They are the members only in a new cluster and in format 1.
    package var nodes: [Node]
    /// Where the cluster secret is found; nil for the development secret.
    package var secret: SecretSource?
    /// The folder for the nodes' data. Each node uses the folder `node-ID` in it.
    package var dataFolder: String?
    /// The lowest level that is logged; nil if the file does not set it.
    package var logLevel: Logger.Level?
    package var security = SecuritySettings()
    /// Names under which HTTP clients may address the nodes, beside their hosts, localhost and IP addresses.
    package var httpHosts: [String] = []
    /// Origins of web pages that may use the nodes' HTTP interface.
    package var httpOrigins: [String] = []
    /// How long an HTTP connection may be idle.
    package var httpIdleMilliseconds = UInt64(GatewayLimits().idleTime / .milliseconds(1))
    package var heartbeatMilliseconds: UInt64 = 50
    package var electionTimeoutMilliseconds: UInt64 = 500
    package var segmentBytes: UInt64 = 64 << 20
    /// A snapshot is taken after this many bytes of log.
    package var snapshotBytes: UInt64 = 64 << 20

    package var journal = Journal()

    package var room = Room()

    package var hasTestClock: Bool { nodes.contains(where: \.hasTestClock) }

    package init(cluster: String, nodes: [Node]) {
        self.cluster = cluster
        self.nodes = nodes
    }

    /// A single node on loopback, for `serve` without a cluster file.
    package static func singleNode(
        clientPort: Int = 7201, peerPort: Int = 7101, httpPort: Int? = 7301
    ) -> ClusterConfiguration {
        ClusterConfiguration(
            cluster: "single",
            nodes: [Node(id: 1, host: "127.0.0.1", peerPort: peerPort, clientPort: clientPort, httpPort: httpPort)])
    }

    /// Throws when the node is not in the file.
    package func node(_ id: UInt64) throws(ConfigurationError) -> Node {
        if let node = nodes.first(where: { $0.id == id }) { return node }
        let ids = nodes.map { "\($0.id)" }.joined(separator: ", ")
        throw ConfigurationError("node \(id) is not in cluster \"\(cluster)\", which has \(ids)")
    }

    /// The ids of the nodes, as the voters of a new cluster. Throws if their number does not allow one.
    package func founders() throws(ConfigurationError) -> [UInt64] {
        guard Configuration.allows(voters: nodes.count) else {
            throw ConfigurationError(NodeRecovery.cannotFound(nodes: nodes.count).description)
        }
        return nodes.map(\.id)
    }

    var clientAddressesByNode: [NodeID: String] {
        Dictionary(uniqueKeysWithValues: nodes.map { (NodeID($0.id), $0.clientAddress) })
    }

    /// The nodes' addresses for clients, "host:port", in the order of the file.
    package var clientAddresses: [String] { nodes.map(\.clientAddress) }

    /// Used if the file names no secret. It is public, so it is allowed only on loopback, or if peers must use TLS.
    private static let developmentSecret = "jobboard development secret: loopback only"

    /// The secret that a node uses. Reads the file that holds it.
    func nodeSecret() throws(ConfigurationError) -> ClusterSecret {
        ClusterSecret(try secret?.read() ?? Self.developmentSecret, cluster: cluster)
    }

    /// Nil if the node is to keep no event journal.
    package var journalOptions: ArchiveOptions? {
        guard journal.bytes > 0 else { return nil }
        var options = ArchiveOptions(maxBytes: journal.bytes, maxAge: journal.days * 86_400_000)
        if journal.hasDefaultBytes {
            options.maxBytes = Journal.mostBytes
            options.defaultBytes = journal.bytes
        }
        return options
    }

    /// Nil if the node is to store no finished jobs.
    package var finishedOptions: ArchiveOptions? {
        guard var options = journalOptions, journal.finishedBytes > 0 else { return nil }
        if !journal.hasDefaultFinishedBytes {
            options.maxBytes = journal.finishedBytes
            options.defaultBytes = nil
        }
        return options
    }

    package func engineSettings() -> EngineSettings {
        var settings = EngineSettings(cluster: cluster, clientAddresses: clientAddressesByNode)
        // An operator who lowers it wants frequent snapshots, also of a backlog.
        if snapshotBytes < settings.snapshotBytes { settings.backlog.bytes = .max }
        settings.snapshotBytes = snapshotBytes
        settings.hasTestClock = hasTestClock
        let zones =
            ProcessInfo.processInfo.environment["TZDIR"].flatMap { $0.isEmpty ? nil : $0 } ?? SchedulePlanner.timeZoneFolder
        settings.timeZoneFile = { FileManager.default.contents(atPath: zones + "/" + $0).map(Array.init) }
        let machine = MemoryLimit.detected()
        settings.replica.memoryBytes = room.memoryBytes ?? machine.map(MemoryLimit.part) ?? 0
        settings.details.limit = room.backlogBytes ?? 0
        // Programs may rely on the refusal that such a file gave before format 6.
        settings.details.countAsMemory = room.memoryBytes != nil && room.backlogBytes == nil
        settings.disk.segmentBytes = segmentBytes
        settings.details.fileBytes = min(settings.details.fileBytes, Int(settings.disk.detailsFileBytes))
        // A state larger than the machine's memory can't be loaded.
        settings.loadableBytes = machine.map { max($0, settings.replica.memoryBytes) } ?? .max
        settings.sessionKey = SessionHash.key
        settings.replica.heartbeat = heartbeatMilliseconds
        settings.replica.electionTimeout = electionTimeoutMilliseconds
        return settings
    }
}

/// A cluster file that can't be used: one line that names the file and the key.
package struct ConfigurationError: UsageError {
    package var description: String
    /// The file may be right, and the machine's network not ready yet.
    package var mayPass: Bool

    package init(_ description: String, mayPass: Bool = false) {
        self.description = description
        self.mayPass = mayPass
    }
}

extension ClusterConfiguration {
    /// What the jobs may take, in bytes.
    package struct Room: Sendable, Equatable {
        /// For a node's state; nil for a share of the machine's memory.
        package var memoryBytes: UInt64?
        /// For large details; 0 for no limit, and nil if the file does not set it.
        package var backlogBytes: UInt64?
    }

    /// What a node keeps on disk of the past.
    package struct Journal: Sendable, Equatable {
        static let mostBytes: UInt64 = 1 << 38

        /// For old events; 0 for no event journal.
        package var bytes = UInt64(Budget.journalBytes.limit)
        /// For finished jobs, which need the event journal.
        package var finishedBytes = UInt64(Budget.finishedBytes.limit)
        package var days: UInt64 = 30
        /// The file doesn't decide that size, which is then only the least.
        var hasDefaultBytes = true
        var hasDefaultFinishedBytes = true
    }
}
