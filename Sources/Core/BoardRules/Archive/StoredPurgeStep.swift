/// The next part of a bulk purge's way through the archive. No rule reads the archive, so the leader names the jobs.
package struct StoredPurgeStep: Sendable, Equatable {
    package static let maxJobs = 200

    package var operation: UInt64
    /// What the leader has searched. The step has no effect unless the operation stands at their start.
    package var positions: Range<UInt64>
    /// The outlines of those that match.
    package var jobs: [FinishedJob]
    /// The same for runs whose ids have newer ones, which must stay. From format 5 on.
    package var earlierRuns: [FinishedJob] = []

    package init(operation: UInt64, positions: Range<UInt64>, jobs: [FinishedJob]) {
        self.operation = operation
        self.positions = positions
        self.jobs = jobs
    }
}
