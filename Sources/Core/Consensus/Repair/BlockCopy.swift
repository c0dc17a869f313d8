/// What one node can still read of a corrupt block: untrusted bytes, from the start of the block's header.
package struct BlockCopy: Sendable, Equatable {
    /// May be shorter than the block, or continue past its end.
    package var bytes: [UInt8]
    /// Ranges of `bytes` that the disk could not read, in order and disjoint. The bytes there are meaningless.
    package var unreadable: [Range<Int>]

    package init(bytes: [UInt8], unreadable: [Range<Int>] = []) {
        self.bytes = bytes
        self.unreadable = unreadable
    }

    /// The bytes in a range of the block; nil where this copy has none.
    func readable(_ range: Range<Int>) -> [UInt8?] {
        var part = [UInt8?](repeating: nil, count: range.count)
        for offset in range.clamped(to: 0..<bytes.count) { part[offset - range.lowerBound] = bytes[offset] }
        for gap in unreadable {
            for offset in gap.clamped(to: range) { part[offset - range.lowerBound] = nil }
        }
        return part
    }
}
