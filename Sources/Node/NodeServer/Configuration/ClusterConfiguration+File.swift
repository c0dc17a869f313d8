import BoardRules
import FoundationEssentials
import Logging
import WireFormat

extension ClusterConfiguration {
    /// Reads a cluster file (JSON). Every mistake is a one-line error that names the file and the key.
    package static func load(file path: String) throws(ConfigurationError) -> ClusterConfiguration {
        let text = try TextFile.read(path, limit: 1 << 20)
        do {
            return try read(text, file: path)
        } catch {
            throw ConfigurationError("\(path): \(error.description)")
        }
    }

    /// Parses the text of a cluster file. `file`: its path. Other files that it names are relative to the same folder.
    package static func read(_ text: [UInt8], file: String? = nil) throws(ConfigurationError) -> ClusterConfiguration {
        let value: JSONValue
        do {
            value = try JSONReader.readFile(JSONReader.withoutComments(text))
        } catch {
            throw ConfigurationError("not JSON: \(error.message)")
        }
        var section = try FileSection(value, name: "the file")
        var configuration = ClusterConfiguration(cluster: try section.name("cluster"), nodes: try nodes(&section))
        configuration.secret = try secret(&section, file)
        configuration.dataFolder = try section.optionalText("data").map(expandingHome)
        if let level = try section.optionalText("log_level") {
            guard let known = Logger.Level(rawValue: Spelling.word(level)) else {
                throw ConfigurationError(
                    "\"log_level\" must be trace, debug, info, notice, warning, error or critical, not \"\(level)\"")
            }
            configuration.logLevel = known
        }
        configuration.security = try security(&section, file)
        configuration.httpHosts = try section.texts("http_hosts")
        configuration.httpOrigins = try section.texts("http_origins")
        let idle = configuration.httpIdleMilliseconds
        configuration.httpIdleMilliseconds = try section.number("http_idle_ms", in: 1000...86_400_000, otherwise: idle)
        configuration.heartbeatMilliseconds = try section.number("heartbeat_ms", in: 5...10_000, otherwise: 50)
        configuration.electionTimeoutMilliseconds = try section.number("election_timeout_ms", in: 50...60_000, otherwise: 500)
        configuration.snapshotBytes = try section.number("snapshot_bytes", in: 64 << 10...1 << 40, otherwise: 64 << 20)
        configuration.segmentBytes = try section.number("segment_bytes", in: 8 << 20...1 << 30, otherwise: 64 << 20)
        let sizes = 0...Journal.mostBytes
        configuration.journal.hasDefaultBytes = !section.has("journal_bytes")
        configuration.journal.hasDefaultFinishedBytes = !section.has("journal_bytes") && !section.has("finished_bytes")
        configuration.journal.bytes = try section.number("journal_bytes", in: sizes, otherwise: configuration.journal.bytes)
        guard configuration.journal.bytes == 0 || configuration.journal.bytes >= 1 << 20 else {
            throw ConfigurationError("\"journal_bytes\" must be 0 or at least 1048576")
        }
        let finished = try section.number("finished_bytes", in: sizes, otherwise: configuration.journal.bytes)
        guard finished == 0 || finished >= 1 << 20 else {
            throw ConfigurationError("\"finished_bytes\" must be 0 or at least 1048576")
        }
        guard finished == 0 || configuration.journal.bytes > 0 else {
            throw ConfigurationError("\"finished_bytes\" requires a journal, but \"journal_bytes\" is 0")
        }
        configuration.journal.finishedBytes = finished
        configuration.journal.days = try section.number("journal_days", in: 1...36_500, otherwise: configuration.journal.days)
        let memory = try section.number("memory_bytes", in: 0...1 << 50, otherwise: 0)
        guard memory == 0 || memory >= 64 << 20 else { throw ConfigurationError("\"memory_bytes\" must be at least 67108864") }
        configuration.room.memoryBytes = memory == 0 ? nil : memory
        let backlog = try section.number("backlog_bytes", in: 0...1 << 50, otherwise: .max)
        guard backlog == 0 || backlog >= 64 << 20 else {
            throw ConfigurationError("\"backlog_bytes\" must be 0 or at least 67108864")
        }
        configuration.room.backlogBytes = backlog == .max ? nil : backlog
        try section.refuseOthers()
        try configuration.check()
        try configuration.security.check()
        return configuration
    }

    private static func secret(_ section: inout FileSection, _ file: String?) throws(ConfigurationError) -> SecretSource? {
        let text = try section.optionalText("secret")
        guard let name = try section.optionalText("secret_file") else { return text.map { .text($0, file: file) } }
        guard text == nil else { throw ConfigurationError("\"secret\" and \"secret_file\" can't be used together") }
        return .file(path(name, beside: file))
    }

    private static func security(_ section: inout FileSection, _ file: String?) throws(ConfigurationError) -> SecuritySettings {
        var settings = SecuritySettings()
        settings.isInsecure = try section.optionalBool("insecure") ?? false
        settings.accessFile = try section.optionalText("access_file").map { path($0, beside: file) }
        if let value = section.take("tls") {
            var tls = try FileSection(value, name: "\"tls\"")
            guard let peers = SecuritySettings.PeerMode(rawValue: Spelling.word(try tls.optionalText("peers") ?? "require"))
            else {
                throw ConfigurationError("\"peers\" in \"tls\" must be accept, dial or require")
            }
            let clients = Spelling.word(try tls.optionalText("clients") ?? "require")
            guard ["accept", "require"].contains(clients) else {
                throw ConfigurationError("\"clients\" in \"tls\" must be accept or require")
            }
            settings.tls = SecuritySettings.TLS(
                authorityFile: path(try tls.name("ca_file"), beside: file),
                certificateFile: path(try tls.name("cert_file"), beside: file),
                keyFile: path(try tls.name("key_file"), beside: file),
                peers: peers, acceptsPlainClients: clients == "accept")
            try tls.refuseOthers()
        }
        return settings
    }

    private static func path(_ name: String, beside file: String?) -> String {
        guard !name.hasPrefix("/"), let end = file?.lastIndex(of: "/"), let file else { return expandingHome(name) }
        let beside = String(file[...end] + name)
        return name.hasPrefix("~/") && !FileManager.default.fileExists(atPath: beside) ? expandingHome(name) : beside
    }

    /// `~` stands for the home folder, unless the path exists as it is written: 0.1.0 created a folder of that name.
    private static func expandingHome(_ path: String) -> String {
        guard path == "~" || path.hasPrefix("~/"), !FileManager.default.fileExists(atPath: path) else { return path }
        return (ProcessInfo.processInfo.environment["HOME"] ?? URL.homeDirectory.path) + path.dropFirst()
    }

    private static func nodes(_ section: inout FileSection) throws(ConfigurationError) -> [Node] {
        guard let items = section.take("nodes")?.items else { throw ConfigurationError("\"nodes\" must be an array of objects") }
        var nodes: [Node] = []
        for (offset, item) in items.enumerated() {
            var node = try FileSection(item, name: "nodes[\(offset)]")
            let httpPort = try node.port("http_port", isOptional: true)
            nodes.append(
                Node(
                    id: try node.number("id", in: 1...UInt64(Int64.max)), host: Spelling.trimmed(try node.name("host")),
                    peerPort: try node.port("peer_port")!, clientPort: try node.port("client_port")!, httpPort: httpPort))
            if nodes[offset].host.contains("/") || nodes[offset].host.count(where: { $0 == ":" }) == 1 {
                throw ConfigurationError("\"host\" in nodes[\(offset)] must be a name or an address, without scheme or port")
            }
            nodes[offset].listen = try node.optionalText("listen")
            // The resolver would take "*" for loopback.
            if let listen = nodes[offset].listen,
                listen == "*" || listen.hasPrefix("[") || listen.count(where: { $0 == ":" }) == 1
            {
                throw ConfigurationError(
                    "\"listen\" in nodes[\(offset)] must be an address without port or brackets, such as 0.0.0.0 or ::")
            }
            try node.refuseOthers()
        }
        return nodes
    }

    /// Checks rules beyond the type and range of a single key.
    private func check() throws(ConfigurationError) {
        guard (1...Self.maxNodes).contains(nodes.count) else {
            throw ConfigurationError("\"nodes\" must list 1 to \(Self.maxNodes) nodes, not \(nodes.count)")
        }
        var ids: Set<UInt64> = []
        var ports: Set<String> = []
        for node in nodes {
            guard ids.insert(node.id).inserted else { throw ConfigurationError("\"id\" \(node.id) is used twice in \"nodes\"") }
            for port in [node.peerPort, node.clientPort] + (node.httpPort.map { [$0] } ?? []) {
                guard ports.insert("\(node.host):\(port)").inserted else {
                    throw ConfigurationError("port \(port) of \(node.host) is used twice")
                }
            }
        }
        guard segmentBytes % 4096 == 0 else { throw ConfigurationError("\"segment_bytes\" must be a multiple of 4096") }
        guard electionTimeoutMilliseconds >= 4 * heartbeatMilliseconds else {
            throw ConfigurationError("\"election_timeout_ms\" must be at least four times \"heartbeat_ms\"")
        }
    }
}
