import CommandSupport

/// The result of one measurement.
struct BenchResult: Sendable {
    let seconds: Double
    /// The number of jobs or reads.
    let count: Int
    /// The latencies of each operation, in the mode's order.
    let latencies: [Latencies.Percentiles]
    let costs: BenchCosts
    /// The share of processor time that other machines took, from 0 to 1.
    let stolen: Double

    init(seconds: Double, notes: BenchRecorder.Notes, costs: BenchCosts, stolen: Double) {
        self.seconds = seconds
        count = notes.count
        latencies = notes.times.map(\.percentiles)
        self.costs = costs
        self.stolen = stolen
    }

    var perSecond: Double { Double(count) / max(seconds, 1e-9) }
}

/// The repetitions of one measurement.
struct BenchSeries: Sendable {
    let mode: BenchMode
    let inFlight: Int
    let results: [BenchResult]

    func spread(_ figure: (BenchResult) -> Double) -> Spread {
        Spread(results.map(figure))
    }

    var perSecond: Spread { spread(\.perSecond) }

    /// The number of nodes whose processor time is known in all repetitions.
    var measuredNodes: Int { results.map(\.costs.nodeMicroseconds.count).min() ?? 0 }

    /// Each operation's name and latencies. A percentile is the median of those of all repetitions, the maximum is the highest
    /// one.
    var latencies: [(operation: String, percentiles: Latencies.Percentiles)] {
        mode.operations.enumerated().map { offset, name in
            let percentiles = Latencies.Percentiles(
                p50: spread { $0.latencies[offset].p50 }.median, p99: spread { $0.latencies[offset].p99 }.median,
                p999: spread { $0.latencies[offset].p999 }.median, max: spread { $0.latencies[offset].max }.highest)
            return (name, percentiles)
        }
    }
}
