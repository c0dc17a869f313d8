import BoardState
import WireFormat

/// An answer with jobs whose results have moved to the archive. A result never changes, so the answer stays true while it waits.
struct UnfilledAnswer: Sendable {
    /// The most jobs in one search.
    private static let jobsAtOnce = 256

    private var response: Response
    /// The jobs that are yet to be searched for.
    private var open: [JobLink] = []

    /// Nil if the response lacks nothing.
    init?(_ response: Response) {
        var open: [JobLink] = []
        response.forEachJob { if $0.hasMovedResult { open.append(JobLink($0)) } }
        guard !open.isEmpty else { return nil }
        self.response = response
        self.open = open
    }

    private var isOfWrite: Bool { response.commandOutcome != nil }

    /// The error for a search that can't be made now. A write may have had its effect, and its retry gets the same answer.
    func failure(_ error: JobboardError) -> JobboardError {
        var error = error
        if isOfWrite { error.outcome = .unknown }
        return error
    }

    /// Nil if no job is left to search for.
    var nextSearch: FinishedSearch? {
        guard let board = open.first?.board else { return nil }
        let jobs = open.prefix(Self.jobsAtOnce).prefix { $0.board == board }
        return FinishedSearch(board: board, keys: jobs.map { .job(.init(id: $0.id, position: $0.position)) })
    }

    /// Takes what `nextSearch` has found. That has fewer records than keys if they are large.
    mutating func take(_ found: [FinishedJob?]) {
        var results: [UInt64: [UInt8]] = [:]
        for case let record? in found where record.fate == .complete { results[record.job.position] = record.job.result }
        open.removeFirst(max(1, found.count))
        response.changeJobs { job in
            guard job.hasMovedResult, let result = results[job.position] else { return }
            job.changeRare { values in
                values.result = result
                values.movedResultBytes = 0
            }
        }
    }

    /// The answer. A job whose result was not found appears as it would if the board had forgotten it.
    var finished: Response {
        switch response {
        case .job(let job) where job.hasMovedResult:
            let text = "job \(job.id) on board \(job.board) is forgotten: the archive no longer has its result"
            return .failed(JobboardError(.notFound, text, reason: .forgotten))
        case .jobs(var page):
            page.jobs.removeAll(where: \.hasMovedResult)
            return .jobs(page)
        default:
            var answer = response
            answer.changeJobs { [isOfWrite] job in
                guard job.hasMovedResult else { return }
                job.changeRare { $0.movedResultBytes = 0 }
                job.isPartial = true
                job.isGone = isOfWrite
            }
            return answer
        }
    }
}
