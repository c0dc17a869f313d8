import Consensus

/// One direction of a link that delays or loses packets, or on which some entries take long. Times are in microseconds.
struct SlowLink {
    /// TCP sends a lost packet again after this time, and then after twice as long.
    private static let retransmission: UInt64 = 200_000

    var until: UInt64
    /// The queue that other traffic keeps up.
    var delay: UInt64 = 0
    /// In thousandths.
    var loss: UInt64 = 0
    /// Not 0: every 32nd entry stands for one of megabytes, and takes this long.
    var largeEntryTime: UInt64 = 0
    /// A large entry fills the link until then.
    var fullUntil: UInt64 = 0
    /// The last entry that was sent, and how many were sent more than once.
    private(set) var sent: (last: LogIndex, again: Int) = (0, 0)

    func streamDelay(at time: UInt64, _ random: inout SplitMix64) -> UInt64 {
        guard time < until else { return 0 }
        var total = delay + fullUntil - min(fullUntil, time)
        var pause = Self.retransmission
        while pause < 4 * Self.retransmission, random.below(1000) < loss {
            total = total + pause
            pause = 2 * pause
        }
        return total
    }

    /// Nil if the datagram is lost.
    func datagramDelay(at time: UInt64, _ random: inout SplitMix64) -> UInt64? {
        guard time < until else { return 0 }
        return time < fullUntil || random.below(1000) < loss ? nil : delay
    }

    /// Returns the time for which these entries fill the link.
    mutating func carry(_ entries: [Entry], at time: UInt64) -> Range<UInt64> {
        let start = max(time, fullUntil)
        sent.again += entries.count { $0.index <= sent.last }
        sent.last = max(sent.last, entries.last?.index ?? 0)
        guard time < until, entries.contains(where: { $0.index % 32 == 0 }) else { return start..<start }
        fullUntil = start + largeEntryTime
        return start..<fullUntil
    }
}
