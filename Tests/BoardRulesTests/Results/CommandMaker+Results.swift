import BoardRules

/// Commands for the rules of format 3, and for the histories that some of them need.
extension CommandMaker {
    mutating func resultCommand() -> Command {
        switch random.below(20) {
        case 0..<4: return cancel()
        case 4..<7:
            let text: String = random.pick(["", "{", "1", "[2]", "[\(nextID)]", "{}"])
            return .extend(credential(), leaseMilliseconds: nil, progress: nil, checkpoint: Array(text.utf8))
        case 7..<9: return shareStep()
        case 9..<14: return failPart()
        case 14..<18: return failRun()
        default: return bulkCommand()
        }
    }

    private mutating func cancel() -> Command {
        let failed = trash.filter { $0.lastFailure == "dependency failed" }
        let jobs: [Job] = random.pick([live, live.filter { $0.state == .claimed }, failed, []])
        guard let job = jobs.randomElement(using: &random) else {
            let done = live.compactMap(\.postedBy).randomElement(using: &random)
            return .cancel(board: board(), job: done ?? any())
        }
        return .cancel(board: job.board, job: job.id)
    }

    /// A flow whose first step may be another flow's already.
    private mutating func shareStep() -> Command {
        var step = freshJob()
        var next = freshJob()
        step.key = random.pick(["k1", "timed"])
        next.after = [step.id]
        if step.key == "timed" { step.keyMilliseconds = 15_000 }
        return .post(board: step.key == "timed" ? "y" : board(), jobs: [step, next])
    }

    /// Posts a small batch with its dependant, ends the parts in either way, and purges those that have failed.
    private mutating func failPart() -> Command {
        if let job = trash.first(where: { $0.group == "c" && $0.board == "y" }) { return .purge(board: "y", job: job.id) }
        if let job = live.first(where: { $0.group == "c" && $0.board == "y" }) {
            guard job.state == .claimed else { return .cancel(board: "y", job: job.id) }
            return .consume(ClaimCredential(board: "y", job: job.id, who: job.owner ?? "w1"), result: nil, followUps: [])
        }
        var part = freshJob()
        var sum = freshJob()
        part.group = "c"
        sum.afterGroup = "c"
        sum.afterFailed = random.pick(FailedDependency.allCases)
        return .post(board: "y", jobs: [part, sum])
    }

    /// Has the oldest job of a schedule fail, and then has a schedule go on.
    private mutating func failRun() -> Command {
        guard let job = live.filter({ $0.schedule != nil }).min(by: { $0.position < $1.position }), job.failures == 0 else {
            return scheduleCommand()
        }
        guard job.state == .claimed else { return .claim(board: job.board, job: job.id, who: "w1", leaseMilliseconds: nil) }
        let owner = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "w1")
        return .abandon(owner, delayMilliseconds: 5000, failure: "failed")
    }
}
