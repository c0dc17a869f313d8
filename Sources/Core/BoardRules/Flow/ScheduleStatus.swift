/// A schedule, and what it has done.
public struct ScheduleStatus: Sendable, Equatable {
    /// The schedule as it was set.
    public package(set) var schedule: Schedule
    /// Whether it is paused. Runs during a pause are neither posted nor caught up.
    public package(set) var isPaused = false
    /// When its last job was scheduled for; nil if it has posted none.
    public package(set) var lastRun: JobTimestamp?
    /// The number of jobs that it has posted.
    public package(set) var runs: UInt64 = 0
    /// The number of runs that were too late, or that the board refused.
    public package(set) var missed: UInt64 = 0
    /// The number of runs that were left out since an earlier one had not ended.
    public package(set) var skipped: UInt64 = 0
    /// The number of its jobs that are unclaimed or claimed.
    public package(set) var live = 0
    /// Why the node that answered can't compute its times, such as missing time zone data.
    public package(set) var problem: String?
    /// How an attempt at one of its jobs last ended; nil if none has, and before format 3.
    public package(set) var lastOutcome: ScheduleOutcome?
    /// When one of its jobs was last consumed.
    public package(set) var lastSuccess: JobTimestamp?
    /// The position of the event with which it was last set, paused or resumed.
    package var revision: UInt64
    /// All runs before this time are posted, missed or skipped.
    package var due: JobTimestamp
    /// Whether a leader has computed `due` as the time of a run.
    package var isPlanned = false

    package init(_ schedule: Schedule, revision: UInt64, due: JobTimestamp) {
        self.schedule = schedule
        self.revision = revision
        self.due = due
    }

    /// The time of the next run; nil while the schedule is paused.
    public var next: JobTimestamp? { isPlanned && !isPaused && due <= BoardLimits.lastMoment ? due : nil }
}

/// The end of an attempt at a scheduled job.
public struct ScheduleOutcome: Sendable, Equatable {
    /// How an attempt has ended.
    @nonexhaustive public enum Kind: UInt8, Sendable, CaseIterable {
        /// The job was consumed.
        case complete = 0
        /// It has failed or lost its claim, and will be tried again.
        case failed = 1
        /// It was moved to the trash.
        case trashed = 2

        /// The name in the command line and in JSON.
        public var name: String { ["complete", "failed", "trashed"][Int(rawValue)] }
    }

    /// How it has ended.
    public let kind: Kind
    /// The job, whose `lastFailure` says more.
    public let job: JobID
    /// When it has ended.
    public let time: JobTimestamp

    package init(_ kind: Kind, of job: JobID, at time: JobTimestamp) {
        self.kind = kind
        self.job = job
        self.time = time
    }
}

/// A page of a board's schedules.
public struct SchedulesPage: Sendable, Equatable {
    /// By name.
    public package(set) var schedules: [ScheduleStatus]
    /// Where the next page starts; nil at the end.
    public let cursor: String?

    package init(schedules: [ScheduleStatus], cursor: String?) {
        self.schedules = schedules
        self.cursor = cursor
    }
}

/// The next times of a timing.
public struct ScheduleTimes: Sendable, Equatable {
    /// The earliest first.
    public let times: [JobTimestamp]
    /// For each time, the time zone's offset from UTC in seconds.
    public let offsets: [Int]
    /// Says that the expression may not mean what its author thinks.
    public let warning: String?

    package init(times: [JobTimestamp], offsets: [Int], warning: String?) {
        self.times = times
        self.offsets = offsets
        self.warning = warning
    }
}
