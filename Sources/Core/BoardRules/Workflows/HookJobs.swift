/// The jobs that a job's `on_trash` has posted.
package struct HookJobs: Sendable, Equatable {
    package static let maxEarlier = 8

    /// The one since the last restore. A post that names one makes a job whose hook won't fire.
    package var current: JobID?
    /// Those that a restore has overtaken while they waited for the runs of cancelled children. Needs format 6.
    package var earlier: [JobID] = []
    /// The job recorded its errors at the last of those restores, so they get the children's late results.
    package var getLateResults = false
}
