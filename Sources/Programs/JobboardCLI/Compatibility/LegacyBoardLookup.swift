import BoardRules
import CommandSupport
import Jobboard

/// Deprecated: finding a job by its id alone, as in 8e58e42, where ids were unique across boards. Use `--board`.
enum LegacyBoardLookup {
    /// The number of boards that are asked at a time.
    private static let pageSize: UInt32 = 64

    /// The board that has the job; nil unless exactly one has it.
    static func board(of id: JobID, through client: JobboardClient, consistency: ReadConsistency) async throws -> String? {
        // One read settles a miss. It throws on a cluster with too many boards to search, which also bounds the loop.
        _ = try await client.findJob(id, consistency: consistency)
        var found: [String] = []
        var next: String? = ""
        while let first = next, found.count < 2 {
            let page = try await client.boards(from: first, limit: pageSize, consistency: consistency)
            try await withThrowingTaskGroup(of: String?.self) { group in
                for name in page.boards.map(\.name) {
                    group.addTask { try await has(id, name, client, consistency) ? name : nil }
                }
                for try await name in group { if let name { found.append(name) } }
            }
            next = page.next
        }
        return found.count == 1 ? found[0] : nil
    }

    private static func has(
        _ id: JobID, _ board: String, _ client: JobboardClient, _ consistency: ReadConsistency
    ) async throws -> Bool {
        do throws(JobboardError) {
            _ = try await client.job(id, board: board, consistency: consistency)
            return true
        } catch {
            guard error.code == .notFound else { throw error }
            return false
        }
    }
}

extension ClusterOptions {
    /// Like `withClient(board:key:_:)`. If no board was given and the default one lacks the job, runs `body` again on the job's
    /// board. Not under an idempotency key, which stands for one request.
    func withClient<Result>(
        finding id: JobID, board: String, key: String? = nil, stale: Bool = false,
        _ body: (JobboardClient) async throws -> Result
    ) async throws -> Result {
        do {
            return try await withClient(board: board, key: key, body)
        } catch let error as JobboardError where error.code == .notFound && key == nil && !BoardOptions.isGiven {
            let other = try? await withClient {
                try await LegacyBoardLookup.board(of: id, through: $0, consistency: stale ? .stale : .linearizable)
            }
            guard let other else { throw error }
            return try await withClient(board: other, body)
        }
    }
}
