import BoardRules
import BoardState
import CommandSupport
import EventLog
import NodeEngine
import NodeServer
import NodeStorage
import WireFormat

/// Says which finished jobs and events a restore can't bring back, or the new node won't keep, and how to keep them.
enum RestoreCost {
    private static let maxNamed = 3

    static func warnings(for backup: BackupReplay.Contents, on configuration: ClusterConfiguration) -> [String] {
        guard backup.header.hasArchive else {
            guard backup.state.machine.hasForgottenJobs else { return [] }
            return [
                "the backup has no archive, so only the complete jobs in memory are restored; to keep the others, take one "
                    + "without --no-archive, after 'jobboard upgrade finalize'"
            ]
        }
        var lines: [String] = []
        for part in ArchivePart.allCases.reversed() {
            guard let restored = backup.archive[part] else { continue }
            let options = part == .events ? configuration.journalOptions : configuration.finishedOptions
            lines += warnings(for: restored, part, plan: backup.state.machine.archive[part], options: options)
        }
        return lines + warnings(for: backup.erased)
    }

    /// `plan`: the old cluster's. `options`: the new node's; nil if it doesn't keep the part.
    static func warnings(
        for restored: RestoredArchive.Part, _ part: ArchivePart, plan: ArchivePlan?, options: ArchiveOptions?
    ) -> [String] {
        func those(_ positions: RangeSet<UInt64>) -> String { "the \(part.contents) of \(positions.asPositions)" }
        var lines: [String] = []
        if !restored.lost.isEmpty {
            lines.append("the cluster had lost \(those(restored.lost)); a backup from before that may have them")
        }
        guard let bytes = plan?.limits.map(\.bytes).max(), bytes > 0 else { return lines }
        let advice = "to keep them, restore again with \(part.setting) of \(bytes), as in the old cluster"
        guard let options else {
            return lines + ["this node drops all \(part.contents), since its \(part.setting) is 0; \(advice)"]
        }
        // With the old limit, it is the file that the old cluster was about to drop too.
        if !restored.tooLarge.isEmpty, options.maxBytes < bytes {
            lines.append("this node drops \(those(restored.tooLarge)), since its \(part.setting) is too small; \(advice)")
        }
        if !restored.tooOld.isEmpty {
            lines.append(
                "this node drops \(those(restored.tooOld)), since they are older than its journal_days; to keep them, restore "
                    + "again with more days")
        }
        return lines
    }

    static func warnings(for erased: ErasedJobs) -> [String] {
        guard !erased.jobs.isEmpty else { return [] }
        let count = erased.jobs.count
        let names = erased.jobs.prefix(maxNamed).map { "\($0.id) on board \($0.board)" }.joined(separator: ", ")
        let rest = count > maxNamed ? " and \(Figures.grouped(count - maxNamed)) more, which -o json lists" : ""
        return [
            "--until can't undo the purge of \(Figures.grouped(count)) finished job\(count == 1 ? "" : "s") that the nodes had "
                + "already erased: \(names)\(rest); to get them back, restore a backup from before the purge"
        ]
    }

    static func write(_ erased: ErasedJobs, to json: inout JSONWriter) {
        guard !erased.jobs.isEmpty else { return }
        json.key("erased_jobs")
        json.beginArray()
        for job in erased.jobs {
            json.beginObject()
            json.field("board", job.board)
            json.field("uuid", "\(job.id)")
            json.endObject()
        }
        json.endArray()
    }
}
