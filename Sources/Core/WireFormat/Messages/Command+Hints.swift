package import BoardRules

/// Hints are what a library adds to a caller's request. The digests of idempotency keys leave them out, so that a stored key
/// still matches when another version repeats its request.
extension Command {
    fileprivate var hasHints: Bool {
        switch self {
        case .post(_, let jobs), .consume(_, _, let jobs): jobs.indices.contains { jobs[$0].hasHints }
        case .claim(_, _, _, _, _, let stepSupport): stepSupport >= .races
        case .claimNext(let want): want.stepSupport >= .races || want.minRank > 0 || want.prefersRanks
        case .flow(_, .setSchedule(let schedule)): schedule.job.hasHints
        case .workflow(.record(let want)): want.steps.contains { $0.digest != 0 || $0.child?.hasHints == true }
        case .workflow(.send(let want)): want.post?.hasHints == true
        case .exchange(let operations): operations.contains(where: \.hasHints)
        default: false
        }
    }

    package var withoutHints: Command {
        guard hasHints else { return self }
        switch self {
        case .post(let board, let jobs): return .post(board: board, jobs: jobs.map(\.withoutHints))
        case .consume(let claim, let result, let jobs):
            return .consume(claim, result: result, followUps: jobs.map(\.withoutHints))
        case .claimNext(var want):
            want.stepSupport = min(want.stepSupport, .steps)
            want.minRank = 0
            want.prefersRanks = false
            return .claimNext(want)
        case .flow(let board, .setSchedule(var schedule)):
            schedule.job = schedule.job.withoutHints
            return .flow(board: board, .setSchedule(schedule))
        case .workflow(.record(var want)):
            for offset in want.steps.indices { want.steps[offset].digest = 0 }
            return want.mapping(children: \.withoutHints)
        case .workflow(.send(let want)): return want.mappingPost(\.withoutHints)
        case .exchange(let operations): return .exchange(operations.map(\.withoutHints))
        default:
            var claim = self
            claim.stepSupport = .steps
            return claim
        }
    }
}

extension NewJob {
    fileprivate var hasHints: Bool { options != nil && (isMaxFailuresDefault || onTrash?.isMaxFailuresDefault == true) }

    fileprivate var withoutHints: NewJob {
        guard hasHints else { return self }
        var job = self
        job.isMaxFailuresDefault = false
        if let hook = onTrash { job.onTrash = hook.withoutHints }
        return job
    }
}
