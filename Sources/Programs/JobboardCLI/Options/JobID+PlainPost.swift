import BoardRules

extension JobID {
    /// This random id, with its last six digits repeating its first six. That tells a worker that no task has checked the
    /// job's details, so it needn't wait for other code that they might fit.
    var ofPlainPost: JobID { JobID(high: high, low: low & ~0xff_ffff | high >> 40) }
}
