import BoardRules
import Jobboard
package import WireFormat

/// The answers that only HTTP has, such as pages. What the command line prints too has its table in `WireFormat/Answers`.
enum Answers {
    // MARK: Jobs and events

    static let jobs = JSONTable<[Job]>([.key("jobs") { $0 }])
    static let postedJobs = JSONTable<[PostedJob]>([.key("jobs") { $0 }])
    static let jobsPage = JSONTable<JobsPage>([
        .key("jobs", "A page can be short or empty even if more jobs follow.") { $0.jobs },
        .cursor { $0.cursor?.text },
        .position { $0.position },
        .lostRanges { $0.lostRanges },
        .ifSet("scanned", "How many jobs this request has examined. Only with conditions about details.") { $0.scanned },
        .ifSet("unreadable", "How many of those had details that couldn't be read. Omitted if none.") {
            (page: JobsPage) -> Int? in page.unreadable > 0 ? page.unreadable : nil
        },
    ])
    static let dependantsPage = JSONTable<RelatedJobs>([
        .key("jobs", "A page can be short even if more jobs follow.") { $0.jobs },
        .cursor { $0.cursor },
    ])
    static let parentsPage = JSONTable<RelatedJobs>([
        .keys(of: dependantsPage) { $0 },
        .key("total", "The number of all parents.") { $0.total ?? $0.jobs.count },
    ])
    static let stepsPage = JSONTable<StepsPage>([
        .key("steps", "A page can be short even if more steps follow.") { $0.steps },
        .cursor { $0.next?.description },
        .key("total", "The number of all steps.") { $0.total },
    ])
    static let owner = JSONTable<Job>([.key("owner", as: Schemas.name) { $0.state == .claimed ? $0.owner : nil }])
    static let count = JSONTable<Int>([.key("count") { $0 }])
    static let finished = JSONTable<(outcomes: [ClaimEnding.Outcome], jobs: [Job], problem: Problem?)>([
        .key("outcomes", as: .array(ClaimEnding.Outcome.jsonSchema, count: Schemas.endings), "In the order of the request.") {
            $0.outcomes
        },
        .key("jobs", "The claimed jobs.") { $0.jobs },
        .key("claim_error", "Why the claim failed; null if it did not.") { $0.problem },
    ])
    static let history = JSONTable<JobHistory>([
        .key("events") { $0.events },
        .key("complete", "False if this node has discarded earlier events, or the limit cut them off.") { $0.isComplete },
        .ifSet("may_be_outdated", "True if later events are lost, which may have had another run of the job, or its purge.") {
            $0.mayBeOutdated ? true : nil
        },
    ])
    static let eventsPage = JSONTable<(events: [JobEvent], position: UInt64)>([
        .key("events") { $0.events },
        .key("next", "The first position that the next page can have.") { $0.position + 1 },
        .key("cursor", "Pass it as \"from\" to get the next page.") { JobEvent.Cursor(after: $0.position).text },
    ])

    // MARK: Boards

    static let boardsPage = JSONTable<BoardsPage>([.key("boards") { $0.boards }, .cursor { $0.next }, .position { $0.position }])
    private static let maxOperations = Schemas.limits.bulkOperations + Schemas.limits.endedBulkOperations
    static let bulkOperations = JSONTable<(operations: [BulkOperation], position: UInt64)>([
        .key("operations", as: .array(BulkOperation.jsonSchema, count: 0...maxOperations)) { $0.operations },
        .key("position") { $0.position },
    ])
    static let policies = JSONTable<[GroupRule]>([
        .key("policies", as: .array(GroupRule.jsonSchema, count: 0...(.max)), "By pattern, and then the shared limits.") { $0 }
    ])
    static let groupsPage = JSONTable<GroupsPage>([
        .keys(of: policies) { $0.rules },
        .key("policy_count", "If it exceeds 64, policies has only those with exactly the given pattern.") { $0.ruleCount },
        .key("groups") { $0.groups }, .cursor { $0.cursor },
    ])
    static let schedule = JSONTable<(status: ScheduleStatus, warning: String?)>([
        .keys(of: ScheduleStatus.jsonTable) { $0.status },
        .ifSet("warning", "Only from setSchedule: the expression may not mean what its author thinks.") { $0.warning },
    ]).named("Schedule")
    static let schedulesPage = JSONTable<SchedulesPage>([
        .key("schedules", as: .array(schedule.schema, count: 0...(.max))) { $0.schedules }, .cursor { $0.cursor },
    ])
    static let deletedSchedule = JSONTable<String>([.key("schedule", as: Schemas.scheduleName) { $0 }])
    static let scheduleTimes = JSONTable<ScheduleTimes>([
        .key("times", as: .array(Schemas.moment, count: 0...1000)) { $0.times },
        .key("warning", "Set if the expression may not mean what its author thinks.") { $0.warning },
    ])

    // MARK: Sessions

    static let openedSession = JSONTable<(session: JobSession, who: String, ttl: Duration, rest: UInt64)>([
        .key("token", as: Schemas.token, "Keep it secret: anyone who has it can use or close the session.") {
            $0.session.token.text
        },
        .session { $0.session.number },
        .key("who", as: Schemas.name) { $0.who },
        .key("ttl_ms", as: Schemas.ttl) { $0.ttl.clampedMilliseconds },
        .expiry { $0.rest },
    ])
    static let exchangeSession = JSONTable<SessionToken>([
        .key("session", as: Schemas.token, "Keep it secret: anyone who has it can use or close the session.") { $0.text },
        .key("ttl_ms", "How long it lasts after its last exchange with an effect; 60 s until the first.") { _ in 600_000 },
    ])
    static let keptSession = JSONTable<(session: UInt64, rest: UInt64, fences: [UInt64], jobs: [ClaimedJob])>([
        .session { $0.session },
        .expiry { $0.rest },
        .key("fences", "The fences of its claims. A claim that is not listed was lost.") { $0.fences },
        .key("claims", "The same claims with their jobs. Abandon any that you never received.") {
            zip($0.jobs, $0.fences).map(Claim.init)
        },
    ])
    static let sessionsPage = JSONTable<SessionsPage>([.key("sessions") { $0.sessions }, .cursor { $0.next?.description }])
    static let entitiesPage = JSONTable<EntitiesPage>([.key("entities") { $0.entities }, .cursor { $0.next?.description }])

    private struct Claim: JSONObject {
        let job: ClaimedJob
        let fence: UInt64

        static let jsonTable = JSONTable<Self>([
            .key("board", as: Schemas.board) { $0.job.board }, .key("uuid") { $0.job.id }, .key("fence") { $0.fence },
        ])
    }

    // MARK: The node

    static let caller = JSONTable<Grant>([
        .key("principal", "The name in the access file; null if the cluster has none.") { $0.principal },
        .keys(of: Grant.rightsTable) { $0 },
    ])
    static let version = JSONTable<String>([.key("version") { $0 }])
    static let recent = JSONTable<[[Double?]]>([
        .key("every_ms") { _ in RecentHour.pause.clampedMilliseconds },
        .key("series", "The first is the time.") { _ in RecentHour.series },
        .key("samples") { $0 },
    ])
}

extension PostedJob: JSONWritable {
    package static var jsonSchema: Schema { Schemas.job }
    package func writeJSON(to writer: inout JSONWriter) { writer.write(job, duplicate: duplicate) }
}

extension JSONTable.Row {
    fileprivate static func cursor(_ get: @escaping @Sendable (Root) -> String?) -> Self {
        .key("cursor", "Pass it to get the next page; null on the last page.", get)
    }

    fileprivate static func position(_ get: @escaping @Sendable (Root) -> UInt64) -> Self {
        .key("position", "The last event that the page reflects.", get)
    }

    fileprivate static func expiry(_ get: @escaping @Sendable (Root) -> UInt64) -> Self {
        .key("expires_in_ms", "The time until the session expires without a heartbeat.", get)
    }
}
