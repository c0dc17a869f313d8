import CommandSupport
import Synchronization

/// Collects the measurements of one client's tasks.
final class BenchRecorder: Sendable {
    struct Notes: Sendable {
        var count = 0
        var times: [Latencies]

        init(operations: Int) {
            times = Array(repeating: Latencies(), count: operations)
        }

        mutating func add(_ other: Notes) {
            count += other.count
            for offset in times.indices { times[offset].add(other.times[offset]) }
        }
    }

    private let state: Mutex<Notes>

    init(operations: Int) {
        state = Mutex(Notes(operations: operations))
    }

    func note(_ done: BenchRound.Done) {
        state.withLock { notes in
            notes.count += done.count
            for time in done.times { notes.times[time.operation].add(nanoseconds: time.nanoseconds) }
        }
    }

    var notes: Notes { state.withLock { $0 } }
}
