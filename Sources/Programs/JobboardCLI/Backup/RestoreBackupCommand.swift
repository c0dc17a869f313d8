import ArgumentParser
import BoardState
import CommandSupport
import EventLog
import Logging
import NodeEngine
import NodeServer
import NodeStorage
import WireFormat

/// `jobboard restore-backup`.
struct RestoreBackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore-backup",
        abstract: "Create a node's data folder from a backup, for a new cluster.",
        discussion: """
            Stop the old cluster, run this once for each new node, then start them. The first run prints a generation; pass it \
            to the other runs within an hour, and never reuse it for another restore. Jobs that were consumed after the backup \
            run again, and those posted after it are gone.

            Examples:
              jobboard restore-backup jobs.backup --config new.json --node 1
              jobboard restore-backup jobs.backup --config new.json --node 2 \\
                --generation 1885660012345678

            Manual: Docs/Backups.md#restoring-a-cluster, Docs/Commands/Backups.md#jobboard-restore-backup
            """)

    /// The value of `--until`.
    struct Until: ExpressibleByArgument {
        let limit: BackupReplay.Limit

        init?(argument: String) {
            let time = RFC3339.parse(argument).map { BackupReplay.Limit.time(UInt64(max(0, $0.milliseconds))) }
            guard let limit = Spelling.wholeNumber(argument).map(BackupReplay.Limit.position) ?? time else { return nil }
            self.limit = limit
        }
    }

    /// The value of `--log-time`.
    struct LogTime: ExpressibleByArgument {
        /// Nil for "now".
        let time: JobTimestamp?

        init?(argument: String) {
            time = RFC3339.parse(argument)
            guard argument == "now" || time?.milliseconds ?? 0 > 0 else { return nil }
        }
    }

    @Argument(help: ArgumentHelp("The backup; - for standard input.", valueName: "file"), completion: .file())
    var file: String

    @Option(
        help: ArgumentHelp(
            "The new cluster's file. Default: the single node of 'jobboard serve'.", valueName: "file",
            variable: "JOBBOARD_CONFIG"),
        completion: .file())
    var config: String?

    @Option(help: ArgumentHelp("The node whose folder to create.", valueName: "id|auto", variable: "JOBBOARD_NODE"))
    var node: NodeChoice?

    @Option(
        help: ArgumentHelp(
            "The data folder; it must be empty or missing. Default: as for 'jobboard serve'.", valueName: "folder",
            variable: "JOBBOARD_DATA"), completion: .directory)
    var data: String?

    @Option(help: ArgumentHelp("The generation that the run for the first node printed.", valueName: "number"))
    var generation: UInt64?

    @Option(help: ArgumentHelp("Leave out everything after this event or time.", valueName: "position|time"))
    var until: Until?

    @Flag(help: "Leave out the backup's archive of finished jobs and events.")
    var noArchive = false

    @Option(help: ArgumentHelp("Set log time back to now, or to the time that the first run printed.", valueName: "now|time"))
    var logTime: LogTime?

    @Option(
        help: ArgumentHelp(
            "The newest fence or position of a cluster that was restored with a clock that was ahead.", valueName: "number"))
    var above: UInt64?

    @Option(
        help: ArgumentHelp(
            "A token with 'read', to check secure nodes that are already running.", valueName: "file",
            variable: "JOBBOARD_TOKEN_FILE"), completion: .file())
    var tokenFile: String?

    @OptionGroup var output: OutputOptions

    func validate() throws {
        if (config == nil) != (node == nil) { throw ValidationError("--config and --node must be used together") }
        if above ?? 0 >= 1 << 53 { throw ValidationError("--above must be a fence or position, which have at most 16 digits") }
        if generation != nil, let logTime, logTime.time == nil {
            throw ValidationError("with --generation, --log-time must be the time that the first run printed")
        }
    }

    func run() async throws {
        let clusterFile = try config.map { try ClusterConfiguration.load(file: $0) }
        let configuration = clusterFile ?? .singleNode()
        let own = try (node ?? .id(1)).node(in: configuration).id
        let folder = RestoreFolder(path: data ?? ServeCommand.defaultFolder(clusterFile, own))
        try folder.check()
        defer { folder.end() }
        var choice = try GenerationChoice(
            given: generation.map(Generation.init), above: above, for: configuration, tokenFile: tokenFile)
        let settings = configuration.engineSettings()
        let voters = try configuration.founders()
        var backup = try BackupInput(path: file).replay(until: until?.limit, settings: settings) {
            [noArchive] () throws(EventLogError) in
            noArchive ? nil : try folder.beginArchive(for: configuration)
        } details: { () throws(EventLogError) in
            try folder.begin()
        }
        BackupText.warnOfGaps(in: backup, skipsArchive: noArchive)
        for warning in noArchive ? [] : RestoreCost.warnings(for: backup, on: configuration) { Console.warn(warning) }
        let erased = backup.erased
        let time = try rewind(&backup.state)
        let chosen = try await choice.generation(for: backup, logTime: time, nearby: folder.nearbyGenerations)
        if let used = folder.sibling(serving: chosen, after: backup.restoredIndex) {
            throw CommandFailure.usage(
                "generation \(chosen.number) has already served from \(used); restore all nodes again, with a new one")
        }
        let entry = backup.state.index
        let position = backup.state.machine.lastPosition
        let jobs = BackupText.jobs(in: backup.state)
        let cancelled = backup.state.machine.bulkOperations.filter { $0.state == .running }.map(\.id)
        guard let cluster = NewFolder(restoring: backup, settings: settings, voters: voters, generation: chosen) else {
            throw CommandFailure.usage("generation \(chosen.number) is not above the backup's fences and positions")
        }
        try folder.write(cluster, node: own, segmentBytes: configuration.segmentBytes, hasArchive: !backup.archive.isEmpty)
        Console.note(Console.printable("restored node \(own) into \(folder.path), through position \(position): \(jobs)"))
        for id in cancelled { Console.note("bulk operation \(id) was running and is cancelled") }
        if generation == nil {
            Console.note("jobs that were consumed after that position will run again")
            if voters.count > 1 {
                let options =
                    (choice.above.map { " --above \($0)" } ?? "") + (time.map { " --log-time \($0)" } ?? "")
                    + (noArchive ? " --no-archive" : "")
                Console.note("restore each other node with --generation \(chosen.number)\(options), then start them all")
            }
        }
        try output.print(["generation \(chosen.number)"], ids: ["\(chosen.number)"]) { json in
            json.field("generation", chosen.number)
            json.field("cluster", configuration.cluster)
            json.field("node", own)
            json.field("folder", folder.path)
            json.field("through_entry", entry)
            json.field("through_position", position)
            if let above = choice.above { json.field("above", above) }
            if let time { json.field("log_time", time.description) }
            RestoreCost.write(erased, to: &json)
        }
    }

    /// Applies `--log-time`, and returns its time. Without the option, warns if it seems to be needed: the clock that is wrong
    /// may as well be this machine's.
    private func rewind(_ state: inout AppliedState) throws -> JobTimestamp? {
        let now = JobTimestamp.now
        let old = state.machine.now
        guard let logTime else {
            guard old > now.adding(milliseconds: Int64(GenerationClock.tolerance) * 1000) else { return nil }
            let lead = ClockStatus.length(UInt64(old.milliseconds - now.milliseconds))
            Console.report(
                "warning: the backup's log time is \(lead) ahead of this machine's clock; if the clock is right, restore with "
                    + "--log-time now instead", .warning)
            return nil
        }
        let time = logTime.time ?? now
        // An earlier time would make the cluster jump ahead at its start, which ends leases and lets jobs expire.
        guard generation != nil || logTime.time == nil else {
            throw CommandFailure.usage("--log-time must be 'now' for the first node; that run prints the time for the others")
        }
        do {
            try state.rewind(to: time)
        } catch {
            throw CommandFailure.failed("log time can't be set back: \(error.description)")
        }
        Console.note(time < old ? "log time goes back from \(old) to \(time)" : "log time is not ahead, and stays as it is")
        return time
    }
}
