import NIOCore

/// When a connection is closed for being slow. They change with every request, so one timer checks them all and is rarely moved.
struct ConnectionDeadlines {
    /// The slowest that a body may keep arriving.
    static let bodyBytesPerSecond: Int64 = 16 << 10

    /// For the request that has begun to arrive.
    var arrival = NIODeadline.distantFuture
    /// For the next request.
    var idle = NIODeadline.distantFuture
    /// For reading the answers, while the channel is not writable.
    var reading = NIODeadline.distantFuture
    /// When a connection over the limit, or one that was told 408, is closed.
    var life = NIODeadline.distantFuture
    private var timer: Scheduled<Void>?
    private var timerAt = NIODeadline.distantFuture

    /// A connection is not idle while its answer is being read.
    var earliest: NIODeadline { min(arrival, reading == .distantFuture ? idle : reading, life) }

    /// Whether the timer would be late.
    var needTimer: Bool { earliest < timerAt }

    /// A body earns time as it is read, but can't save up more than `most` for a later silence.
    mutating func extendArrival(forBytes bytes: Int, most: TimeAmount) {
        guard arrival != .distantFuture else { return }
        arrival = min(arrival + .microseconds(Int64(bytes) * 1_000_000 / Self.bodyBytesPerSecond), .now() + most)
    }

    mutating func set(_ timer: Scheduled<Void>?) {
        self.timer?.cancel()
        self.timer = timer
        timerAt = timer == nil ? .distantFuture : earliest
    }
}
