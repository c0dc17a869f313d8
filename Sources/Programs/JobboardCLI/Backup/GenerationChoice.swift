import BoardRules
import BoardState
import CommandSupport
import EventLog
import Jobboard
import Logging
import NodeEngine
import NodeServer
import NodeStorage
import WireFormat

/// Makes the generation for the first node of a restore, and checks the one that is given for the others. A generation that was
/// used twice would hand out the same fences twice.
struct GenerationChoice {
    private let given: Generation?
    private let configuration: ClusterConfiguration
    private let tokenFile: String?
    private let start = Self.now
    /// A number that the generation must exceed besides those in the backup. The runs for the other nodes need it too.
    private(set) var above: UInt64?

    init(given: Generation?, above: UInt64?, for configuration: ClusterConfiguration, tokenFile: String?) throws(CommandFailure) {
        self.given = given
        self.configuration = configuration
        self.tokenFile = tokenFile
        self.above = above
        guard given == nil || configuration.nodes.count > 1 else {
            throw .usage("--generation is only for the further nodes of one restore; a single node needs a new one")
        }
    }

    private static var now: UInt64 { UInt64(max(0, JobTimestamp.now.milliseconds)) }

    /// `logTime`: to which the restore sets log time back. `nearby`: the generations of the folders beside the new one.
    mutating func generation(for backup: BackupReplay.Contents, logTime: JobTimestamp?, nearby: [UInt64]) async throws
        -> Generation
    {
        let mark = backup.mark(
            cluster: configuration.cluster, voters: configuration.nodes.map(\.id), logTime: logTime?.milliseconds)
        if let given { try check(given, mark: mark, by: clock(for: backup)) }
        let reports = try await askNodes()
        let seen = (nearby + reports.compactMap(\.status).flatMap { [$0.generation, $0.position] }).max() ?? 0
        if given == nil, seen >= clock(for: backup).generation(at: Self.now / 1000, mark: 0).number { above = seen }
        let generation = given ?? clock(for: backup).generation(at: Self.now / 1000, mark: mark)
        try check(reports, generation, restoredIndex: backup.restoredIndex)
        if given == nil { try await waitUntilPast(generation) }
        return generation
    }

    private func clock(for backup: BackupReplay.Contents) -> GenerationClock {
        GenerationClock(
            highest: max(backup.header.generation, backup.state.machine.highestCounter), takenAt: backup.header.time / 1000,
            above: above ?? 0)
    }

    private func check(_ given: Generation, mark: UInt64, by clock: GenerationClock) throws(CommandFailure) {
        guard given.mark == mark else {
            throw .usage(
                "generation \(given.number) belongs to another restore; use the same backup, --until, --log-time and cluster "
                    + "file for all nodes")
        }
        guard !clock.isRecent(given, start: start / 1000, now: Self.now / 1000) else { return }
        guard given.number < clock.generation(at: Self.now / 1000, mark: mark).number else {
            throw .usage(
                "generation \(given.number) is in the future; check the machines' clocks, and pass all options that the first "
                    + "run printed")
        }
        throw .usage("generation \(given.number) is more than an hour old; restore all nodes again, with a new one")
    }

    /// See `Generation`. One that is far ahead follows a `GenerationClock` that is as far ahead.
    private func waitUntilPast(_ generation: Generation) async throws {
        let lead = generation.time - min(generation.time, Self.now)
        let isAhead = lead > (GenerationClock.tolerance + 2) * 1000
        if isAhead {
            Console.report(
                "warning: earlier fences and positions are ahead of this machine's clock, so the generation is too, by "
                    + "\(ClockStatus.length(lead)); until then, restore older backups only with --above and the newest fence",
                .warning)
        }
        try await Task.sleep(for: .milliseconds(isAhead ? 2000 : lead))
    }

    private func askNodes() async throws -> [ClusterStatus.Report] {
        let tls = configuration.security.tls
        let authorities = tls?.dials == true ? tls?.authorityFile : nil
        let client = try ClusterOptions.makeClient(
            configuration.clientAddresses, timeout: .seconds(1),
            credentials: try ClientCredentials(caFile: authorities, tokenFile: authorities == nil ? nil : tokenFile))
        let reports = await ClusterStatus.ask(configuration.clientAddresses, through: client, timeout: .seconds(1))
        await client.shutdown()
        return reports
    }

    private func check(_ reports: [ClusterStatus.Report], _ generation: Generation, restoredIndex: UInt64) throws {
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
