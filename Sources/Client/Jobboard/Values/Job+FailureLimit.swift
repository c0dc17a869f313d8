import BoardRules

extension Job {
    /// Whether one more failure trashes the job.
    var isInLastAttempt: Bool { countedFailures + 1 >= maxFailures ?? .max }

    /// The job with a limit for all its failures. A default limit counts from the last new step, but handlers detect their last
    /// attempt by `failures + 1 >= maxFailures`, with or without subtracting `overcomeFailures`. Both are right for this job.
    var withTotalLimit: Job {
        guard isMaxFailuresDefault, overcomeFailures > 0, let maxFailures else { return self }
        var job = self
        job.changeRare { $0.maxFailures = UInt32(clamping: maxFailures + overcomeFailures) }
        job.changeWorkflow { $0.overcome.failures = 0 }
        return job
    }
}
