/// What groups, dependencies and schedules add to a job or a post. Behind a reference of its own, so that other jobs don't grow.
package final class JobFlow: Sendable, Equatable {
    package struct Values: Sendable, Equatable {
        package var group: String?
        /// In a job, only the dependencies that it still waits for.
        package var after: [Dependency] = []
        package var afterGroup: String?
        package var afterFailed = FailedDependency.trash
        /// Only in a post.
        package var maxDelayMilliseconds: UInt64?
        package var schedule: String?
        package var scheduledFor: JobTimestamp?
        /// The position at which a job lines up after a backoff, in place of its posting position.
        package var turn: UInt64?

        package init() {}

        package var isWaiting: Bool { !after.isEmpty || afterGroup != nil }
    }

    package struct Dependency: Sendable, Equatable {
        package let id: JobID
        /// The posting position of that job, since its id can be reused after a purge; 0 in a post.
        package let position: UInt64

        package init(id: JobID, position: UInt64 = 0) { (self.id, self.position) = (id, position) }
    }

    package let values: Values

    /// Nil if all values are the defaults.
    package init?(_ values: Values) {
        guard values != Values() else { return nil }
        self.values = values
    }

    package static func changing(_ flow: JobFlow?, _ change: (inout Values) -> Void) -> JobFlow? {
        var values = flow?.values ?? Values()
        change(&values)
        return JobFlow(values)
    }

    /// The accounted size in bytes, with the job's entries in the indexes.
    package var cost: Int {
        let texts = (values.group?.utf8.count ?? 0) + (values.afterGroup?.utf8.count ?? 0) + (values.schedule?.utf8.count ?? 0)
        return StateCost.flow + texts + values.after.count * StateCost.dependency
    }

    package static func == (left: JobFlow, right: JobFlow) -> Bool { left === right || left.values == right.values }
}

/// What happens to a job if one that it waits for is trashed.
@nonexhaustive public enum FailedDependency: UInt8, Sendable, CaseIterable {
    /// It is trashed too, and so are its own dependants.
    case trash = 0
    /// It runs as if the dependency were complete.
    case run = 1
    /// It waits until the dependency is restored and consumed. If that is purged, it is trashed.
    case wait = 2

    /// The name in the command line and in JSON.
    public var name: String { ["trash", "run", "wait"][Int(rawValue)] }
}

extension NewJob {
    /// The job's group, such as `customer:7`: 1 to 128 bytes without `*`. Groups take turns, and a `GroupPolicy` can limit them.
    public var group: String? {
        get { flow?.values.group }
        set { flow = JobFlow.changing(flow) { $0.group = newValue } }
    }
    /// Up to 64 jobs that must be consumed first. Each must be known to the board, or come earlier in the same post.
    public var after: [JobID] {
        get { flow?.values.after.map(\.id) ?? [] }
        set { flow = JobFlow.changing(flow) { $0.after = newValue.map { .init(id: $0) } } }
    }
    /// Another group, all of whose jobs must have left the board first.
    public var afterGroup: String? {
        get { flow?.values.afterGroup }
        set { flow = JobFlow.changing(flow) { $0.afterGroup = newValue } }
    }
    /// What happens if a job of `after` or `afterGroup` is trashed.
    public var afterFailed: FailedDependency {
        get { flow?.values.afterFailed ?? .trash }
        set { flow = JobFlow.changing(flow) { $0.afterFailed = newValue } }
    }
    /// With `replace` or `extendDelay`: this post delays the job that holds the key to at most this long after its first post.
    public var maxDelay: Duration? {
        get { maxDelayMilliseconds.map { .milliseconds($0) } }
        set { maxDelayMilliseconds = newValue?.clampedMilliseconds }
    }
    package var maxDelayMilliseconds: UInt64? {
        get { flow?.values.maxDelayMilliseconds }
        set { flow = JobFlow.changing(flow) { $0.maxDelayMilliseconds = newValue } }
    }
}

extension Job {
    /// The job's group.
    public var group: String? { flow?.values.group }
    /// The jobs that this one still waits for.
    public var after: [JobID] { flow?.values.after.map(\.id) ?? [] }
    /// The group that this job still waits for.
    public var afterGroup: String? { flow?.values.afterGroup }
    /// What happens if a job that this one waits for is trashed.
    public var afterFailed: FailedDependency { flow?.values.afterFailed ?? .trash }
    /// The schedule that posted the job.
    public var schedule: String? { flow?.values.schedule }
    /// The time for which that run was scheduled.
    public var scheduledFor: JobTimestamp? { flow?.values.scheduledFor }

    package var flow: JobFlow? { rare?.values.flow }
}
