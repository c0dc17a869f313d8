import BoardRules
import EventLog
import NodeEngine

/// Rewrites a node's files of events without the texts of purged jobs. The files have the purges too, so a node that was away, or
/// has copied old blocks from a peer, needs only the position up to which the cluster erases.
struct EventErasure {
    /// The purges at some positions. They are collected first, and then all files up to their end are rewritten.
    private struct Pass {
        var purged = PurgedJobs()
        var positions: Range<UInt64>
        var isCollecting = true
        var cursor: UInt64
    }

    /// Bounds the memory of a pass, and the blocks that one round of upkeep reads without rewriting them.
    private static let maxPurges = 1 << 19
    private static let blocksPerRound = 256

    /// The files have no text that their purges before this position cover.
    private var done: NotedPosition
    private var pass: Pass?

    /// Throws `transient` if descriptors or memory are short.
    init(on disk: any Disk) throws(EventLogError) { done = try NotedPosition("events-erased-", on: disk) }

    /// Unreadable bytes may have any text.
    func progress(of files: ArchiveFiles) -> UInt64 { files.isFilling || files.hasDamage || files.hasSurplus ? 0 : done.value }

    /// To be called before events are written from this position on. They may be purges, or have texts that count as erased.
    mutating func reopen(from position: UInt64) throws(EventLogError) {
        if position < pass?.positions.upperBound ?? 0 { pass = nil }
        if position < done.value { try done.set(position) }
    }

    /// Goes on with the purges before a position. Returns true if more should follow at once.
    mutating func erase(before target: UInt64, in files: ArchiveFiles) throws(EventLogError) -> Bool {
        // Blocks that wait in memory are not rewritten.
        let end = min(target, files.firstUnwritten ?? .max)
        // Damage is replaced or dropped first, since it may hide purges.
        guard done.value < end, !files.hasDamage else { return false }
        // After an error the pass begins again.
        var pass = self.pass.take() ?? Pass(positions: done.value..<end, cursor: done.value)
        for _ in 0..<Self.blocksPerRound {
            guard let (block, events) = try Self.next(in: files, from: pass.cursor, before: pass.positions.upperBound) else {
                guard pass.isCollecting, pass.purged.count > 0 else {
                    guard !files.hasDamage else { return false }
                    try done.set(pass.positions.upperBound)
                    return true
                }
                pass.isCollecting = false
                pass.cursor = 0
                continue
            }
            pass.cursor = block.upperBound
            if pass.isCollecting {
                pass.purged.add(events, in: pass.positions)
                if pass.purged.count >= Self.maxPurges { pass.positions = pass.positions.clamped(to: 0..<pass.cursor) }
            } else if pass.purged.erasing(events) != nil {
                pass.cursor = files.file(from: block.lowerBound)?.upperBound ?? pass.cursor
                try files.rewrite(fileWith: block.lowerBound) { [purged = pass.purged] block in
                    block.events.flatMap { purged.erasing($0) }.map { ArchiveBlock($0) }
                }
                break
            }
        }
        self.pass = pass
        return true
    }

    /// The first readable block from a position on. Throws only `transient`.
    private static func next(
        in files: ArchiveFiles, from start: UInt64, before end: UInt64
    ) throws(EventLogError) -> (block: Range<UInt64>, events: [JobEvent])? {
        var position = start
        while let file = files.file(from: position), max(position, file.lowerBound) < end {
            position = max(position, file.lowerBound)
            guard let block = try files.block(at: position) else {
                position = files.readable.ranges.first { $0.lowerBound > position }?.lowerBound ?? end
                continue
            }
            if let events = block.events { return (block.positions, events) }
            files.lose(position, because: "they can't be decoded")
            position = block.end
        }
        return nil
    }
}
