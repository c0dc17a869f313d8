/// What a job was posted after. See `Docs/Design/Results.md`.
package struct JobParents: Sendable, Equatable {
    package var jobs: [JobExtras.Dependency] = []
    package var batch: BatchRange?
    /// The job whose consume posted this one.
    package var poster: JobExtras.Dependency?

    package init() {}

    /// The single jobs that count as parents. The poster does so only for a job without dependencies: a job that splits its work
    /// and posts the sum as well must not be part of that sum.
    package var listed: [JobExtras.Dependency] { jobs.isEmpty && batch == nil ? poster.map { [$0] } ?? [] : jobs }

    /// The accounted size, with the entries in the indexes.
    package var cost: Int { Self.cost(jobs: jobs.count + (poster == nil ? 0 : 1), group: batch?.group) }

    static func cost(jobs: Int, group: String?) -> Int {
        jobs * StateCost.parent + (group.map { 2 * StateCost.parent + $0.utf8.count } ?? 0)
    }
}

/// A job's place among all that were posted to its group.
package struct BatchPart: Sendable, Hashable {
    /// Identifies the numbering. Half of it is a position at or before the posting of its first job.
    package var series: UInt64
    /// Counts from 1, without gaps.
    package var number: UInt64

    package init(series: UInt64, number: UInt64) {
        self.series = series
        self.number = number
    }
}

/// The parts of a group that a job was posted after.
package struct BatchRange: Sendable, Equatable {
    package var group: String
    /// 0 if the group was not known.
    package var series: UInt64 = 0
    /// The number of the part before the first one, and of the last one; nil while the job waits.
    package var after: UInt64 = 0
    package var through: UInt64?
    /// Earlier parts may not have been counted.
    package var isUncertain = false
    /// The position at which the job was last restored. Earlier failures of purged parts no longer count.
    package var restoredAt: UInt64 = 0

    package init(group: String) { self.group = group }
}

/// A page of a job's parents or dependants.
public struct RelatedJobs: Sendable, Equatable {
    /// Complete ones have their results. One that was purged from the trash has `isGone`.
    public package(set) var jobs: [Job]
    /// Where the next page starts; nil at the end. A page may be short and still have one.
    public package(set) var cursor: String?
    /// The number of all parents; nil for dependants.
    public package(set) var total: Int?
    /// The worker that holds the job whose parents these are, and may therefore read them.
    package var owner: String?

    package init(jobs: [Job], cursor: String?) {
        self.jobs = jobs
        self.cursor = cursor
    }
}
