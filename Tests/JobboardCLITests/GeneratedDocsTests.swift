import CommandSupport
import Foundation
import Logging
import NodeEngine
import Testing

@testable import JobboardCLI
@testable import NodeServer

/// The reference pages say what the code does. `UPDATE_DOCS=1` rewrites them.
@Suite struct GeneratedDocsTests {
    @Test func `the table of budgets is the table in code`() throws {
        try GeneratedPart(of: "Budgets.md").expect(Budget.markdown)
    }

    /// The meanings are written by hand, and `TidyTests` compares the keys with those that are read.
    @Test func `the table of the cluster file has the types and defaults of its reader`() throws {
        let part = try GeneratedPart(of: "Configuration.md")
        let defaults = try Self.defaults()
        var table = "| key | type | default | meaning |\n|---|---|---|---|\n"
        for row in part.text.split(separator: "\n").dropFirst(2) {
            let cells = row.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
            let key = cells[0].filter { $0 != "`" }
            let isRequired = Self.refusal(of: key, as: nil) != nil
            let value = try #require(isRequired ? "required" : defaults[key], "name the default of \(key) in this test")
            let type = try Self.type(of: key)
            table += "| `\(key)` | \(type) | \(value) | \(cells[cells.count - 1]) |\n"
        }
        try part.expect(table)
    }

    /// What holds if a file leaves a key out.
    private static func defaults() throws -> [String: String] {
        let read = try ClusterConfiguration.read(file(changing: "data", to: nil))
        let tls = try ClusterConfiguration.read(file(changing: "tls.peers", to: nil)).security.tls
        func list(_ texts: [String]) -> String { texts.isEmpty ? "none" : texts.joined(separator: ", ") }
        let memory = "\(MemoryLimit.part(100)) % of the memory of the machine or control group"
        return [
            "nodes[].http_port": read.nodes[0].httpPort?.description ?? "none",
            "nodes[].listen": read.nodes[0].listen ?? "`host`",
            "http_hosts": list(read.httpHosts),
            "http_origins": list(read.httpOrigins),
            "http_idle_ms": "\(read.httpIdleMilliseconds)",
            "secret_file": read.secret == nil ? "a fixed secret for development" : "set",
            "secret": read.secret == nil ? "none" : "set",
            "data": "`\(read.dataFolder ?? ServeCommand.defaultData)`",
            "insecure": "`\(read.security.isInsecure)`",
            "tls": read.security.tls == nil ? "none" : "set",
            "tls.peers": tls?.peers == .require ? "`require`" : "another",
            "tls.clients": tls?.acceptsPlainClients == false ? "`require`" : "`accept`",
            "access_file": read.security.accessFile ?? "none",
            "log_level": "`\((read.logLevel ?? ServeCommand.defaultLogLevel).rawValue)`",
            "heartbeat_ms": "\(read.heartbeatMilliseconds)",
            "election_timeout_ms": "\(read.electionTimeoutMilliseconds)",
            "segment_bytes": "\(read.segmentBytes)",
            "journal_bytes": "\(read.journal.bytes)",
            "finished_bytes": "a tenth of the disk, or `journal_bytes` if that is set",
            "journal_days": "\(read.journal.days)",
            "memory_bytes": read.room.memoryBytes?.description ?? memory,
            "backlog_bytes": read.room.backlogBytes?.description ?? "no limit, or a part of `memory_bytes` if that is set",
            "snapshot_bytes": "\(read.snapshotBytes)",
        ]
    }

    /// What the reader asks for when it refuses a value, such as "a whole number from 5 to 10000".
    private static func type(of key: String) throws -> String {
        let refusals = [#""?""#, "{}"].compactMap { refusal(of: key, as: $0) }
        let message = try #require(refusals.first { $0.contains("must be ") })
        let demand = try #require(message.range(of: "must be "), "\(message)")
        return message[demand.upperBound...].components(separatedBy: ", not ")[0]
    }

    /// Why a file is refused in which the key has this JSON value, or is missing; nil if it is accepted.
    private static func refusal(of key: String, as value: String?) -> String? {
        do throws(ConfigurationError) {
            _ = try ClusterConfiguration.read(file(changing: key, to: value))
            return nil
        } catch {
            return error.description
        }
    }

    /// The smallest cluster file, with one key set or left out.
    private static func file(changing key: String, to value: String?) -> [UInt8] {
        func object(_ members: [String: String]) -> String {
            "{" + members.map { "\"\($0.key)\":\($0.value)" }.joined(separator: ",") + "}"
        }
        let isOfNode = key.hasPrefix("nodes[].")
        var node = ["id": "1", "host": #""127.0.0.1""#, "peer_port": "7101", "client_port": "7201"]
        if isOfNode { node[String(key.dropFirst("nodes[].".count))] = value }
        var members = ["cluster": #""c""#, "nodes": "[\(object(node))]"]
        if key.hasPrefix("tls.") {
            var tls = ["ca_file": #""a""#, "cert_file": #""b""#, "key_file": #""c""#]
            tls[String(key.dropFirst("tls.".count))] = value
            members["tls"] = object(tls)
        } else if !isOfNode {
            members[key] = value
        }
        return Array(object(members).utf8)
    }
}
