extension Duration {
    /// The duration in nanoseconds. Negative durations become 0; those of more than about 126 years are limited to that.
    package var clampedNanoseconds: Int64 {
        guard self > .zero else { return 0 }
        let (seconds, attoseconds) = components
        guard seconds < 4_000_000_000 else { return 4_000_000_000_000_000_000 }
        return seconds * 1_000_000_000 + attoseconds / 1_000_000_000
    }

    /// The duration in whole milliseconds, rounded up, so that a positive duration never becomes 0.
    package var clampedMilliseconds: UInt64 {
        UInt64((clampedNanoseconds + 999_999) / 1_000_000)
    }
}
