import Testing

@testable import Consensus

@Suite struct PagedArrayTests {
    @Test(arguments: [0, 511, 512, 1024])
    func `a change leaves the other elements and earlier copies alone`(index: Int) {
        var plain = Array(0...1024)
        let before = PagedArray(plain)
        var after = before
        plain[index] = -1
        after[index] = -1
        after.append(7)
        #expect(Array(after) == plain + [7])
        #expect(Array(before) == Array(0...1024))
    }
}
