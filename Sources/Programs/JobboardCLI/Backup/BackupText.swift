import BoardState
import CommandSupport
import Consensus
import EventLog
import NodeEngine
import NodeStorage
import WireFormat

/// Describes backups, as lines and as JSON.
enum BackupText {
    static func progress(_ done: UInt64, of total: UInt64) -> String { "\(Figures.bytes(done)) of \(Figures.bytes(total))" }

    static func lines(_ header: BackupHeader, bytes: UInt64) -> [String] {
        let start =
            header.base.index == 0 ? "the first entry" : "the snapshot of entry \(header.base.index), \(time(header.base.time))"
        var rows = [
            ("cluster", header.identity.cluster), ("generation", "\(header.generation)"),
            ("taken", "\(time(header.time)) by jobboard \(header.version)"),
            ("source", header.isFromFolder ? "the data folder of node \(header.identity.node)" : "node \(header.identity.node)"),
            ("size", Figures.bytes(bytes)), ("starts at", start),
            ("last entry", "term \(header.last.term), index \(header.last.index), \(time(header.last.time))"),
        ]
        if header.hasArchive { rows.append(("archive", "included")) }
        if header.isFromFolder {
            rows.append(("committed", "through entry \(header.commit), as far as this folder knows"))
            rows.append(("note", "later writes that only other nodes had are not included"))
        }
        return table(rows)
    }

    static func write(_ header: BackupHeader, bytes: UInt64, to json: inout JSONWriter) {
        json.field("format", UInt64(header.format))
        json.field("cluster", header.identity.cluster)
        json.field("generation", header.generation)
        json.field("node", header.identity.node)
        json.field("from_folder", header.isFromFolder)
        json.field("version", header.version)
        json.field("taken", time(header.time))
        json.field("bytes", bytes)
        json.field("archive", header.hasArchive)
        json.field("snapshot_entry", header.base.index)
        json.field("last_term", header.last.term)
        json.field("last_entry", header.last.index)
        json.field("last_time", time(header.last.time))
        json.field("commit", header.commit)
    }

    /// Warns of what the cluster had in its archive, but the backup lacks, or a restore leaves out.
    static func warnOfGaps(in backup: BackupReplay.Contents, skipsArchive: Bool = false) {
        if skipsArchive || !backup.header.hasArchive { warnOfMovedResults(bytes: UInt64(backup.state.machine.movedResultBytes)) }
        warnOfLackingDetails(backup.header, held: backup.lackingDetails)
        for part in ArchivePart.allCases {
            guard let gaps = backup.archive[part]?.gaps, !gaps.isEmpty else { continue }
            let source = backup.header.isFromFolder ? "another node's folder" : "an older backup"
            Console.warn("the backup lacks the \(part.contents) of \(gaps.asPositions); \(source) may have them")
        }
    }

    /// `held`: how many of those jobs have not ended, if that is known.
    static func warnOfLackingDetails(_ header: BackupHeader, held: Int? = nil) {
        guard case let count = header.lackingDetails, count > 0 else { return }
        let effect: String? = held.map { held in
            guard held > 0 else { return "all of them have ended since" }
            return "after a restore, \(Figures.grouped(held)) of them can't run; 'jobboard check details' then names those"
        }
        Console.warn(
            "the backup lacks the details of \(Figures.grouped(count)) \(count == 1 ? "job" : "jobs"); "
                + (effect ?? "another node than node \(header.identity.node) may have them"))
    }

    static func warnOfMovedResults(bytes: UInt64) {
        guard bytes > 0 else { return }
        Console.warn(
            "--no-archive leaves out \(Figures.bytes(bytes)) of recent results, which a full memory has left to the archive")
    }

    /// Such as "12 unclaimed, 3 claimed, 40 complete, 0 trashed".
    static func jobs(in state: AppliedState) -> String {
        counts(in: state).map { "\(Figures.grouped($1)) \($0)" }.joined(separator: ", ")
    }

    static func lines(_ state: AppliedState, digest: String) -> [String] {
        table([
            ("boards", Figures.grouped(state.machine.boardCount)), ("jobs", jobs(in: state)),
            ("last position", "\(state.machine.lastPosition)"), ("last fence", "\(state.machine.highestFence)"),
            ("state digest", digest),
        ])
    }

    static func write(_ state: AppliedState, to json: inout JSONWriter) {
        json.field("boards", UInt64(state.machine.boardCount))
        for (name, count) in counts(in: state) { json.field(name, count) }
        json.field("last_position", state.machine.lastPosition)
        json.field("last_fence", state.machine.highestFence)
    }

    private static func counts(in state: AppliedState) -> [(String, UInt64)] {
        let states: [(String, JobState)] = [
            ("unclaimed", .unclaimed), ("claimed", .claimed), ("complete", .complete), ("trashed", .trashed),
        ]
        return states.map { ($0, UInt64(state.machine.totals(state: $1))) }
    }

    private static func table(_ rows: [(String, String)]) -> [String] {
        rows.map { $0 + String(repeating: " ", count: 15 - $0.count) + $1 }
    }

    private static func time(_ milliseconds: UInt64) -> String { "\(JobTimestamp(milliseconds: Int64(milliseconds)))" }
}
