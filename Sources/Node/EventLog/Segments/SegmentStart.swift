import Consensus

extension HardState {
    static let encodedBytes = 24

    /// Whether the node has voted in the term. The encoding is the term, this state, and then the candidate, or the last term in
    /// which the node abstains.
    private enum Ballot: UInt64 {
        case free = 0
        case cast = 1
        case abstained = 2
    }

    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        let ballot: Ballot = abstainsThrough > 0 ? .abstained : vote == nil ? .free : .cast
        bytes.put(term, at: offset)
        bytes.put(ballot.rawValue, at: offset + 8)
        bytes.put(vote?.rawValue ?? abstainsThrough, at: offset + 16)
    }

    /// Nil for any bytes that `write` does not produce.
    init?(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        let term: UInt64 = bytes.integer(at: offset)
        let value: UInt64 = bytes.integer(at: offset + 16)
        switch Ballot(rawValue: bytes.integer(at: offset + 8)) {
        case .free where value == 0: self.init(term: term, vote: nil)
        case .cast: self.init(term: term, vote: NodeID(value))
        case .abstained where value >= max(term, 1): self.init(term: term, vote: nil, abstainsThrough: value)
        default: return nil
        }
    }
}

extension EntrySummary {
    static let encodedBytes = 56

    func write(to bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        bytes.put(index, at: offset)
        bytes.put(term, at: offset + 8)
        bytes.put(time, at: offset + 16)
        bytes.put(nextCommand, at: offset + 24)
        bytes.put(digest, at: offset + 32)
        bytes.put(byteCount, at: offset + 48)
        bytes.put(UInt32(kind.rawValue), at: offset + 52)
    }

    /// Nil if a number is larger than in any valid block header, so that adding to it can't overflow.
    init?(_ bytes: UnsafeRawBufferPointer, at offset: Int) {
        guard let kind = EntryKind(exactly: bytes.integer(at: offset + 52)) else { return nil }
        let numbers = stride(from: 0, to: 32, by: 8).map { bytes.integer(at: offset + $0, as: UInt64.self) }
        guard numbers[..<3].allSatisfy({ $0 <= BlockHeader.largestNumber }),
            numbers[3] <= BlockHeader.largestNumber + UInt64(UInt32.max)
        else { return nil }
        self.init(
            kind: kind, term: numbers[1], index: numbers[0], time: numbers[2], nextCommand: numbers[3],
            digest: bytes.digest(at: offset + 32), byteCount: bytes.integer(at: offset + 48))
    }
}

/// The first frame of a segment. It contains everything from earlier segments that is still needed after their release.
///
///     0  format, zero    8  segment    16  cluster    24  node    32  hard state    56  last entry before
struct SegmentStart: Equatable {
    static let byteCount = 56 + EntrySummary.encodedBytes
    static let format: UInt32 = 1

    var segment: UInt64
    var cluster: UInt64
    var node: UInt64
    var hardState: HardState
    var last: EntrySummary

    func write(to bytes: UnsafeMutableRawBufferPointer) {
        bytes.put(UInt64(Self.format), at: 0)
        bytes.put(segment, at: 8)
        bytes.put(cluster, at: 16)
        bytes.put(node, at: 24)
        hardState.write(to: bytes, at: 32)
        last.write(to: bytes, at: 56)
    }

    init?(_ bytes: UnsafeRawBufferPointer) {
        guard bytes.integer(at: 0, as: UInt64.self) == UInt64(Self.format), let last = EntrySummary(bytes, at: 56),
            let hardState = HardState(bytes, at: 32)
        else { return nil }
        self.init(
            segment: bytes.integer(at: 8), cluster: bytes.integer(at: 16), node: bytes.integer(at: 24),
            hardState: hardState, last: last)
    }

    init(segment: UInt64, cluster: UInt64, node: UInt64, hardState: HardState, last: EntrySummary) {
        self.segment = segment
        self.cluster = cluster
        self.node = node
        self.hardState = hardState
        self.last = last
    }
}
