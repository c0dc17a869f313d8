import BoardRules
import CommandSupport
import Jobboard

/// What `post --keep-state` does about the steps, signals and hooks of listed jobs.
struct ListedWorkflows: Sendable {
    let client: JobboardClient
    /// All jobs go to the client's board.
    let overridesBoard: Bool

    /// Returns the jobs as they are to be posted. Throws if some can't be reproduced.
    func prepare(_ jobs: [FiledJob]) async throws -> [FiledJob] {
        var (parents, claimed) = ([JobID: JobID](), [String: [NewJob]]())
        for filed in jobs where filed.state != .complete {
            if let obstacle = filed.obstacle { throw CommandFailure.cannotCopy(filed.job.id, obstacle) }
            if let hook = filed.hookJob { parents[hook] = filed.job.id }
            if filed.steps?.steps.isEmpty == false { claimed[board(of: filed), default: []].append(filed.job) }
        }
        try requireNoCascade(jobs)
        for (board, jobs) in claimed { try await StepWriter(client: client, board: board).requireQuietBoard(for: jobs) }
        return jobs.map { $0.keepingState(trashedParent: parents[$0.job.id]) }
    }

    func write(_ filed: FiledJob, board: String) async throws {
        try await StepWriter(client: client, board: board)
            .write(filed.steps, to: filed.job.id, trash: (filed.state == .trashed, filed.lastFailure))
    }

    /// Trashing a copy also trashes those that wait for it, which would fire their hooks.
    private func requireNoCascade(_ jobs: [FiledJob]) throws(CommandFailure) {
        var trashed = Set(jobs.filter { $0.state == .trashed }.map(\.job.id))
        var groups = Set(jobs.filter { $0.state == .trashed }.compactMap(\.job.group))
        for filed in jobs where filed.state != .trashed && filed.state != .complete && filed.job.afterFailed == .trash {
            let job = filed.job
            guard job.after.contains(where: trashed.contains) || job.afterGroup.map(groups.contains) == true else { continue }
            guard job.onTrash == nil else { throw .cannotCopy(job.id, "has on_trash, and waits for a job in the trash") }
            trashed.insert(job.id)
            if let group = job.group { groups.insert(group) }
        }
    }

    private func board(of filed: FiledJob) -> String { overridesBoard ? client.board : filed.board ?? client.board }
}
