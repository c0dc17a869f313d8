package import BoardRules
import BoardState
package import EventLog
import NodeEngine

/// Reads all of the archive in a data folder. It changes nothing if the disk is a reader's.
package struct ArchiveInspection {
    /// Without the parts that have no files.
    package private(set) var parts: [ArchivePart: JournalInspection] = [:]

    /// `log`: the folder's.
    package init(on disk: any Disk, log: LogReport) throws(EventLogError) {
        let generation = EventLog.origin(on: disk).generation
        for part in ArchivePart.allCases {
            var options = JournalOptions()
            options.kind = part.kind
            let files = EventJournal(on: disk, cluster: BlockCodec.clusterTag(log.identity.cluster), options: options)
            var found = try files.inspect { part == .events ? $0.events != nil : $0.finishedJobs != nil }
            // A restore jumps to its generation.
            found.holes = RangeSet(found.holes.ranges.filter { $0.upperBound != generation + 1 })
            if found != JournalInspection() { parts[part] = found }
        }
        // Only the state knows the jumps of earlier restores, and it takes much memory.
        guard generation > 0, parts.values.contains(where: { !$0.holes.isEmpty }) else { return }
        let snapshots = SnapshotService(on: disk, settings: EngineSettings(cluster: log.identity.cluster, clientAddresses: [:]))
        for (part, plan) in try snapshots.oldest(fitting: log.summary(at:)).found?.state.machine.archive ?? [:] {
            parts[part]?.holes.subtract(plan.skipped)
        }
    }
}
