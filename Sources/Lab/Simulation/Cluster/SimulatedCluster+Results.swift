import BoardState
import Consensus
import NodeEngine
import WireFormat

extension SimulatedCluster {
    mutating func noteResultRead(of client: Int) {
        clients[client].choices.results?.askedAt = UInt64(checker.reference.events.count)
        clients[client].choices.results?.hasArchive = checker.reference.state.machine.archive[.finished] != nil
    }

    /// Without an archive, a node may lack a finished job. With one, only a purge explains a miss.
    func checkMiss(_ error: JobboardError, of query: Query, _ client: Int) throws(Violation) {
        guard let read = clients[client].choices.results, read.hasArchive, !mayHaveLostArchive else { return }
        switch query {
        case .job(_, let id) where checker.reference.results.isKept(id, postedBy: read.askedAt): break
        case .flow(_, .parents(let id, _, _)) where checker.reference.results.hasParents(id, postedBy: read.askedAt): break
        default: return
        }
        throw Violation("\(query) fails although nothing of it was purged: \(error)")
    }

    /// Judges the answer to a read of `SimulatedResults`.
    mutating func takeResult(_ response: Response, to query: Query, _ client: Int) throws(Violation) {
        var results = checker.reference.results
        let askedAt = clients[client].choices.results?.askedAt ?? 0
        // Before format 5, a purge is lost with its mark.
        let machine = checker.reference.state.machine
        if mayHaveLostArchive { results.firstLastingPurge = machine.format >= .five ? machine.purges.start : .max }
        switch (query, response) {
        case (.job(_, let id), .job(let job)) where job.id == id: try results.check(job, askedAt: askedAt, &report.coverage)
        case (.flow(_, .parents(let id, let cursor, let limit)), .flow(.related(let page))):
            try results.check(page, of: id, from: Int(cursor) ?? 0, &report.coverage)
            for job in page.jobs { try results.check(job, askedAt: askedAt, &report.coverage) }
            if let next = page.cursor {
                clients[client].choices.results?.nextPage = FlowQuery.parents(id, from: next, limit: limit)
            }
        case (.jobs, .jobs(let page)):
            for job in page.jobs { try results.check(job, askedAt: askedAt, &report.coverage) }
            if !mayHaveLostArchive { try results.check(listing: page, askedAt: askedAt) }
            if !page.jobs.isEmpty { report.coverage.add(.storedJobsListed) }
        default: throw Violation("client \(client) got \(response) for \(query)")
        }
        clients[client].goal = nil
    }
}
