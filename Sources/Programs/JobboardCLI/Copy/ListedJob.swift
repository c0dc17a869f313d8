import BoardRules
import WireFormat

/// What a printed job has beyond the fields of a post.
struct ListedJob: Sendable {
    private static let lastClaimKey = "at_most_once"
    private static let partsKey = "parts"
    /// The keys that `list` adds for the sake of copies.
    static let addedKeys: Set<String> = ListedPosts.keys.union([lastClaimKey, partsKey])

    let state: JobState
    /// Why a listing is not enough to copy it; nil if it is.
    private(set) var obstacle: String?
    private let position: UInt64?
    private let createdOn: JobTimestamp
    private let counts: (claims: UInt32, failures: UInt32)
    private var rare = RareFields.Values()
    private var extras = JobExtras.Values()
    private var workflow = JobWorkflow.Values()

    /// Nil if the row has no state.
    init?(_ row: ListedFields) throws(JobboardError) {
        guard let state = row["state"]?.value.string.flatMap({ JobState(spelled: $0) }) else { return nil }
        self.state = state
        position = row["position"]?.value.unsigned
        createdOn = row.time("created_on") ?? ListedFields.anyTime
        counts = (row.number("claims"), row.number("failures"))
        rare.lastFailure = row["last_failure"]?.value.string
        rare.expiresOn = row.time("expires_on")
        rare.lostClaims = row.number("lost_claims")
        rare.lastProgress = (row["progress"] ?? row["last_progress"])?.json
        extras.checkpoint = row["checkpoint"]?.json
        extras.schedule = row["schedule"]?.value.string
        extras.parents = try Self.parents(in: row)
        if row.isTrue(Self.lastClaimKey) { extras.marks.insert(.isLastClaim) }
        if row.isTrue("superseded") { extras.marks.insert(.isSuperseded) }
        workflow.steps = StepList(try row.list("steps").map { (step: ListedFields) throws(JobboardError) in try step.step() })
        workflow.inbox = try row.signals()
        try ListedPosts.read(row, into: &workflow)
        workflow.errorRecording = row.errorRecording
        workflow.hookJob = row["on_trash_job"]?.id
        if let wait = row["suspended"], let step = wait["step"] {
            workflow.suspension = JobSuspension(
                since: ListedFields.anyTime, step: try step.step(), count: Int(clamping: wait["count"]?.value.unsigned ?? 1),
                needsAll: wait["all"]?.json != Array("false".utf8))
        }
        obstacle = obstacle(in: row)
    }

    private func obstacle(in row: ListedFields) -> String? {
        if row["called_by"] != nil || workflow.steps.contains(where: { $0.kind == .child }) {
            return "belongs to a family of jobs; use 'jobboard board copy'"
        }
        let lacksSteps = row["omitted_steps"] != nil || workflow.steps.isEmpty && row["checkpoint"]?["$steps"] != nil
        return lacksSteps ? "has steps or signals that the file lacks; list it with --with-steps" : nil
    }

    private static func parents(in row: ListedFields) throws(JobboardError) -> JobParents? {
        var parents = JobParents()
        parents.jobs = try row.list("parents").compactMap(\.id).map { JobExtras.Dependency(id: $0) }
        parents.poster = row["posted_by"]?.id.map { JobExtras.Dependency(id: $0) }
        if let group = row["parent_group"]?.value.string {
            var batch = BatchRange(group: group)
            batch.series = row.isTrue("after_unknown_group") ? 0 : 1
            batch.through = row[partsKey]?.value.unsigned
            parents.batch = batch
        }
        return parents == JobParents() ? nil : parents
    }

    /// The job that was listed. `post`: its other fields. `place`: its position, if the row has none.
    func job(_ post: NewJob, on board: String, place: UInt64, now: JobTimestamp) -> Job {
        func later(_ milliseconds: UInt64?) -> JobTimestamp? {
            milliseconds.map { now.adding(milliseconds: Int64(clamping: $0)) }
        }
        var workflow = workflow
        workflow.hook = post.onTrash
        var extras = extras
        extras.group = post.group
        extras.isGroupInherited = post.isGroupInherited
        extras.after = post.after.map { JobExtras.Dependency(id: $0) }
        extras.afterGroup = post.afterGroup
        extras.afterFailed = post.afterFailed
        extras.maxRunMilliseconds = post.maxRunMilliseconds
        extras.workflow = JobWorkflow(workflow)
        var rare = rare
        rare.book = post.book
        rare.key = post.key
        rare.keyEnd = later(post.keyMilliseconds).map(KeyEnd.time) ?? post.keyUntil
        rare.notBefore = later(post.delayMilliseconds) ?? post.notBefore
        rare.expiresOn = rare.expiresOn ?? later(post.expiresAfterMilliseconds)
        rare.leaseMilliseconds = post.leaseMilliseconds
        rare.maxFailures = post.failureLimit
        rare.isMaxFailuresDefault = post.isMaxFailuresDefault
        rare.maxLostClaims = post.lostClaimLimit
        rare.tags = post.tags
        rare.traceparent = post.traceparent
        rare.extras = JobExtras(extras)
        return Job(
            id: post.id, board: board, name: post.name, details: post.details, priority: post.priority, createdOn: createdOn,
            position: position ?? place, state: state, lastModified: createdOn, claims: counts.claims, failures: counts.failures,
            rare: RareFields(rare))
    }

    /// The members that `list` adds to a job's JSON, each after a comma.
    static func addedMembers(of job: Job) -> String {
        let parts = job.afterGroup == nil ? nil : job.partCount
        return (job.isInLastClaim ? ",\"\(lastClaimKey)\":true" : "") + (parts.map { ",\"\(partsKey)\":\($0)" } ?? "")
            + ListedPosts.members(of: job)
    }
}
