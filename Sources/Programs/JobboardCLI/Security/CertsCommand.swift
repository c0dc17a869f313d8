import ArgumentParser
import BoardRules
import CertificateIssuing
import CommandSupport
import EventLog
import FoundationEssentials
import Glibc
import NodeServer
import TransportTLS
import WireFormat

/// `jobboard certs`.
struct CertsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certs", abstract: "Create a certificate authority, and certificates for nodes and gateways.",
        discussion: """
            Nodes and gateways reload a replaced certificate, and use it for new connections. Removing an authority makes the \
            nodes reconnect.

            Manual: Docs/Security.md
            """,
        subcommands: [Authority.self, Node.self, Gateway.self])

    struct Authority: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "ca", abstract: "Create an authority: ca.pem and ca.key.",
            discussion: """
                Nodes and clients need ca.pem. Keep ca.key off their machines: it can issue a certificate for any node.

                Example:
                  jobboard certs ca --dir pki

                Manual: Docs/Install.md#three-machines
                """)

        @Option(help: ArgumentHelp("The folder for the files; created if missing.", valueName: "folder"), completion: .directory)
        var dir: String

        @Option(help: ArgumentHelp("How long the authority is valid.", valueName: "duration"))
        var validFor = Lifetime(days: 3650)

        func run() async throws {
            try CertsCommand.write([("ca", try CertificateAuthority(lasting: validFor.checked()).own)], to: dir)
        }
    }

    struct Node: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "node", abstract: "Create node-ID.pem and node-ID.key for the nodes of a cluster file.",
            discussion: """
                Each certificate names its cluster and node, the node's "host", and all "http_hosts". No file is overwritten, so \
                use --out to renew certificates, and repeat any --host.

                Examples:
                  jobboard certs node --dir pki --config cluster.json
                  jobboard certs node --dir pki --config cluster.json --node 2 \\
                    --host localhost --out renewed

                Manual: Docs/Security.md#renewing-certificates
                """)

        @Option(help: ArgumentHelp("The cluster file.", valueName: "file", variable: "JOBBOARD_CONFIG"), completion: .file())
        var config: String

        @Option(help: ArgumentHelp("Only this node. Default: all.", valueName: "id"))
        var node: UInt64?

        @OptionGroup var issuing: IssuingOptions

        func run() async throws {
            let file = try ClusterConfiguration.load(file: config)
            let authority = try issuing.authority()
            // "http_hosts" may be written as URLs.
            let shared = file.httpHosts.map { String(($0.split(separator: "://").last ?? "").prefix { $0 != "/" && $0 != ":" }) }
            let issued = try (node.map { [try file.node($0)] } ?? file.nodes).map { node in
                let hosts = Set(([node.host] + shared + issuing.hosts).filter { !$0.isEmpty }).sorted()
                let name = NodeName(cluster: file.cluster, id: node.id)
                return ("node-\(node.id)", try authority.issue(to: name, hosts: hosts, lasting: issuing.validFor.checked()))
            }
            try CertsCommand.write(issued, to: issuing.out ?? issuing.dir)
        }
    }

    struct Gateway: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "gateway", abstract: "Create gateway.pem and gateway.key for a standalone gateway.",
            discussion: """
                The certificate serves HTTPS and grants no access to the nodes. For that, the gateway needs a token.

                Example:
                  jobboard certs gateway --dir pki --host jobs.example.com

                Manual: Docs/HTTP.md#the-gateway
                """)

        @OptionGroup var issuing: IssuingOptions

        func run() async throws {
            guard !issuing.hosts.isEmpty else { throw CommandFailure.usage("at least one --host is required") }
            let issued = try issuing.authority().issue(to: nil, hosts: issuing.hosts, lasting: issuing.validFor.checked())
            try CertsCommand.write([("gateway", issued)], to: issuing.out ?? issuing.dir)
        }
    }

    /// Writes all files or none, and prints their paths.
    private static func write(_ all: [(name: String, issued: CertificateAuthority.Issued)], to folder: String) throws {
        let base = folder.hasSuffix("/") ? folder : folder + "/"
        let files = all.flatMap { [("\(base)\($0).pem", $1.certificate, false), ("\(base)\($0).key", $1.key, true)] }
        if let (path, _, _) = files.first(where: { FileManager.default.fileExists(atPath: $0.0) }) {
            let option = all[0].name == "ca" ? "--dir" : "--out"
            throw CommandFailure.usage("\(path) already exists and is never overwritten; choose a new folder with \(option)")
        }
        do {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        } catch let error as CocoaError where error.code == .fileWriteNoPermission {
            throw CommandFailure.usage("\(folder): \(FileTrouble.text(EACCES, at: folder, ownFolder: folder))")
        } catch {
            // The first file fails too, with a better message.
        }
        for (index, (path, text, isPrivate)) in files.enumerated() {
            do {
                try NewFile.write(text.utf8, to: path, isPrivate: isPrivate)
            } catch {
                for written in files[..<index] { try? FileManager.default.removeItem(atPath: written.0) }
                throw error
            }
        }
        try Console.write(files.map { $0.0 + "\n" }.joined())
        Console.note("valid until \(RFC3339.text(JobTimestamp(milliseconds: all[0].issued.end * 1000)))")
    }
}

/// The options of the commands that use an authority.
struct IssuingOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The folder with ca.pem and ca.key.", valueName: "folder"), completion: .directory)
    var dir: String

    @Option(help: ArgumentHelp("The folder for the new files. Default: --dir.", valueName: "folder"), completion: .directory)
    var out: String?

    @Option(
        name: .customLong("host"), help: ArgumentHelp("A name or IP address that clients use; repeatable.", valueName: "name"))
    var hosts: [String] = []

    @Option(help: ArgumentHelp("How long the certificate is valid.", valueName: "duration"))
    var validFor = Lifetime(days: 365)

    func authority() throws -> CertificateAuthority {
        func read(_ name: String) throws -> (path: String, text: String) {
            ("\(dir)/\(name)", String(decoding: try TextFile.read("\(dir)/\(name)", limit: PEMFile.maxBytes), as: UTF8.self))
        }
        return try CertificateAuthority(certificates: try read("ca.pem"), key: try read("ca.key"))
    }
}
