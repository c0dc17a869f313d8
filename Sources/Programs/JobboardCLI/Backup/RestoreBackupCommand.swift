import ArgumentParser
import BoardState
import CommandSupport
import EventLog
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
            The new cluster may have any name and size. Stop the old one, run this once for each new node, then start them. The \
            first run prints a generation; pass it to the other runs within an hour. Fences and positions continue from that \
            number, so none is ever handed out twice. Never reuse it for another restore.

            Jobs that were consumed after the backup run again, and those posted after it are gone. Events are not restored.

            Examples:
              jobboard restore-backup jobs.backup
              jobboard restore-backup jobs.backup --config new.json --node 1 --data /var/lib/jobboard
              jobboard restore-backup jobs.backup --config new.json --node 2 --generation 1885660012345678
              jobboard restore-backup jobs.backup --until 2026-03-01T09:30:00Z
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

    @Option(
        help: ArgumentHelp(
            "A token with 'read', to check secure nodes that are already running.", valueName: "file",
            variable: "JOBBOARD_TOKEN_FILE"), completion: .file())
    var tokenFile: String?

    @OptionGroup var output: OutputOptions

    func validate() throws {
        if (config == nil) != (node == nil) { throw ValidationError("--config and --node must be used together") }
    }

    func run() async throws {
        let clusterFile = try config.map { try ClusterConfiguration.load(file: $0) }
        let configuration = clusterFile ?? .singleNode()
        let own = try (node ?? .id(1)).node(in: configuration).id
        let folder = RestoreFolder(path: data ?? ServeCommand.defaultFolder(clusterFile, own))
        try folder.check()
        let choice = try GenerationChoice(given: generation.map(Generation.init), for: configuration, tokenFile: tokenFile)
        let (settings, voters) = (configuration.engineSettings(), try configuration.founders())
        let backup = try BackupInput(path: file).replay(until: until?.limit, settings: settings)
        let chosen = try await choice.generation(for: backup)
        if let used = folder.sibling(serving: chosen, after: backup.restoredIndex) {
            throw CommandFailure.usage(
                "generation \(chosen.number) has already served from \(used); restore all nodes again, with a new one")
        }
        let (entry, position, jobs) = (backup.state.index, backup.state.machine.lastPosition, BackupText.jobs(in: backup.state))
        let cancelled = backup.state.machine.bulkOperations.filter { $0.state == .running }.map(\.id)
        guard let cluster = NewFolder(restoring: backup, settings: settings, voters: voters, generation: chosen) else {
            throw CommandFailure.usage(
                "generation \(chosen.number) is not above the backup's fences and positions; check this machine's clock")
        }
        try folder.write(cluster, node: own, segmentBytes: configuration.segmentBytes)
        Console.note(Console.printable("restored node \(own) into \(folder.path), through position \(position): \(jobs)"))
        for id in cancelled { Console.note("bulk operation \(id) was running and is cancelled") }
        if generation == nil {
            Console.note("jobs that were consumed after that position will run again")
            if voters.count > 1 {
                Console.note("restore each other node with --generation \(chosen.number), then start them all")
            }
        }
        try output.print(["generation \(chosen.number)"], ids: ["\(chosen.number)"]) { json in
            json.field("generation", chosen.number)
            json.field("cluster", configuration.cluster)
            json.field("node", own)
            json.field("folder", folder.path)
            json.field("through_entry", entry)
            json.field("through_position", position)
        }
    }
}
