/// What groups, dependencies, schedules, time limits and checkpoints add to a job or a post. Behind a reference of its own, so
/// that other jobs don't grow.
package final class JobExtras: Sendable, Equatable {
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
        // The rest needs format 3.
        package var maxRunMilliseconds: UInt64?
        /// When the current claim reaches that limit.
        package var runUntil: JobTimestamp?
        package var checkpoint: [UInt8]?
        /// In a post, only the jobs of `after` that the leader has found on its disk.
        package var parents: JobParents?
        package var part: BatchPart?
        package var marks: Marks = []
        /// Needs format 4. In a post, only the hook.
        package var workflow: JobWorkflow?
        // The rest needs format 7.
        package var isGroupInherited = false
        /// Only in a post.
        package var inheritsNothing = false
        /// Only in a job that has never been ready.
        package var olderVersions: OlderVersions?

        package init() {}

        package var isWaiting: Bool { !after.isEmpty || afterGroup != nil }
        /// The group, unless it is inherited. Only this one counts for `fifo`, `max_jobs` and fan-ins.
        package var ownGroup: String? { isGroupInherited ? nil : group }
    }

    package struct Marks: OptionSet, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// The job is in the trash because a dependency is, and comes back with it.
        package static var followsDependency: Marks { Marks(rawValue: 1) }
        /// Its delay is no backoff, so it keeps its `turn`.
        package static var keepsTurn: Marks { Marks(rawValue: 2) }
        /// The job is in the trash, and no longer keeps its parents in memory.
        package static var hasLostPins: Marks { Marks(rawValue: 4) }
        /// The job is complete, and would be forgotten if no dependant needed it.
        package static var isPinned: Marks { Marks(rawValue: 8) }
        /// It would be ready, but a worker that can't see its steps has skipped it.
        package static var isSetAside: Marks { Marks(rawValue: 16) }
        /// It was cancelled in the trash, and keeps its last failure. Needs format 7.
        package static var isCancelled: Marks { Marks(rawValue: 32) }
        /// A newer job has its key, so it can't be restored. Needs format 7.
        package static var isSuperseded: Marks { Marks(rawValue: 64) }
        /// Its claim is its last: unless that consumes it, it goes to the trash. Needs format 6.
        package static var isLastClaim: Marks { Marks(rawValue: 128) }
    }

    package struct Dependency: Sendable, Equatable {
        package let id: JobID
        /// The posting position of that job, since its id can be reused after a purge; 0 in a post.
        package let position: UInt64

        package init(id: JobID, position: UInt64 = 0) {
            self.id = id
            self.position = position
        }
    }

    /// The superseded jobs whose work must end before this one starts.
    package struct OlderVersions: Sendable, Equatable {
        package var jobs: [Dependency]
        /// The job's `notBefore`, if that only says when to look at them again.
        package var nextCheck: JobTimestamp?

        package init(_ jobs: [Dependency]) { self.jobs = jobs }
    }

    package let values: Values

    /// Nil if all values are the defaults.
    package init?(_ values: Values) {
        guard values != Values() else { return nil }
        self.values = values
    }

    package static func changing(_ extras: JobExtras?, _ change: (inout Values) -> Void) -> JobExtras? {
        var values = extras?.values ?? Values()
        change(&values)
        return JobExtras(values)
    }

    /// The accounted size in bytes, with the job's entries in the indexes.
    package var cost: Int {
        let texts = (values.group?.utf8.count ?? 0) + (values.afterGroup?.utf8.count ?? 0) + (values.schedule?.utf8.count ?? 0)
        let awaited = values.after.count + (values.olderVersions?.jobs.count ?? 0)
        return StateCost.extras + texts + awaited * StateCost.dependency + (values.checkpoint?.count ?? 0)
            + (values.parents?.cost ?? 0) + (values.part == nil ? 0 : StateCost.part) + (values.workflow?.cost ?? 0)
    }

    package static func == (left: JobExtras, right: JobExtras) -> Bool { left === right || left.values == right.values }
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
        get { extras?.values.group }
        set { extras = JobExtras.changing(extras) { $0.group = newValue } }
    }
    /// Set it to false for a child, follow-up or `onTrash` job that takes nothing from the job that posts it. Otherwise each of
    /// these gets that job's tags too. A child also gets its priority, and on the same board its group, unless it has its own.
    public var inherits: Bool {
        get { extras?.values.inheritsNothing != true }
        set { extras = JobExtras.changing(extras) { $0.inheritsNothing = !newValue } }
    }
    /// For a copy of a job whose group is inherited.
    package var isGroupInherited: Bool {
        get { extras?.values.isGroupInherited ?? false }
        set { extras = JobExtras.changing(extras) { $0.isGroupInherited = newValue } }
    }
    package var ownGroup: String? { extras?.values.ownGroup }
    /// Up to 64 jobs that must be consumed first. Each must be known to the board, or come earlier in the same post.
    public var after: [JobID] {
        get { extras?.values.after.map(\.id) ?? [] }
        set { extras = JobExtras.changing(extras) { $0.after = newValue.map { .init(id: $0) } } }
    }
    /// Another group, all of whose jobs must have left the board first.
    public var afterGroup: String? {
        get { extras?.values.afterGroup }
        set { extras = JobExtras.changing(extras) { $0.afterGroup = newValue } }
    }
    /// What happens if a job of `after` or `afterGroup` is trashed.
    public var afterFailed: FailedDependency {
        get { extras?.values.afterFailed ?? .trash }
        set { extras = JobExtras.changing(extras) { $0.afterFailed = newValue } }
    }
    /// With `replace` or `extendDelay`: this post delays the job that holds the key to at most this long after its first post.
    public var maxDelay: Duration? {
        get { maxDelayMilliseconds.map { .milliseconds($0) } }
        set { maxDelayMilliseconds = newValue?.clampedMilliseconds }
    }
    /// A claim that has lasted this long ends as a failure, whatever its heartbeats and extensions say.
    public var maxRun: Duration? {
        get { maxRunMilliseconds.map { .milliseconds($0) } }
        set { maxRunMilliseconds = newValue?.clampedMilliseconds }
    }
    package var maxRunMilliseconds: UInt64? {
        get { extras?.values.maxRunMilliseconds }
        set { extras = JobExtras.changing(extras) { $0.maxRunMilliseconds = newValue } }
    }
    package var maxDelayMilliseconds: UInt64? {
        get { extras?.values.maxDelayMilliseconds }
        set { extras = JobExtras.changing(extras) { $0.maxDelayMilliseconds = newValue } }
    }
}

extension Job {
    /// The job's group.
    public var group: String? { extras?.values.group }
    /// Whether the job has its group from its caller. It then doesn't count for that group's `fifo`, `maxJobs` or fan-in.
    public var isGroupInherited: Bool { extras?.values.isGroupInherited ?? false }
    package var ownGroup: String? { extras?.values.ownGroup }
    /// Whether a newer job has taken its key by `replace`, `extendDelay` or `supersede`. It is then not retried or restored.
    public var isSuperseded: Bool { extras?.values.marks.contains(.isSuperseded) ?? false }
    /// The jobs that this one still waits for.
    public var after: [JobID] { extras?.values.after.map(\.id) ?? [] }
    /// The group that this job still waits for.
    public var afterGroup: String? { extras?.values.afterGroup }
    /// What happens if a job that this one waits for is trashed.
    public var afterFailed: FailedDependency { extras?.values.afterFailed ?? .trash }
    /// The schedule that posted the job.
    public var schedule: String? { extras?.values.schedule }
    /// The time for which that run was scheduled.
    public var scheduledFor: JobTimestamp? { extras?.values.scheduledFor }
    /// How long a claim may last before it ends as a failure; nil for no limit.
    public var maxRun: Duration? { maxRunMilliseconds.map { .milliseconds($0) } }
    /// When the current claim reaches `maxRun`.
    public var runUntil: JobTimestamp? { extras?.values.runUntil }
    /// The JSON text that an owner last stored with `extend`. It stays until the job is complete or replaced. While they fit,
    /// it shows the results of the job's `steps` too, under `$steps`.
    public var checkpoint: [UInt8]? { extras?.values.checkpoint }
    /// The jobs that this one was posted after, in the order given, also those that it no longer waits for.
    public var parents: [JobID] { extras?.values.parents?.jobs.map(\.id) ?? [] }
    /// The group that this job was posted after, also if it no longer waits for it.
    public var parentGroup: String? { extras?.values.parents?.batch?.group }
    /// The job that posted this one as a follow-up.
    public var postedBy: JobID? { extras?.values.parents?.poster?.id }
    /// Whether the job was posted after a group that had no jobs and was not known to have had any.
    public var isAfterUnknownGroup: Bool { extras?.values.parents?.batch?.series == 0 }

    package var isInLastClaim: Bool { extras?.values.marks.contains(.isLastClaim) ?? false }
    package var maxRunMilliseconds: UInt64? { extras?.values.maxRunMilliseconds }
    package var extras: JobExtras? { rare?.values.extras }
}
