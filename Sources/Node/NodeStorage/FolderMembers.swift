import BoardState
package import Consensus
package import EventLog
import NodeEngine

/// Finds the members in a data folder without rebuilding its boards. The node may be running.
package enum FolderMembers {
    /// The newest configuration; nil in format 1, and if it can't be read.
    package static func configuration(on disk: any Disk) -> Configuration? {
        (try? EventLog.scan(disk, visit: { _ in false })).flatMap { configuration(in: $0, on: disk) }
    }

    static func configuration(in report: LogReport, on disk: any Disk) -> Configuration? {
        if let last = report.summaries.last(where: { $0?.kind == .configuration }) ?? nil {
            var found: Configuration?
            _ = try? EventLog.scan(disk, from: last.index) { entry in
                found = entry.configuration
                return false
            }
            return found
        }
        let store = SnapshotStore(on: disk, cluster: report.cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        guard let index = try? store.indexes().max(), let file = try? store.open(index) else { return nil }
        defer { file.close() }
        var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1)
        // It is in the first record, so a fault in a later one does not matter.
        try? decoder.take(try file.chunk(0))
        return decoder.configuration
    }
}
