import DequeModule
import WireFormat

/// How long writes to a disk took, their syncs included.
struct WriteTimes {
    /// The latest ones, in microseconds.
    private var latest: Deque<UInt64> = []
    private(set) var all = TimeHistogram()

    mutating func add(nanoseconds: UInt64) {
        let time = nanoseconds / 1000
        all.add(microseconds: time)
        latest.append(time)
        if latest.count > 1000 { latest.removeFirst() }
    }

    /// The 99th percentile of the latest write times, in microseconds; 0 if there are none.
    var p99: UInt64 {
        let sorted = latest.sorted()
        return sorted.isEmpty ? 0 : sorted[(sorted.count - 1) * 99 / 100]
    }
}
