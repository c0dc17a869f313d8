/// Consecutive event positions, as JSON has them.
package struct PositionRange: JSONObject {
    private let range: Range<UInt64>

    package static func all(in positions: RangeSet<UInt64>) -> [Self] { positions.ranges.map { Self(range: $0) } }

    package static let jsonTable = JSONTable<Self>([
        .key("first") { $0.range.lowerBound },
        .key("last") { $0.range.upperBound - 1 },
    ])
}
