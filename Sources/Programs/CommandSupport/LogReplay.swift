package import Consensus
package import EventLog
package import BoardRules
import NodeEngine
import NodeStorage

/// Reads the events of a data folder by replaying its log: from the first entry or, if the log was compacted, from the oldest
/// snapshot that it continues. Changes nothing; the node may be running.
package struct LogReplay {
    package struct Summary {
        /// The number of replayed entries, and their bytes before and after compression, without headers.
        package var blocks: UInt64 = 0
        package var rawBytes: UInt64 = 0
        package var storedBytes: UInt64 = 0
        package var events: UInt64 = 0
        /// The last entry, and the last event, before the replayed ones.
        package var startEntry: LogIndex
        package var startPosition: UInt64
        package var report: LogReport

        package var damage: String? { report.damage?.description }

        /// The summary as text.
        package var lines: [String] {
            var lines = [
                "node \(report.identity.node) of cluster \(report.identity.cluster): \(Figures.grouped(events)) events in "
                    + "\(Figures.grouped(blocks)) blocks, \(Figures.bytes(rawBytes)) raw, \(Figures.bytes(storedBytes)) "
                    + "compressed; committed through \(report.commit), last entry \(report.last.index)"
            ]
            if startEntry > 0 {
                lines.append(
                    "starts after the snapshot of entry \(startEntry); events up to \(startPosition) were compacted into it")
            }
            if let torn = report.torn {
                lines.append(
                    "torn tail: \(torn.frames) frames (\(torn.bytes) bytes) in \(torn.file) from offset \(torn.offset) "
                        + "onward were being written when the node stopped; they were never acknowledged"
                )
            }
            if let damage { lines.append("damage: \(damage)") }
            return lines
        }
    }

    private let disk: any Disk
    private let report: LogReport
    private let start: AppliedState

    package init(folder: String) throws {
        try self.init(disk: try PosixDisk(path: folder, access: .reader))
    }

    /// Reads the log's frames once, to learn where it begins and how far it is committed.
    package init(disk: any Disk) throws {
        self.disk = disk
        report = try EventLog.scan(disk) { _ in false }
        start = try Self.start(of: report, on: disk)
    }

    /// The state before the first entry to be replayed.
    private static func start(of report: LogReport, on disk: any Disk) throws -> AppliedState {
        if report.base.index == 0 { return AppliedState() }
        let snapshotService = SnapshotService(on: disk, of: report)
        let (snapshot, damaged) = try snapshotService.oldest(fitting: report.summary(at:))
        guard let snapshot else {
            let why = damaged.isEmpty ? "no snapshot covers the entries before it" : damaged.joined(separator: "; ")
            throw CommandFailure(
                .failed, code: "damaged", "the log starts after entry \(report.base.index), and \(why)")
        }
        return snapshot.state
    }

    /// The last entry that the log itself records as committed.
    package var commit: UInt64 { report.commit }

    /// Calls `visit` with the events of each entry, in order, up to the entry `last`.
    package func replay(through last: UInt64, _ visit: (_ entry: UInt64, _ events: [JobEvent]) throws -> Void) throws -> Summary {
        var state = start
        var summary = Summary(
            startEntry: start.index, startPosition: start.recentEvents.nextPosition - 1, report: report)
        let blockDecoder = BlockDecoder { try? BlockCodec.payload(of: $0) }
        var failure: (any Error)?
        summary.report = try EventLog.scan(disk, from: start.index + 1) { entry in
            guard entry.index <= last else { return false }
            do {
                guard entry.index == state.index + 1 else {
                    throw CommandFailure.failed("the log was compacted while it was being read; try again")
                }
                let events = try state.replay(entry, blockDecoder: blockDecoder)
                summary.blocks += 1
                summary.rawBytes += UInt64(BlockCodec.rawByteCount(of: entry))
                summary.storedBytes += UInt64(entry.block.count - BlockCodec.headerBytes)
                summary.events += UInt64(events.count)
                try visit(entry.index, events)
                return true
            } catch {
                failure = error
                return false
            }
        }
        if let failure { throw failure }
        return summary
    }
}
