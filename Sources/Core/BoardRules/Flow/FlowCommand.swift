/// The commands about groups and schedules. Each is for one board, and needs format 2.
package enum FlowCommand: Sendable, Equatable {
    /// What is nil stays as it is, or is removed if `resets` is true.
    case setGroup(pattern: String, GroupPolicy, resets: Bool)
    case deleteGroup(pattern: String)
    /// These three need format 7.
    case deleteSharedLimit(pattern: String)
    /// It has at most one of an end and a length.
    case pauseGroup(String, reason: String?, until: JobTimestamp?, milliseconds: UInt64?)
    case resumeGroup(String)
    case setSchedule(Schedule)
    case deleteSchedule(String)
    case pauseSchedule(String, isPaused: Bool)
    /// Posts the schedule's job now.
    case runSchedule(String)

    func facts(on board: String) -> CommandFacts {
        var facts = CommandFacts(answer: .done, board: board)
        switch self {
        case .setGroup(let pattern, let policy, _):
            facts.table = .settings
            facts.name = pattern
            facts.fixedGrowth = StateCost.board + StateCost.policy + StateCost.groupRule
            if policy.together { facts.fixedGrowth += StateCost.sharedLimit }
        case .pauseGroup(let name, let reason, _, _):
            facts.name = name
            facts.textBytes = reason?.utf8.count ?? 0
            facts.fixedGrowth = StateCost.board + StateCost.group + StateCost.batch + 2 * name.utf8.count
        case .setSchedule(let schedule):
            // The job's texts are checked and counted like those of a post.
            facts = Command.post(board: board, jobs: [schedule.job]).facts
            facts.answer = .done
            facts.table = .schedules
            facts.name = schedule.name
            facts.fixedGrowth += schedule.cost - schedule.job.textBytes
            if case .cron(let text, let zone) = schedule.timing { facts.textBytes = text.utf8.count + zone.utf8.count }
        case .deleteGroup(let name), .deleteSharedLimit(let name), .resumeGroup(let name), .deleteSchedule(let name),
            .pauseSchedule(let name, _):
            facts.name = name
        case .runSchedule(let name):
            facts.answer = .posted(1)
            facts.name = name
            facts.onlyAddsWork = true
            facts.fixedGrowth = StateCost.job + StateCost.rareFields + StateCost.extras
        }
        return facts
    }
}

/// The runs of a schedule that a leader found due. Applying it needs neither a calendar nor time zone data, and has no effect
/// unless the schedule is still at `revision` and `due`. So no run is posted twice.
package struct ScheduleStep: Sendable, Equatable {
    /// The maximum number of runs in one step.
    package static let maxRuns = 100

    package var board: String
    package var name: String
    package var revision: UInt64
    package var due: JobTimestamp
    /// The times to post a job for, ascending.
    package var runs: [JobTimestamp] = []
    /// The number of earlier times that are too late.
    package var missed: UInt32 = 0
    package var next: JobTimestamp

    package init(board: String, name: String, revision: UInt64, due: JobTimestamp, next: JobTimestamp) {
        self.board = board
        self.name = name
        self.revision = revision
        self.due = due
        self.next = next
    }
}

/// The questions about the groups and schedules of a board.
package enum FlowQuery: Sendable, Equatable {
    /// Begins a cursor of `steps` that is followed by an order, and asks for the steps that were settled later.
    package static let settledPrefix = "settled:"

    /// The groups that match a pattern, from a name on. An exact name is answered even if the group has no jobs.
    case groups(pattern: String, from: String, limit: UInt32)
    /// The answer has all policies, and no groups. Nodes of 0.6.0 don't know it.
    case policies
    case schedules(from: String, limit: UInt32)
    case schedule(String)
    case times(Schedule.Timing, count: UInt32)
    /// `from`: a page's cursor; empty for the first page.
    case parents(JobID, from: String, limit: UInt32)
    /// The jobs that were posted after a job or its batch, or as its follow-ups, and that the board still has in memory.
    case dependants(JobID, from: String, limit: UInt32)
    /// A job with what the board drops when it is consumed: its details and its last checkpoint.
    case stored(JobID)
    /// The answer is the job's outline, with a page of its steps.
    case steps(JobID, from: String, limit: UInt32)

    /// The job that the question is about.
    package var subject: JobID? {
        switch self {
        case .parents(let id, _, _), .dependants(let id, _, _), .stored(let id), .steps(let id, _, _): id
        case .groups, .policies, .schedules, .schedule, .times: nil
        }
    }

    /// The length of the longest text, in bytes.
    package var longestName: Int {
        switch self {
        case .groups(let pattern, let name, _): max(pattern.utf8.count, name.utf8.count)
        case .schedules(let name, _), .schedule(let name), .parents(_, let name, _), .dependants(_, let name, _),
            .steps(_, let name, _):
            name.utf8.count
        case .times(.cron(let text, let zone), _): max(text.utf8.count, zone.utf8.count)
        case .times, .stored, .policies: 0
        }
    }
}

package enum FlowAnswer: Sendable, Equatable {
    case groups(GroupsPage)
    /// Also for a single schedule.
    case schedules(SchedulesPage)
    case times(ScheduleTimes)
    case related(RelatedJobs)

    /// The approximate size in a frame.
    package var byteCount: Int {
        switch self {
        case .groups(let page): page.groups.reduce(256 + 256 * page.rules.count) { $0 + 256 + ($1.pauseReason?.utf8.count ?? 0) }
        case .schedules(let page): page.schedules.reduce(256) { $0 + $1.schedule.cost }
        case .times(let times): 256 + 16 * times.times.count
        case .related(let page): page.jobs.reduce(256) { $0 + $1.answerBytes }
        }
    }
}
