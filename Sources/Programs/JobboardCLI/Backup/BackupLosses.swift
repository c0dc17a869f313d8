import BoardRules
import BoardState
import CommandSupport
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// What a backup lacks although an earlier one may have it. Such a backup fails, so that no script deletes the earlier ones.
struct BackupLosses {
    typealias Loss = AcknowledgeLossCommand.Loss

    /// The number of jobs without their details.
    var details = 0
    /// What the cluster has lost, and no operator has acknowledged.
    var lost: [Loss] = []
    /// What only the folder that was read lacks.
    var gaps: [Loss] = []

    var isEmpty: Bool { details == 0 && lost.isEmpty && gaps.isEmpty }

    /// Throws unless there are none. `subject`: says what has worked.
    func check(_ subject: String) throws(CommandFailure) {
        var parts: [String] = []
        if details > 0 {
            parts.append(
                "the details of \(Figures.grouped(details)) \(details == 1 ? "job" : "jobs") (start the nodes that are down, or "
                    + "cancel and purge what 'jobboard check details' names)")
        }
        if !lost.isEmpty { parts.append("\(AcknowledgeLossCommand.text(lost)) (see 'jobboard acknowledge-loss')") }
        if !gaps.isEmpty {
            parts.append("\(AcknowledgeLossCommand.text(gaps)) (back up the running cluster, or another node's folder)")
        }
        guard !parts.isEmpty else { return }
        throw CommandFailure(
            .failed, code: "incomplete", "\(subject), but lacks \(parts.joined(separator: ", and ")); keep the earlier backups")
    }
}

extension BackupLosses {
    init(in backup: BackupReplay.Contents) {
        self.init(details: backup.lackingDetails)
        guard backup.header.hasArchive else { return }
        lost = Self.unacknowledged(in: backup.state.machine.archive)
        // Retention may overtake a copy from a running node, and a folder's own limits may have removed its oldest files.
        guard backup.header.isFromFolder else { return }
        gaps = Self.byPart { backup.archive[$0].map { $0.gaps.subtracting(RangeSet(0..<$0.first)) } }
    }

    init(inArchiveOn disk: any Disk) throws(EventLogError) {
        let archive = try ArchiveInspection(on: disk, log: try EventLog.scan(disk) { _ in false })
        self.init(lost: Self.unacknowledged(in: archive.plans), gaps: Self.byPart { archive.gaps[$0] })
    }

    private static func unacknowledged(in plans: [ArchivePart: ArchivePlan]) -> [Loss] {
        byPart { plans[$0].map { $0.lost.subtracting($0.acknowledged) } }
    }

    private static func byPart(_ positions: (ArchivePart) -> RangeSet<UInt64>?) -> [Loss] {
        ArchivePart.allCases.reversed().map { (part: $0, positions: positions($0) ?? RangeSet()) }
            .filter { !$0.positions.isEmpty }
    }
}
