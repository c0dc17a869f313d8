/// What a leader keeps to fire schedules. Nothing of it needs to survive the leader: how far a schedule has come is in the state.
struct ScheduleSteps: Sendable {
    /// The most steps, and about the most runs, in one entry.
    static let perEntry = 200
    /// After this long, time zone files are read again; in milliseconds.
    static let refreshAfter: UInt64 = 60_000

    var planner: SchedulePlanner?
    /// When the planner was made, in monotonic milliseconds.
    var since: UInt64 = 0
    /// The revisions of the schedules whose times the planner can't compute.
    var stuck: Set<UInt64> = []
    /// No schedule is looked at before this monotonic time, since those that were due could not run.
    var pausedUntil: UInt64 = 0
}
