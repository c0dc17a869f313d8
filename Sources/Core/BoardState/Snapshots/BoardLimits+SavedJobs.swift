extension BoardLimits {
    /// Whether all texts of a job are within the limits for commands.
    @inline(__always)
    func allow(_ job: Job) -> Bool {
        guard (1...nameBytes).contains(job.name.utf8.count), job.detailsBytes <= jsonBytes else { return false }
        guard (job.owner?.utf8.count ?? 0) <= nameBytes else { return false }
        guard let rare = job.rare?.values else { return true }
        return (1...nameBytes).contains(rare.key?.utf8.count ?? 1) && (rare.book?.name.utf8.count ?? 0) <= nameBytes
            && (rare.lastFailure?.utf8.count ?? 0) <= max(failureBytes, BoardMachine.supersededRun.utf8.count)
            && (rare.result?.count ?? Int(rare.movedResultBytes)) <= jsonBytes && (rare.progress?.count ?? 0) <= progressBytes
            && (rare.lastProgress?.count ?? 0) <= progressBytes && (rare.traceparent?.utf8.count ?? 0) <= nameBytes
            && (rare.followUps?.jobs.count ?? 0) <= postJobs && rare.tags.count <= tags
            && rare.tags.allSatisfy { (1...tagBytes).contains($0.utf8.count) }
    }
}
