import BoardRules

extension Job {
    /// Whether one more failure trashes the job.
    var isInLastAttempt: Bool { countedFailures + 1 >= maxFailures ?? .max }
}
