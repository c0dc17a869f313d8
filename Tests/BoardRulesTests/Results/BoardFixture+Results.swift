import Primitives
import Testing

@testable import BoardRules
@testable import BoardState

extension BoardFixture {
    init(format: DataFormat = .newest, changing change: (inout BoardLimits) -> Void) {
        var limits = BoardLimits()
        change(&limits)
        self.init(format: format, limits: limits)
    }

    /// Starts blocks until no cascade is left, and returns their number.
    @discardableResult
    mutating func settle() -> Int {
        var blocks = 0
        while !machine.deferred.isEmpty, blocks < 10_000 {
            wait(1)
            blocks += 1
        }
        InvariantChecker(machine).checkOrStop()
        return blocks
    }

    mutating func purge(_ number: UInt64) {
        let outcome = run(.purge(board: "default", job: jobID(number)))
        #expect(outcome.error == nil)
    }

    /// The numbers of a job's parents; nil unless memory knows them all.
    func parents(_ number: UInt64) -> [UInt64]? { machine.parents(of: jobID(number), on: "default")?.map(\.id.low) }
}

extension BoardMachine {
    /// Nil if the question fails, or needs a disk.
    func parents(of id: JobID, on board: String) -> [Job]? {
        allPages(about: job(id, on: board)) { .parents(id, from: $0, limit: 7) }
    }

    func dependants(of id: JobID, on board: String) -> [Job]? {
        allPages(about: job(id, on: board)) { .dependants(id, from: $0, limit: 3) }
    }

    func allPages(about job: Job?, _ query: (String) -> FlowQuery) -> [Job]? {
        guard let job else { return nil }
        var jobs: [Job] = []
        var cursor: String? = ""
        while let start = cursor {
            guard case .page(let page)? = try? related(query(start), of: job, stored: [], at: now) else { return nil }
            jobs += page.jobs
            cursor = page.cursor
        }
        return jobs
    }
}

/// A job that waits for others.
func newJob(_ number: UInt64, after others: [UInt64]) -> NewJob { newJob(number) { $0.after = others.map(jobID) } }
