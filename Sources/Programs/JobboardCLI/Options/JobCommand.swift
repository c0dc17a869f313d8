import BoardRules
import CommandSupport
import Jobboard

/// A command about one job.
protocol JobCommand: JobNaming {
    var cluster: ClusterOptions { get }
    var board: BoardOptions { get }
}

extension JobCommand {
    /// Searches all boards, unless one is named.
    func job(startingWith digits: UInt32) async throws -> Job {
        let found = try await cluster.withClient { client in
            var found: [Job] = []
            for name in BoardOptions.isGiven ? [board.board] : try await client.boardNames() {
                var query = JobsQuery(board: name, states: JobStates(JobState.allCases))
                query.shortID = digits
                for try await job in client.jobs(matching: query) where found.count < 3 { found.append(job) }
            }
            return found
        }
        guard let job = found.first else {
            let start = JobID(high: UInt64(digits) << 32, low: 0).description.prefix(8)
            throw CommandFailure(.notFound, code: "not_found", "no job id starts with \(start)")
        }
        guard found.count == 1 else {
            throw CommandFailure.usage("several jobs match: " + found.map { "\($0.id) on \($0.board)" }.joined(separator: ", "))
        }
        return job
    }
}

/// A command that takes a job or a filter.
protocol SelectingCommand: JobCommand {
    var jobs: JobSelection { get }
}

extension SelectingCommand {
    var cluster: ClusterOptions { jobs.options.cluster }
    var board: BoardOptions { jobs.options.board }
}

extension JobboardClient {
    func boardNames() async throws(JobboardError) -> [String] {
        var names: [String] = []
        var next: String? = ""
        while let first = next {
            let page = try await boards(from: first, limit: 1000, consistency: .linearizable)
            names += page.boards.map(\.name)
            next = page.next
        }
        return names
    }
}
