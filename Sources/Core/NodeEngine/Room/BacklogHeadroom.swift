import BoardRules
import WireFormat

/// Decides whether the cluster accepts more large details. They are limited by `backlog_bytes`, with the same thresholds as in
/// `MemoryHeadroom`. Once they exceed the memory limit, nearly full disks refuse them too, so that they don't displace the
/// archive.
struct BacklogHeadroom: Sendable {
    /// `backlog_bytes`; 0 for no limit.
    private var limit: UInt64 = 0
    private var used: UInt64 = 0
    /// Posts with large details are refused. This begins at 90% of the limit and ends at 87.5%, so that it doesn't flap.
    private var isShort = false
    /// This node's disk is nearly full.
    private(set) var isNearlyFull = false
    /// The leader's disk, or too many others, are nearly full, and the details exceed the memory limit.
    var areDisksShort = false
    /// Whether commands must be checked. False while none could be refused, which keeps the usual path fast.
    private(set) var checksCommands = false

    var refusal: BacklogStatus.Refusal { areDisksShort ? .disk : isShort ? .limit : .nothing }

    /// Called at the beginning of each turn. `mostInFlight`: the most bytes that commands can add before the next turn.
    @inline(__always)
    mutating func refresh(used: Int, limit: UInt64, mostInFlight: Int) {
        guard limit > 0 else {
            checksCommands = areDisksShort
            return
        }
        self.used = UInt64(used)
        self.limit = limit
        isShort = self.used >= part(isShort ? 875 : 900)
        checksCommands = areDisksShort || UInt64(used + mostInFlight) >= part(875)
    }

    /// Updates `isNearlyFull`. `needed`: a disk with fewer free bytes is nearly full.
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
