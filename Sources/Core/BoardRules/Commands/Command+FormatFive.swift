/// What format 5 adds to commands. Older nodes can't even decode it, so it must never reach their log.
extension Command {
    /// Why the command, which is no exchange, can't do without format 5; nil if it can.
    package var refusalBeforeFormatFive: JobboardError? {
        switch self {
        case .claimNext(let want): want.names.isEmpty ? nil : .needsFormatFive("a claim with names")
        case .workflow(.record(let want)) where want.isRace: .needsFormatFive("first")
        case .workflow(.record(let want)): want.unhandled.isEmpty ? nil : .needsFormatFive("unhandled")
        case .workflow(.continueWith): .needsFormatFive("continue_with")
        case .workflow(.windUp): .needsFormatFive("winding up a cancelled run")
        default: nil
        }
    }

    /// Whether it has something of format 5 that it can do without.
    package var hasHints: Bool {
        switch self {
        case .post(_, let jobs), .consume(_, _, let jobs): jobs.indices.contains { jobs[$0].hasHints }
        case .claim(_, _, _, _, _, let stepSupport): stepSupport >= .races
        case .claimNext(let want): want.stepSupport >= .races || want.minRank > 0 || want.prefersRanks
        case .flow(_, .setSchedule(let schedule)): schedule.job.hasHints
        case .workflow(.record(let want)): want.steps.contains { $0.digest != 0 || $0.child?.hasHints == true }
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
            (want.stepSupport, want.minRank, want.prefersRanks) = (min(want.stepSupport, .steps), 0, false)
            return .claimNext(want)
        case .flow(let board, .setSchedule(var schedule)):
            schedule.job = schedule.job.withoutHints
            return .flow(board: board, .setSchedule(schedule))
        case .workflow(.record(var want)):
            for offset in want.steps.indices { want.steps[offset].digest = 0 }
            return want.mapping(children: \.withoutHints)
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

extension JobboardError {
    package static func needsFormatFive(_ what: String) -> JobboardError {
        JobboardError(.unsupported, "\(what) needs format 5; upgrade all nodes and run 'jobboard upgrade finalize'")
    }
}
