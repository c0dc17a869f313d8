import Primitives

/// Growing, jittered delays between attempts, so that clients that failed together don't all return together.
package struct Backoff: Sendable {
    /// The upper limit of the first delay and of the longest, in nanoseconds.
    package struct Span: Sendable, Hashable {
        package var shortest: Int64
        package var longest: Int64

        package init(shortest: Int64 = .milliseconds(10), longest: Int64 = .milliseconds(1000)) {
            self.shortest = max(1, shortest)
            self.longest = max(self.shortest, longest)
        }
    }

    private let span: Span
    private var ceiling: Int64
    private var random: SplitMix64

    package init(_ span: Span = Span(), seed: UInt64) {
        self.span = span
        ceiling = span.shortest
        random = SplitMix64(seed: seed)
    }

    /// The next delay in nanoseconds: random, between half of the current limit and the limit, which then grows by half. Doubling
    /// it would overshoot a fail-over, which takes about 100 ms, by up to as much again.
    package mutating func next() -> Int64 {
        let delay = Int64.random(in: ceiling / 2...ceiling, using: &random)
        ceiling = min(ceiling + max(1, ceiling / 2), span.longest)
        return delay
    }

    /// Call this after a success: the next delay is short again.
    package mutating func reset() {
        ceiling = span.shortest
    }
}
