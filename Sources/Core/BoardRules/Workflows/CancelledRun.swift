/// A claim that ended with the job's way into the trash, while its worker may still be in the middle of a step.
package struct CancelledRun: Sendable, Equatable {
    package let owner: String
    package let fence: UInt64
    /// Until this time the run may record steps, and the job's hook waits for it.
    package var until: JobTimestamp
    /// The job that the hook has posted.
    package var hookJob: JobID?
    /// The job has had steps, a hook or an owner that knows attempts, so its worker reports the end. A restore waits for that.
    package var delaysRestore = false
    /// A restore has dropped steps, so late ones are only for the hook's job.
    package var isReset = false

    package init(owner: String, fence: UInt64, until: JobTimestamp) {
        self.owner = owner
        self.fence = fence
        self.until = until
    }
}

/// How often a job has failed, and how many of its claims were lost.
package struct FailureCounts: Sendable, Equatable {
    package var failures, lostClaims: UInt32

    package init(failures: UInt32 = 0, lostClaims: UInt32 = 0) {
        self.failures = failures
        self.lostClaims = lostClaims
    }
}
