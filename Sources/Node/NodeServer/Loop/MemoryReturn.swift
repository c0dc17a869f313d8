/// Decides when freed memory is given back to the system. The allocator does that only at the end of its heaps, so a drained
/// backlog would stay resident.
struct MemoryReturn {
    /// The allocator is locked while it returns memory, so a drain doesn't leave all of it to the end.
    private static let step = 128 << 20
    private static let least = 16 << 20
    /// For the queues that still hold what the state has dropped.
    private static let quietSeconds = 5

    /// The largest size of the state since memory was last returned.
    private var peak = 0
    private var previous = 0
    /// Seconds until the rest is returned; nil if there is none. A replay may have left some.
    private var countdown: Int? = quietSeconds

    /// To be called once a second. `isSnapshotting`: a snapshot has a copy of an earlier state.
    mutating func isDue(stateBytes: Int, isSnapshotting: Bool) -> Bool {
        defer { previous = stateBytes }
        peak = max(peak, stateBytes)
        let freed = peak - stateBytes
        let isDraining = previous - stateBytes >= Self.least / 16
        if freed >= Self.least, countdown == nil || isDraining { countdown = Self.quietSeconds }
        guard let left = countdown, !isSnapshotting else { return false }
        guard freed >= Self.step || left == 0 else {
            countdown = left - 1
            return false
        }
        peak = stateBytes
        countdown = left == 0 ? nil : Self.quietSeconds
        return true
    }
}
