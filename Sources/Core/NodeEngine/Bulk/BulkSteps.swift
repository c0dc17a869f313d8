import BoardRules

/// When this leader proposes the next step of a bulk operation, and how large it is.
///
/// One step is in flight at a time. While clients write, steps are small and have pauses between them, so that a claim never
/// waits long for one. Nothing of this needs to survive the leader: how far an operation has come is in the state.
struct BulkSteps: Sendable {
    /// The jobs that a step may change while clients write, few enough that a claim behind it doesn't wait long.
    private static let changesBesideClients: UInt32 = 200
    /// The time between two such steps, in milliseconds.
    private static let pause: UInt64 = 10
    /// Clients count as writing for this long after the last entry that was no step, in milliseconds.
    private static let quietAfter: UInt64 = 1000

    /// The operation that the last step was for.
    private(set) var last: UInt64 = 0
    private var proposedAt: UInt64 = 0
    /// When an entry was applied last that was no step.
    private var busyAt: UInt64?

    /// The jobs that a step may change if it is proposed now; nil if it is too early for one. `now`: monotonic, in milliseconds.
    /// `isAlone`: no entry has followed the last step.
    mutating func nextChanges(isAlone: Bool, at now: UInt64, _ limits: BoardLimits) -> UInt32? {
        if busyAt == nil || !isAlone { busyAt = now }
        guard let busyAt, now < busyAt + Self.quietAfter else { return UInt32(limits.bulkChanges) }
        return now >= proposedAt + Self.pause ? Self.changesBesideClients : nil
    }

    mutating func proposed(_ operation: UInt64, isAlone: Bool, at now: UInt64) {
        if !isAlone { busyAt = now }
        last = operation
        proposedAt = now
    }
}
