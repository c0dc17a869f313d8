package import BoardRules
package import EventLog
import NodeEngine

/// Reads all of the archive in a data folder. It changes nothing if the disk is a reader's.
package struct ArchiveInspection {
    /// Without the parts that have no files and need none.
    package private(set) var parts: [ArchivePart: ArchivePartInspection] = [:]
    /// The other parts, if the node stores them. If a start doesn't rebuild one, retention may have removed it.
    package private(set) var withoutFiles: [(part: ArchivePart, isRebuilt: Bool)] = []

    /// The latest ones; none before format 4.
    package let plans: [ArchivePart: ArchivePlan]
    /// What is damaged or missing, although a backup of the folder needs it and the cluster hasn't recorded it as lost.
    package private(set) var gaps: [ArchivePart: RangeSet<UInt64>] = [:]

    /// `log`: the folder's.
    package init(on disk: any Disk, log: LogReport) throws(EventLogError) {
        let expected = try ExpectedArchive(on: disk, log: log)
        plans = expected.plans
        for part in ArchivePart.allCases {
            var options = ArchiveOptions()
            options.kind = part.kind
            let files = ArchiveFiles(on: disk, cluster: log.cluster, options: options)
            var found = try files.inspect { part == .events ? $0.events != nil : $0.finishedJobs != nil }
            // A restore jumps to its generation.
            found.holes = RangeSet(found.holes.ranges.filter { $0.upperBound != log.generation + 1 })
            found.holes.subtract(expected.plans[part]?.skipped ?? RangeSet())
            found.missing = expected.missing(of: part, in: files)
            let unreadable = found.damage.reduce(found.holes.union(found.missing)) { $0.union($1.positions) }
            gaps[part] = expected.needed(unreadable.subtracting(found.readable), of: part)
            if found != ArchivePartInspection() {
                parts[part] = found
            } else if expected.limits(of: part) != nil {
                withoutFiles.append((part, expected.isRebuilt(part)))
            }
        }
    }
}
