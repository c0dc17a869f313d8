import Histogram

/// The latencies of one operation, with three significant digits.
package struct Latencies: Sendable {
    /// In nanoseconds.
    private var histogram = Histogram<UInt64>(numberOfSignificantValueDigits: .three)

    /// In microseconds.
    package struct Percentiles: Sendable, Equatable {
        package var p50 = 0.0
        package var p99 = 0.0
        package var p999 = 0.0
        package var max = 0.0

        package init(p50: Double = 0, p99: Double = 0, p999: Double = 0, max: Double = 0) {
            self.p50 = p50
            self.p99 = p99
            self.p999 = p999
            self.max = max
        }
    }

    package init() {}

    package var count: UInt64 { histogram.totalCount }

    package mutating func add(nanoseconds: UInt64) {
        histogram.record(nanoseconds)
    }

    package mutating func add(_ other: Latencies) {
        guard other.count > 0 else { return }
        histogram.add(other.histogram)
    }

    package var percentiles: Percentiles {
        guard count > 0 else { return Percentiles() }
        func at(_ percent: Double) -> Double { Double(histogram.valueAtPercentile(percent)) / 1000 }
        return Percentiles(p50: at(50), p99: at(99), p999: at(99.9), max: Double(histogram.maxRecorded) / 1000)
    }
}
