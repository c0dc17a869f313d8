import BoardRules

/// Commands for the rules that format 2 corrects. Each needs a certain history, which chance alone seldom gives.
extension CommandMaker {
    mutating func correctedCommand() -> Command {
        switch random.below(10) {
        case 0..<5: debounce()
        case 5..<7: outliveJob()
        default: pauseAgain()
        }
    }

    /// Replaces or delays the job with one key, and has it fail in between.
    private mutating func debounce() -> Command {
        let board = self.board()
        if let job = live.first(where: { $0.board == board && $0.key == "debounced" }), random.chance(55) {
            let owner = ClaimCredential(board: board, job: job.id, who: job.owner ?? "w1")
            if job.state == .claimed {
                return random.chance(30)
                    ? .extend(owner, leaseMilliseconds: nil, progress: Array("\(nextID)".utf8))
                    : .abandon(owner, delayMilliseconds: nil, failure: "failed")
            }
            return random.chance(25)
                ? .trash(owner, reason: nil) : .claim(board: board, job: job.id, who: "w1", leaseMilliseconds: nil)
        }
        return .post(board: board, jobs: (0...random.below(2)).map { _ in debouncedJob() })
    }

    private mutating func debouncedJob() -> NewJob {
        var job = freshJob()
        job.key = "debounced"
        job.onConflict = random.pick([.replace, .extendDelay])
        job.details = Array("\(nextID)".utf8)
        if usesCare(80) { job.name = "a" }
        if random.chance(40) { job.delayMilliseconds = UInt64(random.below(1500)) }
        if random.chance(50) { job.expiresAfterMilliseconds = UInt64(random.below(9000) + 1) }
        if random.chance(50) { job.traceparent = "trace-\(nextID)" }
        if usesFlow(50) { job.maxDelayMilliseconds = UInt64(random.below(2000)) }
        if usesFlow(50) { job.group = random.pick(Self.groups) }
        return job
    }

    /// Posts, trashes and purges a job whose key is held for longer than that takes.
    private mutating func outliveJob() -> Command {
        if let job = live.first(where: { $0.key == "timed" }) {
            return .trash(ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "w1"), reason: nil)
        }
        if let job = trash.first(where: { $0.key == "timed" }) { return .purge(board: job.board, job: job.id) }
        var job = freshJob()
        job.key = "timed"
        job.keyMilliseconds = 15_000
        job.priority = .veryHigh
        return .post(board: "y", jobs: [job])
    }

    /// Pauses that overlap, also on a board that never has a job.
    private mutating func pauseAgain() -> Command {
        let (board, name): (String, String?) = random.pick([("empty", nil), ("empty", nil), ("y", "c"), ("y", "c"), ("x", "b")])
        if random.chance(15) { return .resume(board: board, name: name, .all) }
        let length = UInt64(random.below(name == "b" ? 1500 : 12_000) + 1)
        return .pause(PauseRequest(board: board, flow: random.pick([.claims, .posts, .all]), name: name, milliseconds: length))
    }

    mutating func freshJob() -> NewJob {
        nextID += 1
        return newJob(nextID, random.pick(["a", "b"]))
    }
}
