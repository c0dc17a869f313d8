/// How often each coverage point was met.
package struct Coverage: Sendable, Equatable {
    private var counts = [UInt64](repeating: 0, count: CoveragePoint.allCases.count)

    package init() {}

    package subscript(_ point: CoveragePoint) -> UInt64 { counts[point.ordinal] }

    package mutating func add(_ point: CoveragePoint, _ count: Int = 1) {
        counts[point.ordinal] += UInt64(count)
    }

    package mutating func add(_ other: Coverage) {
        for ordinal in counts.indices { counts[ordinal] += other.counts[ordinal] }
    }
}
