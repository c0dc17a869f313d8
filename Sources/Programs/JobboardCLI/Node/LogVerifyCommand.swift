import ArgumentParser
import CommandSupport
import DataUpgrade
import Consensus
import EventLog
import NodeStorage
import WireFormat

/// `jobboard log verify`.
struct LogVerifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Check the log, the snapshots, the large details and the archive of a data folder for damage.",
        discussion: """
            Nothing is changed, and the node may be running. Exits with 1 if an acknowledged entry is missing, or a snapshot or \
            a job's details are damaged, and prints a line for each.

            Example:
              jobboard log verify jobboard-data

            Manual: Docs/Operating.md#a-nodes-log-is-damaged, Docs/Commands/Nodes.md#jobboard-log-verify
            """)

    @Argument(help: ArgumentHelp("The node's data folder.", valueName: "data-dir"), completion: .directory)
    var folder: String

    @OptionGroup var output: OutputOptions

    func run() async throws {
        try LegacyDataFolder.refuse(folder)
        let check = try LogCheck(disk: PosixDisk(path: folder, access: .reader))
        try output.print(check.linesWithArchive, ids: ["\(check.report.identity.node)"]) { check.write(to: &$0) }
        guard !check.isWhole else { return }
        throw CommandFailure(.failed, code: "damaged", check.worstFault)
    }
}

/// The result of checking everything in a data folder.
struct LogCheck {
    private(set) var report: LogReport
    /// Entries whose blocks were read and verified.
    private(set) var entries: UInt64 = 0
    private(set) var bytes: UInt64 = 0
    private(set) var snapshots: [SnapshotCheck]
    /// The start of the log was released for a snapshot that is gone.
    let lacksSnapshot: Bool
    private let affected: AffectedJobs?
    private let archive: ArchiveFilesCheck
    private let details: DetailsInspection

    init(disk: any Disk) throws {
        var entries: UInt64 = 0
        var bytes: UInt64 = 0
        report = try EventLog.scan(disk, pastHoles: true) { entry in
            entries += 1
            bytes += UInt64(entry.block.count)
            return true
        }
        self.entries = entries
        self.bytes = bytes
        let store = SnapshotStore(on: disk, cluster: report.cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        let indexes = try store.indexes()
        lacksSnapshot = indexes.max() ?? 0 < report.base.index
        snapshots = Self.snapshots(indexes, in: store, of: report)
        affected = try AffectedJobs(of: report, on: disk)
        archive = ArchiveFilesCheck(disk: disk, log: report)
        details = try DetailsInspection(of: disk, cluster: store.cluster)
    }

    /// Reads each snapshot. It must belong to this log, as far as the log can show that.
    private static func snapshots(_ indexes: [LogIndex], in store: SnapshotStore, of report: LogReport) -> [SnapshotCheck] {
        var checks: [SnapshotCheck] = []
        for index in indexes {
            // A running node may have removed the snapshot meanwhile.
            guard var check = try? store.check(index) else { continue }
            if let known = report.summary(at: index), let last = check.snapshot?.last, last != known {
                check.faults.append("the snapshot up to entry \(index) belongs to another log")
            }
            checks.append(check)
        }
        return checks
    }

    /// No acknowledged entry is missing, and the snapshots and large details are intact.
    var isWhole: Bool { report.damage == nil && !lacksSnapshot && snapshots.allSatisfy(\.faults.isEmpty) && details.isWhole }

    /// Precondition: not `isWhole`.
    var worstFault: String {
        if report.damage != nil { return "acknowledged entries are missing" }
        if lacksSnapshot { return "a snapshot is missing" }
        return snapshots.allSatisfy(\.faults.isEmpty) ? "large details are damaged or missing" : "a snapshot is damaged"
    }

    /// The result as text; the first line says what was checked.
    var lines: [String] {
        let owner = "node \(report.identity.node) of cluster \(report.identity.cluster)"
        let counts = report.counts
        let patches =
            counts.patches == 0
            ? "" : ", \(counted(counts.patchedBlocks, "repaired block")) in \(counted(counts.patches, "patch", "patches"))"
        var lines = [
            "\(owner): checked \(counted(counts.frames, "frame")) in \(counted(counts.segments, "segment")), "
                + "\(counted(entries, "entry", "entries")) (\(Figures.bytes(bytes)))\(patches); last entry "
                + "\(report.last.index), committed through \(report.commit)"
        ]
        lines += snapshots.filter(\.faults.isEmpty).map {
            "snapshot up to entry \($0.index): \(counted($0.chunks, "chunk")) (\(Figures.bytes($0.bytes)))"
        }
        if details.files > 0 {
            let records = counted(details.records, "record")
            let files = counted(details.files, "file")
            lines.append("large details: \(records) in \(files) (\(Figures.bytes(details.bytes)))")
        }
        if details.lacking > 0 { lines.append("missing: the details of \(counted(details.lacking, "job"))") }
        if lacksSnapshot {
            lines.append("missing: a snapshot with entries 1 to \(report.base.index), which the log no longer has")
        }
        lines += missing
        lines += (snapshots.flatMap(\.faults) + details.faults).map { "damaged: \($0)" }
        lines += report.corruptLocations.map {
            "corrupt: \($0.file): \(counted($0.frames, "frame")) after offset \($0.offset) can't be read"
        }
        if !report.isSuperblockWhole { lines.append("corrupt: a copy of the superblock can't be read") }
        if let torn = report.torn {
            lines.append(
                "torn tail: \(torn.bytes) bytes in \(torn.file) starting at offset \(torn.offset); they were never acknowledged")
        }
        let verdict = archive.isCertain ? "nothing is missing" : "the log is whole, but the archive may not be"
        lines.append(!isWhole ? "DAMAGED" : archive.isWhole ? verdict : "the log is whole, but the archive is not")
        return lines
    }

    /// The verdict stays last. JSON has a key of its own for the archive.
    var linesWithArchive: [String] { Array(lines.dropLast()) + archive.lines + Array(lines.suffix(1)) }

    func write(to json: inout JSONWriter) {
        json.field("cluster", report.identity.cluster)
        json.field("node", report.identity.node)
        json.field("whole", isWhole)
        json.field("last_entry", report.last.index)
        json.field("commit", report.commit)
        json.key("lines")
        json.beginArray()
        for line in lines { json.string(line) }
        json.endArray()
        json.key("archive")
        archive.write(to: &json)
    }

    private var missing: [String] {
        guard let damage = report.damage else { return [] }
        var lines = damage.entries.map { range in
            range.count == 1
                ? "missing: entry \(range.lowerBound)"
                : "missing: entries \(range.lowerBound) to \(range.upperBound)"
        }
        if let from = damage.lostFrom { lines.append("missing: an unknown number of entries, starting at \(from)") }
        if damage.isHardStateLost { lines.append("missing: the newest term and vote") }
        if let affected { lines.append("affected: \(affected.description)") }
        return lines
    }

    private func counted(_ count: some BinaryInteger, _ one: String, _ many: String? = nil) -> String {
        "\(Figures.grouped(count)) \(count == 1 ? one : many ?? one + "s")"
    }
}
