import BoardRules
import BoardState
import Testing
import WireFormat

@testable import NodeEngine

/// Golden bytes of the records that format 5 adds to snapshots, as `Docs/Formats` describes them.
struct FormatFiveSnapshotTests {
    private func check(_ part: SavedFlow, is golden: [UInt8]) throws {
        var writer = ByteWriter()
        writer.saved(part)
        #expect(writer.bytes == golden)
        let back = try golden.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try reader.savedFlow()
        }
        #expect(back == part)
    }

    /// Fifteen zeros and this byte, for an id or a digest.
    private func wide(_ last: UInt8) -> [UInt8] { [UInt8](repeating: 0, count: 15) + [last] }

    @Test func `a full plan has the second tag 9`() throws {
        var plan = ArchivePlan()
        plan.first = 5
        plan.lost = RangeSet(7..<10)
        plan.acknowledged = RangeSet(8..<9)
        plan.erased = 300
        try check(.result(.archive(.finished, plan)), is: [6, 9, 1, 5, 1, 7, 3, 0, 0, 1, 8, 1, 0xac, 0x02])
    }

    @Test func `the ledger of purges has the second tags 10 to 12`() throws {
        try check(.result(.ledger(start: 300)), is: [6, 10, 0xac, 0x02])
        try check(.result(.unlistedPurges(board: "d", 7..<10)), is: [6, 11, 1, 0x64, 7, 3])
        try check(.result(.unlistedPurges(board: "", 7..<10)), is: [6, 11, 0, 7, 3])
        let purge = PurgeLedger.Purge(board: "d", job: JobID(high: 0, low: 1), before: 8, position: 9)
        try check(.result(.listedPurge(purge)), is: [6, 12, 1, 0x64] + wide(1) + [8, 9])
    }

    @Test func `letting go of a child is deferred work of the kind 7`() throws {
        try check(.work(board: 3, DeferredWork(DependencySource(rawValue: 18), .letGo)), is: [5, 3, 18, 7, 0, 0, 0, 0])
    }

    @Test func `an automatic key ends with the byte 1`() throws {
        var key = SavedKey(
            name: IdempotencyKey.Name(text: ContentDigest(high: 0, low: 1)), content: ContentDigest(high: 0, low: 2),
            applied: JobTimestamp(milliseconds: 1000), outcome: .done)
        key.board = 0x0102_0304
        key.isAutomatic = true
        let golden: [UInt8] = wide(1) + wide(2) + [0xd0, 0x0f, 7, 4, 3, 2, 1, 1]
        var writer = ByteWriter()
        writer.saved(key)
        #expect(writer.bytes == golden)
        let back = try golden.withUnsafeBytes { bytes in
            var reader = ByteReader(bytes)
            return try reader.savedKey()
        }
        #expect(back == key)
    }

    @Test func `the new stored refusals have the kinds 18 to 21`() {
        let kinds: [StoredRefusal.Kind] = [.overMaxBytes, .overAllowance, .noCancelledRun, .needsRaces]
        #expect(kinds.map(\.rawValue) == [18, 19, 20, 21])
    }
}
