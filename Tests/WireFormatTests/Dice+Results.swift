import BoardRules
import WireFormat

/// What format 3 adds. It is apart from `commands()` and the like, whose values for a seed must not change.
extension Dice {
    private mutating func dependency() -> JobExtras.Dependency { JobExtras.Dependency(id: jobID(), position: number()) }

    private mutating func parents() -> JobParents {
        var parents = JobParents()
        var batch = BatchRange(group: text())
        batch.series = number()
        batch.after = number()
        batch.restoredAt = number()
        batch.through = maybe { $0.number() }
        batch.isUncertain = coin()
        parents.jobs = list { $0.dependency() }
        parents.poster = maybe { $0.dependency() }
        if coin() { parents.batch = batch }
        return parents
    }

    private mutating func relatedJob() -> Job {
        var result = job()
        var values = JobExtras.Values()
        values.maxRunMilliseconds = maybe { $0.number() }
        values.runUntil = maybe { $0.time() }
        values.parents = maybe { $0.parents() }
        values.checkpoint = maybe { $0.bytes() }
        values.part = maybe { BatchPart(series: $0.number(), number: $0.number()) }
        values.marks = JobExtras.Marks(rawValue: UInt8(below(16)))
        result.changeRare { $0.extras = JobExtras(values) }
        return result
    }

    mutating func resultCalls() -> [SessionCommand] {
        var post = newJob()
        var values = JobExtras.Values()
        values.maxRunMilliseconds = number()
        values.parents = maybe { $0.parents() }
        post.extras = JobExtras(values)
        var restore = BulkRequest(board: text(), filter: filter(), action: .restore)
        restore.includesDependants = true
        let claim = ClaimCredential(board: text(), job: jobID(), who: text(), fence: maybe { $0.number() })
        let all: [Command] = [
            .post(board: text(), jobs: [post]), .cancel(board: text(), job: jobID()),
            .purgeFinished(board: text(), FinishedJob(relatedJob(), consumed: number())),
            .extend(claim, leaseMilliseconds: maybe { $0.small() }, progress: maybe { $0.bytes() }, checkpoint: bytes()),
            .startBulk(restore), .startBulk(BulkRequest(board: text(), filter: filter(), action: .cancel)),
        ]
        return all.map { SessionCommand(session: 300, sequence: 5, acknowledgedBelow: 4, command: $0) }
    }

    mutating func resultRequests() -> [Request] {
        [
            .read(.flow(board: text(), .parents(jobID(), from: text(), limit: small())), fresh: coin()),
            .read(.flow(board: text(), .dependants(jobID(), from: text(), limit: small())), fresh: coin()),
            .read(.flow(board: text(), .stored(jobID())), fresh: coin()),
        ]
    }

    mutating func resultResponses() -> [Response] {
        var page = RelatedJobs(jobs: list { $0.relatedJob() }, cursor: maybe { $0.text() })
        page.owner = maybe { $0.text() }
        page.total = maybe { Int($0.small()) }
        var status = ScheduleStatus(GoldenSamples.schedule, revision: number(), due: time())
        status.lastOutcome = maybe { ScheduleOutcome(ScheduleOutcome.Kind.allCases[$0.below(3)], of: $0.jobID(), at: $0.time()) }
        status.lastSuccess = maybe { $0.time() }
        return [.job(relatedJob()), .flow(.related(page)), .flow(.schedules(SchedulesPage(schedules: [status], cursor: nil)))]
    }
}
