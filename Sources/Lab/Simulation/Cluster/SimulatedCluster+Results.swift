import BoardRules
import WireFormat

extension SimulatedCluster {
    /// Judges the answer to a read of `SimulatedResults`. A node may lack a finished job, so any error is allowed.
    mutating func takeResult(_ response: Response, to query: Query, _ client: Int) throws(Violation) {
        let (results, askedAt) = (checker.reference.results, clients[client].choices.results?.askedAt ?? 0)
        switch (query, response) {
        case (.job(_, let id), .job(let job)) where job.id == id: try results.check(job, askedAt: askedAt, &report.coverage)
        case (.flow(_, .parents(let id, let cursor, let limit)), .flow(.related(let page))):
            try results.check(page, of: id, from: Int(cursor) ?? 0, &report.coverage)
            for job in page.jobs { try results.check(job, askedAt: askedAt, &report.coverage) }
            if let next = page.cursor {
                clients[client].choices.results?.nextPage = FlowQuery.parents(id, from: next, limit: limit)
            }
        default: throw Violation("client \(client) got \(response) for \(query)")
        }
        clients[client].goal = nil
    }
}
