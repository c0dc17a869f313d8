import BoardRules
import Consensus
import Jobboard

// What each verb does. Refusals are normal, since jobs and names are picked blindly.
extension ChaosAdmin {
    private static let groups = [FlowLedger.limited, FlowLedger.limited, "tenant:1", "tenant:2", "tenant:3"]
    private static let patterns = ["tenant:*", "tenant:1", "*"]

    mutating func perform(_ verb: Verb) async throws {
        let job = ledger.pool.any(&random) ?? JobID.random(using: &random)
        let schedule = pick(["first", "second"])
        switch verb {
        case .postGrouped: try await post([newJob(), newJob(), newJob()])
        case .postDependant: try await postDependant(of: job)
        case .postKeyed: try await postKeyed()
        case .work: try await work(client.claimNext(worker: name, count: 4, wait: .milliseconds(100), lease: .seconds(2)))
        case .workInSession: try await workInSession()
        case .trash: _ = try await client.trash(claim(job), worker: name, reason: "chaos")
        case .restore: _ = try await client.restore(trashed() ?? job)
        case .restoreWithDependants: try await flow.restoreWithDependants(trashed() ?? job)
        case .purge: _ = try await client.purge(trashed() ?? job)
        case .set: _ = try await client.set(job, changes())
        case .release: _ = try await client.release(claim(job), reason: "chaos", toTrash: pick([true, false]))
        case .bulk: _ = try await client.startBulk(bulkRequest())
        case .cancelBulk: _ = try await client.cancelBulk(client.startBulk(bulkRequest()).id)
        case .pause: try await client.pause(pick([.claims, .posts]), name: pick([nil, "tenant:1"]), for: .milliseconds(300))
        case .resume: try await client.resume(name: pick([nil, "tenant:1"]))
        case .configure: try await client.configure(settings())
        case .setGroup: try await flow.setPolicy(policy(), for: pick(Self.patterns), resets: true)
        case .deleteGroup: try await flow.deletePolicy(for: pick(Self.patterns))
        case .setSharedLimit:
            let shared = GroupPolicy(running: pick([nil, 4]), rates: [.init(100, per: .seconds(1))], together: true)
            try await flow.setPolicy(shared, for: pick(Self.patterns), resets: true)
        case .deleteSharedLimit: try await flow.deletePolicy(for: pick(Self.patterns), together: true)
        case .pauseGroup: try await flow.pauseGroup(pick(Self.groups), for: .milliseconds(300))
        case .resumeGroup: try await flow.resumeGroup(pick(Self.groups))
        case .setSchedule: try await flow.set(newSchedule(schedule))
        case .deleteSchedule: try await flow.deleteSchedule(schedule)
        case .pauseSchedule: try await flow.pauseSchedule(schedule)
        case .resumeSchedule: try await flow.resumeSchedule(schedule)
        case .runSchedule: try await flow.runSchedule(schedule)
        case .list: for try await _ in client.jobs(states: [.unclaimed, .claimed]) {}
        case .explain: _ = try await (client.explainClaim(worker: name), client.explain(job))
        case .cancel: _ = try await client.cancel(pick([true, false]) ? claim(job) : job)
        case .parents:
            for try await dependant in client.dependants(of: job) {
                var parents: [Job] = []
                for try await parent in client.parents(of: dependant.id) { parents.append(parent) }
                ledger.check(parents, of: dependant)
            }
        case .stored: ledger.check(stored: try await client.storedJob(job))
        case .history: _ = try await client.history(of: job)
        case .listFlow: _ = try await (flow.groups(), flow.schedules(), client.sessions(), client.entities(), client.count())
        }
    }

    /// Events name no group, so a job is named after its group.
    private mutating func newJob() -> NewJob {
        var job = NewJob(id: JobID.random(using: &random), name: pick(Self.groups), priority: pick(JobPriority.allCases))
        job.group = job.name
        job.details = FlowLedger.body(of: job.id)
        job.maxRun = pick([nil, nil, .seconds(1)])
        job.maxFailures = 2
        job.expiresAfter = .seconds(60)
        return job
    }

    private func post(_ jobs: [NewJob]) async throws {
        ledger.posted(try await client.post(jobs).filter { !$0.duplicate }.map(\.job.id))
    }

    private mutating func postDependant(of earlier: JobID) async throws {
        let first = newJob()
        var second = newJob()
        second.after = pick([[first.id], [first.id, earlier]])
        second.afterFailed = pick(FailedDependency.allCases)
        second.afterGroup = pick([nil, nil, nil, second.group == "tenant:3" ? nil : "tenant:3"])
        ledger.willPost(second)
        try await post([first, second])
    }

    private mutating func postKeyed() async throws {
        var job = NewJob(id: JobID.random(using: &random), name: "keyed")
        job.key = pick(["a", "b"])
        job.onConflict = pick(KeyConflict.allCases)
        job.delay = .seconds(1)
        if job.onConflict == .extendDelay { job.maxDelay = .seconds(3) }
        _ = try await client.withIdempotencyKey("\(job.id)").post(job)
    }

    /// Claims the next job, or else this one.
    private func claim(_ job: JobID) async throws -> JobID {
        if let next = try await client.claimNext(worker: name, lease: .seconds(2)).first { return next.id }
        return try await client.claim(job, worker: name, lease: .seconds(2)).id
    }

    private mutating func trashed() async throws -> JobID? {
        var found: [JobID] = []
        for try await job in client.jobs(states: [.trashed]) { found.append(job.id) }
        return found.isEmpty ? nil : pick(found)
    }

    private mutating func work(_ jobs: [Job]) async throws {
        for job in jobs {
            ledger.check(claimed: job)
            switch random.below(10) {
            // Forget the job, so that it holds its group's slot until its claim ends.
            case 0: break
            case 1: _ = try await client.abandon(job.id, worker: name, fence: job.fence, failure: "it broke")
            case 2:
                let fence = job.fence ?? 0
                try await client.extend(job.id, worker: name, fence: fence, checkpoint: Array("\(fence)".utf8))
                ledger.checkpointed(job, under: fence)
                _ = try await client.abandon(job.id, worker: name, fence: fence)
            default: _ = try await client.consume(job.id, worker: name, fence: job.fence, resultJSON: FlowLedger.body(of: job.id))
            }
        }
    }

    private mutating func workInSession() async throws {
        let session = try await client.openSession(worker: name, ttl: .seconds(2))
        try await client.register(NewEntity(kind: "admin", name: "\(name)-\(random.next())"), session: session)
        try await work(client.claimNext(worker: name, count: 4, session: session))
        _ = try await client.sendHeartbeat(of: session)
        if pick([true, false]) { try await client.closeSession(session) }
    }

    private mutating func changes() -> JobChanges {
        var changes = JobChanges()
        changes.priority = pick(JobPriority.allCases)
        return changes
    }

    private mutating func bulkRequest() throws -> BulkRequest {
        let action = pick([BulkAction.restore, .retry, .trash, .cancel, .purge, .purge, .purge, .set(changes())])
        var request = BulkRequest(board: Self.board, filter: try JobFilter("group=\(pick(Self.groups))"), action: action)
        request.limit = 10
        request.rate = pick([nil, 5])
        request.includesDependants = (action == .restore || action == .retry) && pick([true, false])
        return request
    }

    private mutating func settings() -> BoardSettings {
        var settings = BoardSettings()
        settings.maxJobs = pick([100, 1000])
        settings.retryOrder = pick(BoardSettings.RetryOrder.allCases)
        settings.keepComplete = pick([20, 1000])
        settings.keepTrashedFor = .seconds(60)
        return settings
    }

    private mutating func policy() -> GroupPolicy {
        GroupPolicy(
            running: pick([nil, 1, 3]), rates: pick([[], [.init(10, per: .seconds(1))]]), weight: pick([1, 5]),
            order: pick(GroupPolicy.Order.allCases), maxJobs: pick([nil, 30]))
    }

    private mutating func newSchedule(_ name: String) -> Schedule {
        Schedule(
            name, pick([.cron("*/2 * * * * *"), .every(.seconds(3))]), job: NewJob(name),
            overlap: pick(Schedule.Overlap.allCases), catchUp: pick(Schedule.CatchUp.allCases))
    }
}
