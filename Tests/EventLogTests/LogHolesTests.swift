import Testing

@testable import Consensus
@testable import EventLog

@Suite struct LogHolesTests {
    @Test func `a corrupt block is found by its digest, and at its latest location`() {
        let block = MissingBlock(index: 3, digest: Digest(high: 1, low: 1))
        let old = BlockLocation(segment: 1, offset: 0, length: 9)
        let new = BlockLocation(segment: 2, offset: 0, length: 9)
        var scan = LogScan()
        scan.corrupt[block.digest] = old
        var holes = LogHoles(scan)
        holes.suspects[3] = (Digest(high: 2, low: 2), new)
        #expect(holes.location(of: block) == old)
        holes.suspects[3] = (block.digest, new)
        #expect(holes.location(of: block) == new)
        holes.missing = MissingBlocks(base: .beforeFirst, slots: [], unplacedBlocks: [:])
        holes.forgetIfClosed()
        #expect(holes.missing == nil && holes.locations.isEmpty, "nothing is kept once no block is missing")
    }
}
