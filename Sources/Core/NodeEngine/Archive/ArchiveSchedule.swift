/// When each of the archive's periodic tasks is due, in monotonic milliseconds.
struct ArchiveSchedule: Sendable {
    /// Nil while a round of upkeep is running.
    var nextUpkeep: UInt64? = 0
    var nextReport: UInt64 = 0
    var nextPlan: UInt64 = 0
    /// An earlier process may have left files unsynced.
    var isFirstUpkeep = true
}
