/// Consecutive event positions whose finished jobs no node has any more. Searches and bulk purges skip them.
public struct LostRange: Sendable, Hashable, CustomStringConvertible {
    /// The first lost position.
    public let first: UInt64
    /// The last lost position.
    public let last: UInt64

    /// The positions must not be empty.
    package init(_ positions: Range<UInt64>) {
        first = positions.lowerBound
        last = positions.upperBound - 1
    }

    /// Such as "16 to 30".
    public var description: String { first == last ? "\(first)" : "\(first) to \(last)" }
}

extension [LostRange] {
    package init(_ lost: RangeSet<UInt64>, in positions: Range<UInt64>) {
        self = lost.intersection(RangeSet(positions)).ranges.map { LostRange($0) }
    }

    /// Keeps the ranges in ascending order, and joins those that touch.
    package mutating func merge(_ others: [LostRange]) {
        guard !others.isEmpty else { return }
        self = RangeSet((self + others).map { $0.first..<$0.last + 1 }).ranges.map { LostRange($0) }
    }
}
