import BoardRules
import WireFormat

/// Whether the cluster takes more large details. `backlog_bytes` has the thresholds of `MemoryHeadroom`. And once the details
/// wouldn't fit into memory, they must not displace the archive from the disks.
struct BacklogHeadroom: Sendable {
    /// 0 for none.
    private var limit: UInt64 = 0
    private var used: UInt64 = 0
    /// Posts are refused. This ends slightly below the limit at which it begins.
    private var isShort = false
    /// This node's disk.
    private(set) var isNearlyFull = false
    /// The leader's disk, or too many others, are nearly full, and the details exceed the memory limit.
    var areDisksShort = false
    /// False as long as no command can be refused, so that none needs to be looked at.
    private(set) var isWatchful = false

    var refusal: BacklogStatus.Refusal { areDisksShort ? .disk : isShort ? .limit : .nothing }

    /// Called at the beginning of each turn. `mostInFlight`: what commands can add before the next one.
    @inline(__always)
    mutating func refresh(used: Int, limit: UInt64, mostInFlight: Int) {
        guard limit > 0 else { return isWatchful = areDisksShort }
        (self.used, self.limit) = (UInt64(used), limit)
        isShort = self.used >= part(isShort ? 875 : 900)
        isWatchful = areDisksShort || UInt64(used + mostInFlight) >= part(875)
    }

    /// `needed`: the least free space of a disk that is not nearly full.
    mutating func measure(freeBytes: UInt64?, needed: UInt64) {
        isNearlyFull = freeBytes.map { $0 < needed + (isNearlyFull ? needed / 32 : 0) } ?? false
    }

    /// Why a command that sets this many bytes of large details is refused; nil if it isn't.
    mutating func refusal(of bytes: Int, on board: String?, isPost: Bool, isOfSmallBoard: Bool, inFlight: Int) -> JobboardError? {
        guard bytes > 0 else { return nil }
        if isPost, areDisksShort {
            return JobboardError(.readOnly, "too many disks are nearly full; posts with large details are refused for now")
        }
        let total = used + UInt64(inFlight + bytes)
        guard limit > 0, isPost && !isOfSmallBoard && isShort || total > part(!isPost ? 1000 : isOfSmallBoard ? 950 : 900) else {
            return nil
        }
        guard isPost else { return JobboardError(.readOnly, "large details have reached backlog_bytes (\(limit) bytes)") }
        isShort = true
        let remedy = BacklogStatus.limitRemedy(on: board)
        return JobboardError(.readOnly, "large details use nearly all of backlog_bytes (\(limit) bytes); \(remedy)")
    }

    private func part(_ thousandths: UInt64) -> UInt64 { limit * thousandths / 1000 }
}
