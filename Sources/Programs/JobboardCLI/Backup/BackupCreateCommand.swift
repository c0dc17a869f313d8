import ArgumentParser
import BoardRules
import CommandSupport
import DataUpgrade
import Consensus
import EventLog
import NodeStorage
import WireFormat

/// `jobboard backup FILE`.
struct BackupCreateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Write a backup of a running cluster, or of a data folder.",
        discussion: """
            The backup holds everything that was acknowledged before the command started. It is not encrypted. It replaces an \
            earlier backup of the same cluster, but no other file. If it lacks lost details or results, it is written, but the \
            command exits with 1 until the loss is acknowledged. When you write to standard output, check the exit code.

            Examples:
              jobboard backup jobs.backup --config cluster.json
              jobboard backup - | ssh vault 'umask 077; cat > $(date +%F).backup'
              jobboard backup jobs.backup --data /var/lib/jobboard

            Manual: Docs/Backups.md, Docs/Commands/Backups.md#jobboard-backup-create
            """)

    /// How much of a folder's log is taken.
    enum Extent: EnumerableFlag {
        case withUncommitted, committedOnly, untilDamage

        static func help(for value: Extent) -> ArgumentHelp? {
            switch value {
            case .withUncommitted:
                "With --data: include the last entries, which the folder doesn't know to be committed. Default."
            case .committedOnly: "With --data: leave those entries out, although they may have been acknowledged."
            case .untilDamage: "With --data: stop before the first unreadable entry, and accept any loss, instead of failing."
            }
        }
    }

    @Argument(help: ArgumentHelp("Where to write the backup; - for standard output.", valueName: "file"), completion: .file())
    var file: String

    @Option(help: ArgumentHelp("Read from this node only.", valueName: "node"))
    var from: UInt64?

    @Option(help: ArgumentHelp("The most bytes per second, such as 20MB. Default: no limit.", valueName: "size"))
    var rate: ByteRate?

    @Flag(help: "Start at the oldest snapshot instead of the newest, so that 'restore-backup --until' reaches further back.")
    var fullLog = false

    @Flag(help: "Leave out the archive of finished jobs and events.")
    var noArchive = false

    @Option(
        help: ArgumentHelp("Read this data folder instead of asking the cluster.", valueName: "folder"), completion: .directory)
    var data: String?

    @Flag var extent: Extent?
    @OptionGroup var cluster: ClusterOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if data != nil, from != nil { throw ValidationError("--from and --data can't be used together") }
        if data == nil, extent != nil {
            throw ValidationError("--with-uncommitted, --committed-only and --until-damage require --data")
        }
    }

    func run() async throws {
        let start = ContinuousClock.now
        let done = try await Interruption.cancelling { [self] in
            let copy = BackupCopy(to: try BackupOutput(path: file), rate: rate, mayBePartial: extent == .untilDamage)
            defer { copy.end() }
            let copied =
                if let data { try await read(folder: data, into: copy) } else {
                    try await cluster.withClient {
                        try await LiveBackup(
                            cluster: cluster, client: $0, node: from, fromOldest: fullLog, withArchive: !noArchive
                        )
                        .take(into: copy)
                    }
                }
            return (copied, copy.isStandardOutput)
        }
        guard let ((header, bytes, losses, kept), isStandardOutput) = done else {
            throw CommandFailure.failed("interrupted; the backup is incomplete")
        }
        if losses.details == 0 { BackupText.warnOfLackingDetails(header) }
        if let kept { Console.note(Console.printable("the earlier backup may hold more, and is kept as \(kept)")) }
        let line =
            "backed up \(header.identity) through entry \(header.last.index): \(Figures.bytes(bytes)) in "
            + "\(Figures.fixed((ContinuousClock.now - start).inSeconds, 1)) s"
        if isStandardOutput {
            Console.note(Console.printable(line))
        } else {
            try output.print([line], ids: [file]) { BackupText.write(header, bytes: bytes, to: &$0) }
        }
        try losses.check("the backup is written")
    }

    private func read(folder: String, into copy: BackupCopy) async throws -> BackupCopy.Copied {
        try LegacyDataFolder.refuse(folder)
        let end: BackupSource.End = extent == .committedOnly ? .commit : extent == .untilDamage ? .damage : .last
        do {
            let disk = try PosixDisk(path: folder, access: .reader)
            let source = try BackupSource(
                on: disk, end: end, fromOldest: fullLog, withArchive: !noArchive, version: RootCommand.number,
                time: UInt64(JobTimestamp.now.milliseconds),
                format: { snapshot throws(EventLogError) in try snapshot.format() },
                details: { snapshot throws(EventLogError) in try .named(by: snapshot, on: disk, mayLack: end == .damage) })
            defer { source.close() }
            let archive = source.header.hasArchive ? try FolderArchive(on: disk, cluster: source.header.cluster) : nil
            return try await copy.run { _, maxBytes in
                try source.read(maxBytes: maxBytes)
            } archive: { part, position in
                try archive?.blocks(of: part, from: position) ?? []
            } losses: { header in
                header.hasArchive && end != .damage ? try BackupLosses(inArchiveOn: disk) : BackupLosses()
            }
        } catch let error as EventLogError {
            let advice = error.code == .missing ? "; use another node's folder, or pass --until-damage to save the rest" : ""
            throw EventLogError(
                error.code == .missing ? .damaged : error.code, "data folder \(folder): \(error.description)\(advice)")
        }
    }
}
