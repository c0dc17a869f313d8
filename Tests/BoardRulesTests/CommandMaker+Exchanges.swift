import BoardRules

/// Commands of format 4.
extension CommandMaker {
    mutating func exchange() -> Command {
        var operations: [Command] = []
        for _ in 0...random.below(4) {
            switch random.below(12) {
            case 0: operations.append(.refuse(JobboardError(random.pick([.forbidden, .readOnly, .overloaded]), "not now")))
            case 1, 2: operations += claimFromSeveralBoards()
            case 3: operations += lifeOfJob()
            default: operations.append(operation())
            }
        }
        return .exchange(operations)
    }

    mutating func unstartedAbandon(_ credential: ClaimCredential) -> Command {
        .abandonUnstarted(credential, delayMilliseconds: random.chance(30) ? UInt64(random.below(3000)) : nil)
    }

    private mutating func operation() -> Command {
        while true {
            let command = singleCommand()
            if command.isOperation { return command }
        }
    }

    private mutating func claimFromSeveralBoards() -> [Command] {
        (0...1 + random.below(2)).map { offset in
            var want = self.want()
            want.fillsUp = offset > 0 || random.chance(10)
            return .claimNext(want)
        }
    }

    /// Operations of which each needs the effect of the one before.
    private mutating func lifeOfJob() -> [Command] {
        let board = self.board()
        let job = freshJob()
        let owner = ClaimCredential(board: board, job: job.id, who: "w1")
        let end = random.chance(70) ? Command.consume(owner, result: nil, followUps: []) : unstartedAbandon(owner)
        return [.post(board: board, jobs: [job]), .claim(board: board, job: job.id, who: "w1", leaseMilliseconds: nil), end]
    }
}
