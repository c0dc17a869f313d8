/// How long something took, counted in fixed buckets.
package struct TimeHistogram: Sendable, Equatable {
    /// The longest time in each bucket, in microseconds. What takes longer is in one more bucket.
    package static let bounds: [UInt64] = [
        100, 250, 500, 1000, 2500, 5000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 10_000_000,
    ]

    package internal(set) var counts = [UInt64](repeating: 0, count: bounds.count + 1)
    /// The sum of all times, in microseconds.
    package internal(set) var sum: UInt64 = 0

    package init() {}

    package var count: UInt64 { counts.reduce(0, &+) }

    package mutating func add(microseconds: UInt64) {
        counts[Self.bounds.firstIndex { microseconds <= $0 } ?? Self.bounds.count] += 1
        sum &+= microseconds
    }

    /// What was added since an earlier state of this histogram; all of it if that is of another process.
    package func since(_ earlier: TimeHistogram) -> TimeHistogram {
        guard zip(counts, earlier.counts).allSatisfy({ $0 >= $1 }), sum >= earlier.sum else { return self }
        var rest = self
        for bucket in counts.indices { rest.counts[bucket] -= earlier.counts[bucket] }
        rest.sum -= earlier.sum
        return rest
    }

    /// The time that 99 of 100 did not exceed, in microseconds, as if the times in a bucket were spread evenly; nil if there are
    /// none.
    package var p99: UInt64? {
        let total = count
        guard total > 0 else { return nil }
        let wanted = Double(total) * 0.99
        var before: UInt64 = 0
        for (bucket, count) in counts.enumerated() {
            guard Double(before + count) < wanted else {
                guard bucket < Self.bounds.count else { return Self.bounds.last }
                let low = bucket == 0 ? 0 : Self.bounds[bucket - 1]
                let part = count == 0 ? 1 : (wanted - Double(before)) / Double(count)
                return low + UInt64(Double(Self.bounds[bucket] - low) * part)
            }
            before += count
        }
        return Self.bounds.last
    }
}
