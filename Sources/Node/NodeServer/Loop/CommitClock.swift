import Consensus
import DequeModule
import Dispatch
import WireFormat

/// Measures how long entries take from the leader's proposal until a majority has them on disk.
struct CommitClock {
    /// Proposals that are not measured, while this many are pending.
    private static let maxPending = 4096

    private(set) var times = TimeHistogram()
    /// For each turn that proposed entries: the last of them, and when that was, in nanoseconds.
    private var pending: Deque<(last: LogIndex, at: UInt64)> = []
    /// The last entry that a turn has left in the log.
    private var seen: LogIndex = 0

    /// To be called after each turn.
    mutating func turned(isLeader: Bool, last: LogIndex, commit: LogIndex) {
        defer { seen = last }
        guard isLeader else { return pending.removeAll(keepingCapacity: true) }
        let isCommitted = pending.first.map { $0.last <= commit } ?? false
        guard last > seen || isCommitted else { return }
        let now = DispatchTime.now().uptimeNanoseconds
        if last > seen, pending.count < Self.maxPending { pending.append((last, now)) }
        while let first = pending.first, first.last <= commit {
            pending.removeFirst()
            times.add(microseconds: (now - first.at) / 1000)
        }
    }
}
