/// Decides when to warn operators that log time is far ahead of the clocks.
struct LogTimeMonitor: Sendable {
    /// In milliseconds. From here on, the clocks take ten days or more to catch up.
    static let threshold: UInt64 = 86_400_000
    /// In milliseconds.
    static let repeatEvery: UInt64 = 3_600_000

    private var nextNotice: UInt64 = 0

    /// How far log time is ahead, if a warning is due.
    mutating func check(_ ahead: UInt64, now: UInt64) -> UInt64? {
        guard ahead > Self.threshold, now >= nextNotice else { return nil }
        nextNotice = now + Self.repeatEvery
        return ahead
    }
}
