import Consensus
import Glibc

extension EngineLoop {
    /// The monotonic time includes the time in which the machine was suspended (CLOCK_BOOTTIME): leases and delays continue
    /// meanwhile.
    static func now() -> Moment {
        Moment(monotonic: milliseconds(CLOCK_BOOTTIME), wall: milliseconds(CLOCK_REALTIME))
    }

    private static func milliseconds(_ clock: clockid_t) -> UInt64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return UInt64(max(0, time.tv_sec)) * 1000 + UInt64(time.tv_nsec) / 1_000_000
    }
}
