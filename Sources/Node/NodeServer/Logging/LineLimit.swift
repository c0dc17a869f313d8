import NIOCore

/// A rate limit for log lines: a few at once, then one a second.
struct LineLimit {
    private let atOnce: Int
    private var left: Int
    /// When one more line is allowed, in milliseconds; only meaningful while fewer than `atOnce` are left.
    private var next: UInt64 = 0
    private var suppressed: UInt64 = 0
    private static let interval: UInt64 = 1000

    init(atOnce: Int) {
        self.atOnce = atOnce
        left = atOnce
    }

    /// Like `take(at:)`, for the current time.
    mutating func take() -> UInt64? { take(at: NIODeadline.now().uptimeNanoseconds / 1_000_000) }

    /// Asks to write a line at this time, in milliseconds. Returns nil if it must be suppressed, otherwise how many were
    /// suppressed since the last one.
    mutating func take(at now: UInt64) -> UInt64? {
        if left == atOnce { next = now + Self.interval }
        if now >= next {
            let more = 1 + (now - next) / Self.interval
            left = Int(min(UInt64(atOnce), UInt64(left) + more))
            next += more * Self.interval
        }
        guard left > 0 else {
            suppressed += 1
            return nil
        }
        left -= 1
        defer { suppressed = 0 }
        return suppressed
    }
}
