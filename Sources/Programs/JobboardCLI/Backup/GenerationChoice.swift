import BoardRules
import CommandSupport
import EventLog
import Jobboard
import Logging
import NodeServer
import NodeStorage
import WireFormat

/// Makes the generation for the first node of a restore, and checks the one that is given for the others. A generation that was
/// used twice would hand out the same fences twice.
struct GenerationChoice {
    /// How old a given generation may be, and how far ahead of this machine's clock, in milliseconds.
    private static let (maxAge, maxLead): (UInt64, UInt64) = (3_600_000, 60_000)

    private let given: Generation?
    private let configuration: ClusterConfiguration
    private let tokenFile: String?

    init(given: Generation?, for configuration: ClusterConfiguration, tokenFile: String?) throws(CommandFailure) {
        (self.given, self.configuration, self.tokenFile) = (given, configuration, tokenFile)
        guard let given else { return }
        guard configuration.nodes.count > 1 else {
            throw .usage("--generation is only for the further nodes of one restore; a single node needs a new one")
        }
        guard given.time <= Self.now + Self.maxLead else {
            throw .usage("generation \(given.number) is in the future; check the number and the machines' clocks")
        }
        guard given.time + Self.maxAge >= Self.now else {
            throw .usage("generation \(given.number) is more than an hour old; restore all nodes again, with a new one")
        }
    }

    private static var now: UInt64 { UInt64(max(0, JobTimestamp.now.milliseconds)) }

    func generation(for backup: BackupReplay.Contents) async throws -> Generation {
        let mark = backup.mark(cluster: configuration.cluster, voters: configuration.nodes.map(\.id))
        let generation = given ?? Generation(now: Self.now, mark: mark)
        guard generation.mark == mark else {
            throw CommandFailure.usage(
                "generation \(generation.number) belongs to another restore; use the same backup, --until and cluster file "
                    + "for all nodes")
        }
        try await checkNodes(generation, restoredIndex: backup.restoredIndex)
        // See `Generation`.
        if given == nil, case let now = Self.now, now < generation.time {
            try await Task.sleep(for: .milliseconds(generation.time - now))
        }
        return generation
    }

    private func checkNodes(_ generation: Generation, restoredIndex: UInt64) async throws {
        let tls = configuration.security.tls
        let authorities = tls?.dials == true ? tls?.authorityFile : nil
        let client = try ClusterOptions.makeClient(
            configuration.clientAddresses, timeout: .seconds(1),
            credentials: try ClientCredentials(caFile: authorities, tokenFile: authorities == nil ? nil : tokenFile))
        let reports = await ClusterStatus.ask(configuration.clientAddresses, through: client, timeout: .seconds(1))
        await client.shutdown()
        for report in reports {
            if given != nil, let error = report.error, ExitStatus(error) == .notAllowed {
                throw CommandFailure.usage(
                    "\(report.name) is running, and its generation can't be read; stop it, or pass --token-file")
            }
            if let status = report.status, status.generation == generation.number, status.lastIndex > restoredIndex {
                throw CommandFailure.usage(
                    "\(report.name) already serves generation \(generation.number); to join it, start this node with an empty "
                        + "folder, or else restore all nodes with a new generation")
            }
        }
        if let old = reports.first(where: { $0.status.map { $0.generation != generation.number && $0.lastIndex > 0 } ?? false }) {
            Console.report(
                "warning: \(old.name) is still running with other data; stop all old nodes before starting the restored ones. "
                    + "To replace a single node, start it with an empty folder instead", .warning)
        }
    }
}
