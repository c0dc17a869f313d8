import BoardRules
import CommandSupport

extension CopyPlan {
    /// Throws if a copy would lack a parent. `remedy`: how to get it there.
    func requireParents(remedy: String) throws(CommandFailure) {
        guard let step = steps.first(where: { $0.losses.contains(.parents) || $0.losses.contains(.dependency) }) else { return }
        throw .cannotCopy(
            step.job.id, "would not have the same parents here; \(remedy), or pass --drop-lost-parents if no job reads them")
    }

    /// Throws if the target would refuse a post, or take other work for one of the jobs. `known`: its jobs.
    func checkPosts(on board: BoardStatus, known: [JobID: Job], now: JobTimestamp) throws(CommandFailure) {
        var holders: [String: Job] = [:]
        for job in known.values {
            guard let key = job.key else { continue }
            var post = NewJob(repeating: job)
            let isOver = job.state == .trashed || job.state == .complete
            if !post.dropReleasedKey(isOver: isOver, wasClaimed: job.claims > 0, now: now) { holders[key] = job }
        }
        let pauses = board.pauses.filter { $0.flow.contains(.posts) }
        for job in steps.map(\.job) {
            if pauses.contains(where: { $0.name == nil || $0.name == job.name }) {
                throw .cannotCopy(job.id, "can't be posted; first resume the posts on board \(board.name) of this cluster")
            }
            if let holder = job.key.flatMap({ holders[$0] }), holder.name != job.name {
                throw .cannotCopy(
                    job.id, "has the key of job \(holder.id) in this cluster, which has another name; let that end first")
            }
        }
        let added = steps.count { $0.state == .unclaimed && $0.caller == nil } - replaced.count { $0.state == .unclaimed }
        guard added > 0, let most = board.settings.maxJobs, board.unclaimed + board.claimed + added > most else { return }
        throw CommandFailure(
            .refused, code: "quota_exceeded",
            "board \(board.name) of this cluster would exceed its max_jobs of \(most); raise it first")
    }
}
