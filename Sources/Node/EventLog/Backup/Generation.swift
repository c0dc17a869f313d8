import Consensus

/// The number of one restore: Unix seconds × 2^20, plus 20 bits that say what was restored where.
///
/// A restored cluster's positions and fences continue from it. Read as a time in steps of 2^-20 s, it is later than the start of
/// the restore and earlier than its end. A cluster uses fewer than 2^20 numbers a second, so its numbers stay behind the clock,
/// and below any later generation. They stay below 2^53 until the year 2242.
package struct Generation: Sendable, Equatable {
    private static let stepsPerSecond: UInt64 = 1 << 20

    package let number: UInt64

    package init(_ number: UInt64) { self.number = number }

    /// A new generation, up to two seconds after `now` (Unix milliseconds). The restore must not end before its `time`.
    package init(now: UInt64, mark: UInt64) {
        number = (now / 1000 + 1) * Self.stepsPerSecond + mark
    }

    /// Unix milliseconds, rounded up.
    package var time: UInt64 { number / Self.stepsPerSecond * 1000 + mark * 1000 / Self.stepsPerSecond + 1 }

    package var mark: UInt64 { number % Self.stepsPerSecond }

    /// The mark of a restore that is described by these bytes.
    package static func mark(of description: [UInt8]) -> UInt64 {
        description.withUnsafeBytes { Hashing.digest($0).low } % stepsPerSecond
    }
}
