import BoardRules
import BoardState
import Consensus
import EventLog
import NodeEngine

/// What a data folder's snapshot and log say that its archive must have. It does without the state, which takes much memory.
struct ExpectedArchive {
    /// The latest ones; none before format 4.
    private(set) var plans: [ArchivePart: ArchivePlan] = [:]
    /// The next start writes the positions from these on again, if the files end earlier.
    private var rebuiltFrom: [ArchivePart: UInt64] = [:]
    private var snapshotTime: UInt64 = 0
    private let log: LogReport

    init(on disk: any Disk, log: LogReport) throws(EventLogError) {
        self.log = log
        var index: LogIndex = 0
        if let (last, outline) = try Self.newestSnapshot(on: disk, of: log) {
            index = last.index
            snapshotTime = last.time
            plans = outline.archive
            // Before the first plan, a snapshot didn't wait for the files.
            for (part, plan) in outline.archive where plan.isKept {
                rebuiltFrom[part] = part == .events ? outline.firstEvent : outline.position + 1
            }
        }
        let blocks = BlockDecoder { try? BlockCodec.payload(of: $0) }
        _ = try EventLog.scan(disk, from: index + 1, pastHoles: true) { entry in
            for call in (try? AppliedState.commands(in: entry, blockDecoder: blocks)) ?? [] {
                if case .planArchive(let part, let plan) = call.command, plan.first >= plans[part]?.first ?? 0 {
                    plans[part] = plan
                }
            }
            return true
        }
    }

    /// The node's own; nil unless it is a voter that stores the part.
    func limits(of part: ArchivePart) -> ArchivePlan.Limits? {
        plans[part]?.limits.first { $0.node == log.identity.node && $0.bytes > 0 }
    }

    /// Those of these positions that the cluster keeps, and that the snapshot and the log can't rebuild.
    func needed(_ positions: RangeSet<UInt64>, of part: ArchivePart) -> RangeSet<UInt64> {
        plans[part]?.kept(before: rebuiltFrom[part] ?? 0).intersection(positions) ?? RangeSet()
    }

    /// Whether a start writes again all that the plan keeps.
    func isRebuilt(_ part: ArchivePart) -> Bool { plans[part]?.wanted(before: rebuiltFrom[part] ?? 0).isEmpty ?? true }

    /// The positions before and after the files that the plan keeps, unless the node's own limits may have removed them.
    func missing(of part: ArchivePart, in files: ArchiveFiles) -> RangeSet<UInt64> {
        guard let plan = plans[part], let own = limits(of: part) else { return RangeSet() }
        let span = files.span
        let now = log.last.time
        var missing = plan.wanted(before: max(rebuiltFrom[part] ?? 0, span?.lowerBound ?? 0)).subtracting(plan.acknowledged)
        // The plan follows only the node that keeps its files longest.
        let expiresSooner = plan.limits.contains { $0.bytes > 0 && $0.age > own.age }
        guard let span else { return expiresSooner || now - min(now, snapshotTime) > own.age ? RangeSet() : missing }
        let options = ArchiveOptions(maxBytes: own.bytes, maxAge: own.age)
        let start = expiresSooner || files.mayHaveDroppedFiles(under: options, at: now) ? 0 : span.lowerBound
        missing.remove(contentsOf: start..<span.upperBound)
        return missing
    }

    /// The one that the node would start from.
    private static func newestSnapshot(
        on disk: any Disk, of log: LogReport
    ) throws(EventLogError) -> (EntrySummary, SnapshotDecoder.Outline)? {
        let store = SnapshotStore(on: disk, cluster: log.cluster, chunkBytes: SnapshotContents.usualChunkBytes)
        for index in try store.indexes() {
            guard let file = try? store.open(index) else { continue }
            defer { file.close() }
            var decoder = SnapshotDecoder(limits: BoardLimits(), rememberedEvents: 1, pageBytes: 4 << 20)
            guard file.contents.last == log.summary(at: index), (try? file.forEachChunk { try decoder.take($0) }) != nil else {
                continue
            }
            return (file.contents.last, decoder.outline)
        }
        return nil
    }
}
