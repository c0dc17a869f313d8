/// A claim that ended with the job's way into the trash, while its worker may still be in the middle of a step.
package struct CancelledRun: Sendable, Equatable {
    package let owner: String
    package let fence: UInt64
    /// Until then the run may record steps, and the job's hook waits for it.
    package var until: JobTimestamp
    /// The job that the hook has posted.
    package var hookJob: JobID?
    /// The job has had steps, a hook or an owner that knows attempts, so its worker reports the end. A restore waits for that.
    package var holdsRestore = false
    /// A restore has dropped steps, so late ones are only for the hook's job.
    package var isReset = false

    package init(owner: String, fence: UInt64, until: JobTimestamp) {
        (self.owner, self.fence, self.until) = (owner, fence, until)
    }
}

/// Counts what has gone wrong with a job's claims.
package struct Setbacks: Sendable, Equatable {
    package var failures, lostClaims: UInt32

    package init(failures: UInt32 = 0, lostClaims: UInt32 = 0) { (self.failures, self.lostClaims) = (failures, lostClaims) }
}
