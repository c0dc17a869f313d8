import NIOCore

/// When a connection is closed for being slow. They change with every request, so one timer checks them all and is rarely moved.
struct ConnectionDeadlines {
    /// For the request that has begun to arrive.
    var arrival = NIODeadline.distantFuture
    /// For the next request.
    var idle = NIODeadline.distantFuture
    /// For reading the answers, while the channel is not writable.
    var reading = NIODeadline.distantFuture
    /// When a connection over the limit is closed.
    var life = NIODeadline.distantFuture
    private var timer: Scheduled<Void>?
    private var timerAt = NIODeadline.distantFuture

    var earliest: NIODeadline { min(min(arrival, idle), min(reading, life)) }

    /// Whether the timer would be late.
    var needTimer: Bool { earliest < timerAt }

    mutating func set(_ timer: Scheduled<Void>?) {
        self.timer?.cancel()
        (self.timer, timerAt) = (timer, timer == nil ? .distantFuture : earliest)
    }
}
