import Consensus
import DiskSimulation
import EventLog
import Primitives
import Testing

@Suite struct VerifiedBlocksTests {
    private static let options = EventLogOptions(segmentBytes: 256 << 10)
    private let disk = SimulatedDisk()

    /// Entries of these sizes that can't be compressed; 0 stands for a snapshot mark.
    private func entries(_ sizes: [Int], after start: EntrySummary = .beforeFirst, term: Term = 1) -> [Entry] {
        var last = start
        var random = SplitMix64(seed: term)
        return sizes.map { size in
            let draft = EntryDraft(
                kind: size == 0 ? .snapshotMark : .commands, term: term, index: last.index + 1, time: 1,
                firstCommand: last.nextCommand, commandCount: size == 0 ? 0 : 1, parent: last.digest,
                payload: (0..<size).map { _ in UInt8(truncatingIfNeeded: random.next()) })
            let entry = BlockCodec.seal(draft, cluster: tag)
            last = entry.summary
            return entry
        }
    }

    /// Writes a log, opens it again, and reads all entries. `fromDisk`: the indexes of those that were read a second time.
    private func replay(_ writes: [LogWrite], limit: Int = .max) throws -> (entries: [Entry], fromDisk: [LogIndex]) {
        let (first, _) = try open(disk, options: Self.options)
        try first.append(writes)
        first.close()
        let verified = VerifiedBlocks(limit: limit)
        let (log, _) = try EventLog.open(on: disk, identity: me, options: Self.options, keeping: verified)
        var all = [Entry]()
        var fromDisk = [LogIndex]()
        while all.count < log.lastIndex {
            let reads = disk.counters.reads
            let next = try verified.read(from: LogIndex(all.count + 1), through: log.lastIndex, maxBytes: .max, of: log)
            if disk.counters.reads > reads { fromDisk += next.map(\.index) }
            all += next
        }
        return (all, fromDisk)
    }

    @Test func `only small blocks and those before the last mark are read again`() throws {
        let written = entries([5000, 0, 100_000, 20, 20, 5000, 200_000, 70_000, 20])
        let found = try replay([write(written)])
        #expect(found.entries == written && found.fromDisk == [1, 2, 4, 5, 9])
    }

    @Test func `no more than the limit is kept`() throws {
        let written = entries([5000, 5000, 5000])
        let found = try replay([write(written)], limit: 11_000)
        #expect(found.entries == written && found.fromDisk == [3])
    }

    @Test func `blocks of a branch that was cut off are not replayed`() throws {
        let old = entries([5000, 5000, 5000, 5000])
        let new = entries([20, 6000], after: old[0].summary, term: 2)
        let found = try replay([write(old), write(new, from: 2)])
        #expect(found.entries == [old[0]] + new && found.fromDisk == [2])
    }
}
