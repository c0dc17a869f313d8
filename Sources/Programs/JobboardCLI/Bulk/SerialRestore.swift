import BoardRules
import CommandSupport
import Jobboard

/// Restores all matching jobs with a reset, which no logged bulk operation can carry, by a request for each.
struct SerialRestore {
    private typealias Match = (id: JobID, caller: JobID?, caution: BulkRequest.Caution?)

    let request: BulkRequest
    let reset: StepReset
    let client: JobboardClient

    /// Prints the restored jobs, also after an error. `told`: the refusals that the user has seen already.
    func run(told: [BulkNotice], _ format: OutputFormat) async throws {
        var printer = JobPrinter(format, isList: true)
        var refusals: [BulkNotice] = []
        var failure: (any Error)?
        do {
            var left = request.limit ?? .max
            var replaced: Set<JobID> = []
            for (id, caller, caution) in try await matchingJobs() where left > 0 {
                if let caller, replaced.contains(caller) {
                    let error = JobboardError.leftToCaller(id, caller)
                    refusals.tally(BulkNotice(job: id, kind: error.code.rawValue, text: error.message))
                    replaced.insert(id)
                    continue
                }
                if let error = caution?.refusal(of: id) {
                    refusals.tally(BulkNotice(job: id, kind: error.code.rawValue, text: error.message))
                    continue
                }
                let began = ContinuousClock.now
                guard let job = try await restore(id, refusals: &refusals) else { continue }
                if reset != .keepSteps { replaced.insert(id) }
                try printer.add(job)
                left -= 1
                if let rate = request.rate, left > 0 { try await Task.sleep(until: began + .seconds(1) / rate) }
            }
        } catch {
            failure = error
        }
        try printer.finish()
        NoticePrinter.print(refusals: refusals.filter { !told.contains($0) }, of: .restore)
        if let failure { throw failure }
    }

    /// In posting order, with their callers on this board. All are listed first, so a job that fails again meanwhile is
    /// restored only once.
    private func matchingJobs() async throws -> [Match] {
        let filter = JobFilter(request.filter.terms + [.state([.trashed])])
        var jobs: [(position: UInt64, match: Match)] = []
        for try await job in client.jobs(matching: JobsQuery(board: request.board, filter: filter, limit: 1000)) {
            let caller = job.calledBy.flatMap { $0.board == job.board ? $0.id : nil }
            let caution = request.caution(failure: job.lastFailure, marks: job.extras?.values.marks ?? [])
            jobs.append((job.position, (job.id, caller, caution)))
        }
        return jobs.sorted { $0.position < $1.position }.map(\.match)
    }

    /// Nil if the job is refused, or has left the trash.
    private func restore(_ id: JobID, refusals: inout [BulkNotice]) async throws(JobboardError) -> Job? {
        do {
            return try await client.restore(id, reset, withDependants: request.includesDependants, board: request.board)
        } catch {
            if error.code == .notFound || error.code == .notTrashed { return nil }
            guard error.code == .duplicate || error.code == .invalidArgument || error.reason == .compensating else { throw error }
            refusals.tally(BulkNotice(job: id, kind: error.code.rawValue, text: error.message))
            return nil
        }
    }
}
