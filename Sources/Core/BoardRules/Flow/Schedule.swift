/// A job that is posted at regular times, exactly once for each.
public struct Schedule: Sendable, Equatable {
    /// When a schedule runs.
    @nonexhaustive public enum Timing: Sendable, Equatable {
        /// A cron expression with five fields, or six with seconds first, in an IANA time zone such as `Europe/Berlin`.
        case cron(String, timeZone: String = "UTC")
        /// At each multiple of an interval since 1970-01-01T00:00:00Z; at least one second.
        case every(Duration)
    }

    /// What a run does while an earlier job of the schedule is unclaimed or claimed.
    @nonexhaustive public enum Overlap: UInt8, Sendable, CaseIterable {
        /// It is posted anyway.
        case allow = 0
        /// It is skipped.
        case skip = 1
        /// It waits for that job, unless another run already does; then it is skipped.
        case queueOne = 2

        /// The name in the command line and in JSON.
        public var name: String { ["allow", "skip", "queue_one"][Int(rawValue)] }
    }

    /// What happens to runs that are more than a minute late, since the cluster was down.
    @nonexhaustive public enum CatchUp: UInt8, Sendable, CaseIterable {
        /// The latest is posted, unless a run is on time.
        case once = 0
        /// They are missed.
        case none = 1
        /// The latest 100 are posted.
        case all = 2

        /// The name in the command line and in JSON.
        public var name: String { ["once", "none", "all"][Int(rawValue)] }
    }

    /// Unique on its board: 1 to 128 letters, digits or `. _ : -`, not starting with a dot.
    public var name: String
    /// When it runs.
    public var timing: Timing
    /// The job to post. Its id is ignored; it can't have a delay, dependencies or a key that ends at a fixed time.
    public var job: NewJob { didSet { job = job.withoutExplicitSame } }
    /// What a run does while an earlier one has not ended.
    public var overlap: Overlap
    /// What happens to late runs.
    public var catchUp: CatchUp
    package var jitterMilliseconds: UInt64

    /// Creates a schedule. `jitter`: each job is delayed by up to this long.
    public init(
        _ name: String, _ timing: Timing, job: NewJob, overlap: Overlap = .allow, catchUp: CatchUp = .once,
        jitter: Duration = .zero
    ) {
        self.name = name
        self.timing = timing
        self.job = job.withoutExplicitSame
        self.overlap = overlap
        self.catchUp = catchUp
        jitterMilliseconds = jitter.clampedMilliseconds
    }

    /// Each job is delayed by up to this long, so that schedules with the same times don't start at once.
    public var jitter: Duration {
        get { .milliseconds(jitterMilliseconds) }
        set { jitterMilliseconds = newValue.clampedMilliseconds }
    }

    /// Whether a schedule can have this name, which must be safe in the path of a URL.
    package static func isName(_ name: String) -> Bool {
        (1...128).contains(name.utf8.count) && name.first != "."
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._:-".contains($0)) }
    }

    /// The same without what differs each time that a program sets it.
    package var normalized: Schedule {
        var schedule = self
        schedule.job.id = JobID(high: 0, low: 0)
        schedule.job.traceparent = nil
        return schedule
    }

    /// The accounted size in bytes.
    package var cost: Int {
        let texts = if case .cron(let text, let zone) = timing { text.utf8.count + zone.utf8.count } else { 0 }
        return StateCost.schedule + name.utf8.count + texts + job.textBytes
    }

    /// The most bytes that a run adds to the state.
    package var costOfRun: Int {
        StateCost.job + StateCost.rareFields + StateCost.extras + StateCost.dependency + StateCost.group + StateCost.timedKey
            + name.utf8.count + 2 * job.textBytes - job.details.count
    }
}

extension Schedule.Overlap: NamedCase {}
extension Schedule.CatchUp: NamedCase {}
extension GroupPolicy.Order: NamedCase {}
extension FailedDependency: NamedCase {}
extension BoardSettings.RetryOrder: NamedCase {}
