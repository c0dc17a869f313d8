package import BoardRules

// There is no `default`, so that a new kind of answer must say where its jobs are.
extension Response {
    package func forEachJob(_ body: (Job) -> Void) {
        switch self {
        case .outcome(let outcome), .replayed(let outcome): outcome.forEachJob(body)
        case .job(let job): body(job)
        case .jobs(let page): page.jobs.forEach(body)
        case .bulkPreview(let preview): preview.sample.forEach(body)
        case .flow(.related(let page)): page.jobs.forEach(body)
        case .claimExplanation(let explanation): explanation.job.map(body)
        case .flow, .owner, .count, .boards, .board, .explanation, .sessions, .entities, .alive, .history, .bulkOperations,
            .status, .digest, .caller, .backup, .ready, .watching, .events, .failed, .elsewhere, .otherTerm, .output, .request:
            break
        }
    }

    package mutating func changeJobs(_ change: (inout Job) -> Void) {
        switch self {
        case .outcome(let outcome): self = .outcome(outcome.changingJobs(change))
        case .replayed(let outcome): self = .replayed(outcome.changingJobs(change))
        case .job(let job): self = .job(job.changed(change))
        case .jobs(var page):
            page.jobs = page.jobs.map { $0.changed(change) }
            self = .jobs(page)
        case .bulkPreview(var preview):
            preview.sample = preview.sample.map { $0.changed(change) }
            self = .bulkPreview(preview)
        case .flow(.related(var page)):
            page.jobs = page.jobs.map { $0.changed(change) }
            self = .flow(.related(page))
        case .claimExplanation(var explanation):
            explanation.job = explanation.job?.changed(change)
            self = .claimExplanation(explanation)
        case .flow, .owner, .count, .boards, .board, .explanation, .sessions, .entities, .alive, .history, .bulkOperations,
            .status, .digest, .caller, .backup, .ready, .watching, .events, .failed, .elsewhere, .otherTerm, .output, .request:
            break
        }
    }
}

extension Outcome {
    fileprivate func forEachJob(_ body: (Job) -> Void) {
        switch self {
        case .posted(let jobs, _), .claimed(let jobs): jobs.forEach(body)
        case .changed(let job): body(job)
        case .exchanged(let outcomes): for outcome in outcomes { outcome.forEachJob(body) }
        case .sessionOpened, .sessionClosed, .done, .bulk, .refused, .created: break
        }
    }

    package func changingJobs(_ change: (inout Job) -> Void) -> Outcome {
        switch self {
        case .posted(let jobs, let duplicates): .posted(jobs.map { $0.changed(change) }, duplicates: duplicates)
        case .claimed(let jobs): .claimed(jobs.map { $0.changed(change) })
        case .changed(let job): .changed(job.changed(change))
        case .exchanged(let outcomes): .exchanged(outcomes.map { $0.changingJobs(change) })
        case .sessionOpened, .sessionClosed, .done, .bulk, .refused, .created: self
        }
    }
}

extension Job {
    fileprivate func changed(_ change: (inout Job) -> Void) -> Job {
        var job = self
        change(&job)
        return job
    }
}
