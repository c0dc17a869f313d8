extension BoardMachine {
    /// The answer to a repeated request. Ids, positions, fences, leases, states and follow-ups are the same as the first time;
    /// all other fields have their current values. A job is marked as partial if its details are no longer kept, or if jobs
    /// have grown so much since that the answer would be too large; and as gone if the board no longer knows it.
    func answer(_ retained: RetainedOutcome, again request: RepeatedRequest) -> Outcome {
        let board = request.board ?? ""
        switch retained {
        case .posted(let first, let others):
            let posted = [first] + others
            return .posted(jobs(of: posted, on: board), duplicates: posted.map(\.isDuplicate))
        case .claimed(let first, let others):
            return .claimed(jobs(of: [first] + others, on: board, by: request.who))
        case .changed(let changed, let followUps):
            return .changed(answer(changed, request.who, board).consumed(with: followUps))
        case .done: return .done
        case .bulk(let id):
            return bulk[id].map { .bulk(withLosses($0)) } ?? .refused(BulkOperation.forgotten(id, outcome: .applied))
        case .refused(let error): return .refused(error)
        case .exchanged(let kept): return .exchanged(outcomes(kept, again: request.operations))
        }
    }

    /// The job, or what is still known of it. After a purge its id can belong to another job, which has another position.
    private func job(_ id: JobID, postedAt position: UInt64, on board: String) -> Job {
        if let job = job(id, on: board), job.position == position { return job }
        return Job(goneWith: id, board: board, position: position, state: .unclaimed)
    }

    private func jobs(of posted: [RetainedOutcome.Posted], on board: String) -> [Job] {
        fitting(posted.map { job($0.id, postedAt: $0.position, on: board).withoutSteps })
    }

    private func jobs(of claimed: [RetainedOutcome.Claimed], on board: String, by who: String?) -> [Job] {
        fitting(
            claimed.map { claimed in
                var job = job(claimed.id, postedAt: claimed.position, on: board).showingSteps(limits)
                if job.state == .complete { job.isPartial = true }
                job.claim(as: claimed, by: who)
                return job
            })
    }

    /// The jobs, in full as far as there is room in the answer.
    private func fitting(_ jobs: [Job]) -> [Job] {
        var jobs = jobs
        var room = jobs.reduce(limits.answerBytes) { $0 - $1.outline.answerBytes }
        for index in jobs.indices where !jobs[index].isGone {
            let outline = jobs[index].outline
            let more = jobs[index].answerBytes - outline.answerBytes
            if more <= room {
                room -= more
                if jobs[index].state == .complete { jobs[index].isPartial = true }
            } else {
                jobs[index] = outline
            }
        }
        return jobs
    }

    private func answer(_ changed: RetainedOutcome.Changed, _ who: String?, _ board: String) -> Job {
        var answer = job(changed.id, postedAt: changed.position, on: board)
        if changed.state != .claimed || answer.fence != changed.fence { answer.forgetClaimStart() }
        answer.state = changed.state
        answer.owner = changed.fence == nil ? nil : who ?? answer.owner
        answer.fence = changed.fence
        answer.claimEnd = changed.end
        return answer
    }
}
