import BoardRules

// Lost ranges come last in an answer, where earlier clients skip them. A flag says that they are there.

extension ByteWriter {
    /// Writes nothing if there are none.
    mutating func lostRanges(_ ranges: [LostRange]) {
        guard !ranges.isEmpty else { return }
        varint(UInt64(ranges.count))
        for range in ranges {
            varint(range.first)
            varint(range.last)
        }
    }
}

extension ByteReader {
    mutating func lostRanges() throws(WireError) -> [LostRange] {
        let count = try count(minimumSize: 2, maximum: AnswerBounds.lostRanges)
        guard count > 0 else { throw WireError("an empty list of lost ranges") }
        var ranges: [LostRange] = []
        for _ in 0..<count {
            let first = try varint()
            let last = try varint()
            guard first <= last, last < .max else { throw WireError("\(first) to \(last) is no range of positions") }
            ranges.append(LostRange(first..<last + 1))
        }
        return ranges
    }
}
