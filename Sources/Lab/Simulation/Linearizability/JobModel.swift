import BoardRules

/// The rules for one job, for a checker that knows only what clients saw.
///
/// The model has no timers. Before each operation it adds the states that the job may have reached without one: its lease
/// expired, its delay ended, or a `claimNext` whose answer was never received has claimed it.
struct JobModel {
    /// Owners that sent a `claimNext` without getting an answer, and the time of the call.
    var ghosts: [(owner: Int32, since: UInt64)]
    /// More jobs were consumed than a board remembers, so a complete job may be gone.
    var mayForget: Bool

    /// All states that the job can have after the step; empty if the answer fits none of the states before it.
    func after(_ jobs: [ModelJob], _ step: ModelStep) -> [ModelJob] {
        var found: [ModelJob] = []
        for job in possible(jobs, by: step.returned) {
            for next in apply(step, to: job) where !found.contains(next) { found.append(next) }
        }
        return found
    }

    /// Adds the states that the jobs may have reached without an operation by `time`.
    private func possible(_ jobs: [ModelJob], by time: UInt64) -> [ModelJob] {
        var all = jobs
        func add(_ job: ModelJob) {
            if !all.contains(job) { all.append(job) }
        }
        for job in jobs {
            var ready = job
            switch job.phase {
            case .claimed:
                guard time >= job.endsFrom else { continue }
                ready.free(.ready)
                // After a lost claim the job waits for its backoff, or is trashed if it lost too many.
                var other = job
                other.free(.waiting)
                add(other)
                other.free(.trashed)
                add(other)
            case .waiting: ready.phase = .ready
            case .ready: break
            case .absent, .complete, .trashed: continue
            }
            add(ready)
            for ghost in ghosts where ghost.since <= time {
                // That claim's lease may have expired too.
                for phase in [ModelJob.Phase.waiting, .trashed] {
                    var lost = ready
                    lost.phase = phase
                    add(lost)
                }
                var taken = ready
                taken.phase = .claimed
                taken.owner = ghost.owner
                add(taken)
            }
        }
        return all
    }

    private func apply(_ step: ModelStep, to job: ModelJob) -> [ModelJob] {
        if step.answer == .notFound {
            return job.phase == .absent || (mayForget && job.phase == .complete) ? [job] : []
        }
        switch step.action {
        case .post: return post(step, job)
        case .claim, .claimNext: return claim(step, job)
        case .extend, .abandon, .consume: return hold(step, job)
        case .trash:
            let isUnclaimed = job.phase == .ready || job.phase == .waiting
            return isUnclaimed && step.fence == 0 ? moved(job, to: .trashed, step, .trashed) : hold(step, job)
        case .restore:
            if step.answer == .notTrashed { return job.phase == .trashed || job.phase == .absent ? [] : [job] }
            return job.phase == .trashed ? moved(job, to: .ready, step, .unclaimed) : []
        case .purge:
            let canBePurged = job.phase == .trashed || job.phase == .complete
            if step.answer == .notTrashed { return canBePurged || job.phase == .absent ? [] : [job] }
            return canBePurged ? moved(job, to: .absent, step, nil) : []
        case .set:
            let isUnclaimed = job.phase == .ready || job.phase == .waiting
            if step.answer == .unclaimable { return isUnclaimed || job.phase == .absent ? [] : [job] }
            return isUnclaimed ? moved(job, to: .ready, step, .unclaimed) : []
        case .release:
            if step.answer == .notClaimed { return job.phase == .claimed || job.phase == .absent ? [] : [job] }
            guard job.phase == .claimed else { return [] }
            // An answer that is unknown leaves both open.
            return moved(job, to: .ready, step, .unclaimed) + moved(job, to: .trashed, step, .trashed)
        case .owner, .show: return see(step, job)
        }
    }

    /// The job after a change that leaves no choice. `state`: what the answer must say, if it says anything; nil for any.
    private func moved(_ job: ModelJob, to phase: ModelJob.Phase, _ step: ModelStep, _ state: JobState?) -> [ModelJob] {
        switch step.answer {
        case .unknown, .done(nil): break
        case .done(let said): guard state == nil || said == state else { return [] }
        default: return []
        }
        var next = job
        next.free(phase)
        return [next]
    }

    private func post(_ step: ModelStep, _ job: ModelJob) -> [ModelJob] {
        let isThere = job.phase != .absent && !(mayForget && job.phase == .complete)
        var new = job
        new.free(step.isDelayed ? .waiting : .ready)
        switch step.answer {
        case .posted(isDuplicate: true), .duplicate: return job.phase != .absent ? [job] : []
        case .posted(isDuplicate: false), .unknown: return isThere ? [] : [new]
        case .posted(isDuplicate: nil): return isThere ? [job] : [new]
        default: return []
        }
    }

    private func claim(_ step: ModelStep, _ job: ModelJob) -> [ModelJob] {
        switch step.answer {
        case .claimed(let fence):
            guard job.phase == .ready, fence > job.lastFence else { return [] }
            return [taken(job, step, fence: fence)]
        case .unknown:
            return job.phase == .ready ? [taken(job, step, fence: 0)] : []
        case .unclaimable:
            if step.namedOwner >= 0 { return job.phase == .claimed && job.owner == step.namedOwner ? [job] : [] }
            return job.phase == .absent || job.phase == .ready ? [] : [job]
        default: return []
        }
    }

    private func taken(_ job: ModelJob, _ step: ModelStep, fence: UInt64) -> ModelJob {
        var taken = job
        taken.phase = .claimed
        taken.owner = step.who
        taken.fence = fence
        taken.lastFence = max(job.lastFence, fence)
        taken.endsFrom = step.endsFrom
        return taken
    }

    private func hold(_ step: ModelStep, _ job: ModelJob) -> [ModelJob] {
        switch step.answer {
        case .notClaimed: return job.phase == .absent || job.phase == .claimed || isConsumed(job, by: step) ? [] : [job]
        case .notOwner:
            let fits = job.phase == .claimed && job.owner != step.who && (step.namedOwner < 0 || job.owner == step.namedOwner)
            return fits ? [job] : []
        case .staleFence:
            return job.phase == .claimed && job.owner == step.who && (job.fence == 0 || job.fence != step.fence) ? [job] : []
        case .done, .unknown: break
        default: return []
        }
        if isConsumed(job, by: step) { return step.answer == .unknown || step.answer == .done(.complete) ? [job] : [] }
        guard job.phase == .claimed, job.owner == step.who else { return [] }
        if step.fence != 0, job.fence != step.fence, job.fence != 0 || step.fence <= job.lastFence { return [] }
        var next = job
        if step.fence != 0 {
            next.fence = step.fence
            next.lastFence = max(job.lastFence, step.fence)
        }
        switch step.action {
        case .extend:
            next.endsFrom = step.endsFrom
            return [next]
        case .consume:
            next.phase = .complete
            next.endsFrom = 0
            return [next]
        case .trash:
            next.free(.trashed)
            return step.answer == .unknown || step.answer == .done(.trashed) ? [next] : []
        default:
            return abandoned(step, next)
        }
    }

    /// Whether the step repeats the consume that completed the job. That is answered like the first.
    private func isConsumed(_ job: ModelJob, by step: ModelStep) -> Bool {
        step.action == .consume && job.phase == .complete && job.owner == step.who && step.fence != 0 && job.fence == step.fence
    }

    private func abandoned(_ step: ModelStep, _ job: ModelJob) -> [ModelJob] {
        var back = job
        var trashed = job
        back.free(step.isDelayed ? .waiting : .ready)
        trashed.free(.trashed)
        switch step.answer {
        case .done(.unclaimed): return [back]
        case .done(.trashed): return [trashed]
        // Only a failure can trash the job, and a failure always delays it.
        case .done(nil), .unknown: return step.isDelayed ? [back, trashed] : [back]
        default: return []
        }
    }

    private func see(_ step: ModelStep, _ job: ModelJob) -> [ModelJob] {
        guard case .seen(let state, let owner, let fence) = step.answer, job.phase != .absent else { return [] }
        guard (job.phase == .claimed ? job.owner : -1) == owner else { return [] }
        switch state {
        case nil: break
        case .unclaimed: guard job.phase == .ready || job.phase == .waiting else { return [] }
        case .claimed: guard job.phase == .claimed else { return [] }
        case .complete: guard job.phase == .complete else { return [] }
        case .trashed: guard job.phase == .trashed else { return [] }
        }
        guard let fence, job.phase == .claimed else { return [job] }
        if job.fence == fence { return [job] }
        guard job.fence == 0, fence > job.lastFence else { return [] }
        var known = job
        known.fence = fence
        known.lastFence = fence
        return [known]
    }
}

/// One state that the job may be in.
struct ModelJob: Hashable {
    enum Phase: UInt8 {
        case absent, ready, waiting, claimed, complete, trashed
    }

    var phase = Phase.absent
    /// The number that stands for the name of the owner, or of the worker that consumed the job; -1 for no owner.
    var owner: Int32 = -1
    /// The fence of that claim; 0 if no client was told.
    var fence: UInt64 = 0
    /// The greatest fence that any client was told for this job.
    var lastFence: UInt64 = 0
    /// The claim's lease can't expire before this time, in microseconds.
    var endsFrom: UInt64 = 0

    mutating func free(_ newPhase: Phase) {
        phase = newPhase
        owner = -1
        fence = 0
        endsFrom = 0
    }
}

/// The part of an operation that concerns one job, with numbers for names.
struct ModelStep {
    enum Answer: Equatable {
        case unknown
        case done(JobState?)
        /// nil: the answer did not say whether the job was new.
        case posted(isDuplicate: Bool?)
        case claimed(fence: UInt64)
        case seen(JobState?, owner: Int32, fence: UInt64?)
        case notFound
        case unclaimable
        case notClaimed
        case notOwner
        case staleFence
        case notTrashed
        case duplicate
    }

    var action: Operation.Action
    var who: Int32
    /// 0: the operation sent no fence.
    var fence: UInt64
    var isDelayed: Bool
    /// If the operation claims or extends, its lease can't expire before this time, in microseconds.
    var endsFrom: UInt64
    var called: UInt64
    var returned: UInt64
    var answer: Answer
    /// The owner that a refusal named; -1 if none.
    var namedOwner: Int32
    /// The operation's offset in the history.
    var source: Int
}
