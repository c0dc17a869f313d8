/// The clocks from which a leader derives log time: this node's wall clock, with jumps ahead smoothed out, and the time since
/// the node stored the last entry of its log.
///
/// Log time never goes back. If a majority's clocks were ahead and are then corrected, log time would stand still until they
/// have caught up, and with it every lease, delay and back-off. Instead, it continues at nine tenths of the monotonic clock's
/// speed.
struct LogClock: Sendable {
    /// While log time is ahead of the wall clocks, it runs slower than real time by one part in this many: slow enough for the
    /// clocks to catch up, and never faster than real time, so that no lease expires early.
    private static let slowdown: UInt64 = 10
    /// After a jump ahead of the wall clock, `wall` follows it faster than real time by one part in this many. A lease then
    /// still lasts four fifths of its time, which is long enough for its owner to extend it.
    private static let speedup: UInt64 = 4

    /// The wall clock in milliseconds since the Unix epoch. After a jump ahead, it follows at most a quarter faster than the
    /// monotonic clock. When the clock is set back, it follows at once; `Replica.stamp` keeps log time from going back.
    private(set) var wall: UInt64
    /// The monotonic clock in milliseconds.
    private(set) var monotonic: UInt64
    /// The last moment at which `wall` was equal to the machine's wall clock.
    private var anchor: Moment
    /// The monotonic time at which this node stored the last entry of its log; until it stores one, the time at which it opened
    /// its folder.
    private(set) var lastStored: UInt64

    init(openedAt moment: Moment) {
        wall = moment.wall
        monotonic = moment.monotonic
        anchor = moment
        lastStored = moment.monotonic
    }

    var now: Moment { Moment(monotonic: monotonic, wall: wall) }

    /// Follows the machine's clocks. `monotonic` includes the time in which the machine was suspended, so waking up is not a
    /// jump.
    mutating func advance(to moment: Moment) {
        monotonic = max(monotonic, moment.monotonic)
        let passed = monotonic - anchor.monotonic
        let fastest = anchor.wall &+ passed + passed / Self.speedup
        if moment.wall <= fastest {
            wall = moment.wall
            anchor = now
        } else {
            wall = fastest
        }
    }

    /// Skips the smoothing up to this wall time.
    mutating func jump(to time: UInt64) {
        guard time > wall else { return }
        wall = time
        anchor = now
    }

    /// The log has a new last entry.
    mutating func stored(at monotonic: UInt64) {
        lastStored = monotonic
    }

    /// The earliest time that the next entry may have, when the last one has `lastTime`.
    func earliest(after lastTime: UInt64, at monotonic: UInt64) -> UInt64 {
        let passed = monotonic - min(lastStored, monotonic)
        return lastTime &+ (passed - passed / Self.slowdown)
    }
}
