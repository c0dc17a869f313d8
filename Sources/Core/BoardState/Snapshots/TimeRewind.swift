/// Sets the times in the parts of a machine back, from a log time that was too far ahead to the right one.
///
/// The state does not record when the clock went wrong. A job or pause that last changed before the right time has deadlines
/// from a right clock, and keeps them. Any other deadline keeps the time that it had left, and what has happened after the right
/// time has happened at that time. So the order of two times never reverses, and no lease gets shorter.
struct TimeRewind {
    let wrong: JobTimestamp
    let right: JobTimestamp

    private var lead: Int64 { wrong.milliseconds - right.milliseconds }

    func moved(_ time: JobTimestamp) -> JobTimestamp { time > wrong ? time.adding(milliseconds: -lead) : min(time, right) }

    private func moved(milliseconds: Int64) -> Int64 { moved(JobTimestamp(milliseconds: milliseconds)).milliseconds }

    private func moved(_ end: ClaimEnd) -> ClaimEnd { if case .lease(let time) = end { .lease(until: moved(time)) } else { end } }

    /// Nil for the sessions that number requests, which are left out.
    func moved(_ part: SavedPart) -> SavedPart? {
        switch part {
        case .section, .session, .outcome: return nil
        case .board(let board): return .board(moved(board))
        case .timedKey(var key):
            key.end = moved(milliseconds: key.end)
            return .timedKey(key)
        case .owningSession(var session, let entities):
            session.openedOn = moved(session.openedOn)
            return .owningSession(session, entities: entities)
        case .entity(var entity):
            entity.registeredOn = moved(entity.registeredOn)
            return .entity(entity)
        case .bulk(let operation): return .bulk(moved(operation))
        case .flow(let part): return .flow(moved(part))
        case .job(let job): return .job(moved(job))
        case .completed(let job): return .completed(moved(job))
        case .key(let key): return .key(moved(key))
        case .conversation(let part): return .conversation(moved(part))
        }
    }

    private func moved(_ board: SavedBoard) -> SavedBoard {
        var board = board
        board.lastClaim = board.lastClaim.map { moved($0) }
        guard var policy = board.policy else { return board }
        policy.pauses = policy.pauses.map { pause in
            BoardPause(
                name: pause.name, flow: pause.flow, reason: pause.reason, since: moved(pause.since),
                until: pause.since <= right ? pause.until : pause.until.map { moved($0) }, position: pause.position)
        }
        policy.memoryEnd = policy.memoryEnd.map { moved(milliseconds: $0) }
        policy.sweep = policy.sweep.map { TrashSweep(due: moved(milliseconds: $0.due)) }
        board.policy = policy
        return board
    }

    private func moved(_ saved: SavedJob) -> SavedJob {
        let old = saved.job
        var job = Job(
            id: old.id, board: old.board, name: old.name, details: old.details, priority: old.priority,
            createdOn: moved(old.createdOn), position: old.position, state: old.state, lastModified: moved(old.lastModified),
            owner: old.owner, fence: old.fence, claims: old.claimCount, failures: old.failureCount, rare: old.rare)
        job.claimEnd = old.claimEnd.map { moved($0) }
        job.ownerSeesRaces = old.ownerSeesRaces
        job.ownerKnowsAttempts = old.ownerKnowsAttempts
        job.referencedBytes = old.referencedBytes
        job.hasClaimStart = old.hasClaimStart
        if old.rare != nil {
            let keepsStart = old.notBefore == nil || old.lastModified <= right || Self.wasPostedWithTime(saved)
            job.changeRare { values in
                if !keepsStart { values.notBefore = values.notBefore.map { moved($0) } }
                if old.createdOn > right || !saved.expiryArmed { values.expiresOn = values.expiresOn.map { moved($0) } }
                values.claimedOn = values.claimedOn.map { moved($0) }
                if case .time(let end)? = values.keyEnd { values.keyEnd = .time(moved(end)) }
                if let end = old.runUntil { values.extras = JobExtras.changing(values.extras) { $0.runUntil = moved(end) } }
                if let workflow = old.workflow {
                    values.extras = JobExtras.changing(values.extras) { $0.workflow = moved(workflow) }
                }
            }
        }
        var saved = saved
        saved.job = job
        return saved
    }

    /// Whether the poster gave the job's `notBefore` as a time and not as a delay. Only the hash of the post still tells.
    private static func wasPostedWithTime(_ saved: SavedJob) -> Bool {
        let job = saved.job
        // The rules themselves give this time to an `on_trash` job that waits for a cancelled run.
        let endOfWindUp = job.createdOn.adding(milliseconds: BoardLimits().windUpMilliseconds)
        if job.extras?.values.olderVersions?.nextCheck != nil { return false }
        if job.postedBy != nil, let start = job.notBefore, (job.createdOn...endOfWindUp).contains(start) { return false }
        var post = NewJob(repeating: job)
        post.expiresAfterMilliseconds = job.expiresOn.map { UInt64(clamping: $0.milliseconds &- job.createdOn.milliseconds) }
        return job.claimCount == 0 && post.content(on: job.board) == saved.content
    }

    private func moved(_ pace: GroupPace) -> GroupPace {
        var pace = pace
        for rate in 0..<GroupPace.maxRates {
            pace.paidAt[rate] = moved(milliseconds: pace.paidAt[rate] / 1000) * 1000 + pace.paidAt[rate] % 1000
        }
        pace.due = pace.due.map { moved(milliseconds: $0) }
        return pace
    }

    private func moved(_ part: SavedFlow) -> SavedFlow {
        switch part {
        case .group(let board, let name, let serial, let passes, let pace):
            return .group(board: board, name: name, serial: serial, passes: passes, moved(pace))
        case .sharedLimit(let board, var limit):
            limit.pace.spacing = moved(limit.pace.spacing)
            limit.pace.windows = limit.pace.windows.map { window in
                SharedPace.Window(window.claims.map { .init(time: moved(milliseconds: $0.time), count: $0.count) })
            }
            return .sharedLimit(board: board, limit)
        case .pause(let board, let group, let pause):
            return .pause(board: board, group: group, GroupPause(reason: pause.reason, until: pause.until.map { moved($0) }))
        case .schedule(let board, var status):
            if status.due > right {
                status.due = right.adding(milliseconds: 1)
                status.isPlanned = false
            }
            status.lastRun = status.lastRun.map { moved($0) }
            status.lastSuccess = status.lastSuccess.map { moved($0) }
            status.lastOutcome = status.lastOutcome.map { ScheduleOutcome($0.kind, of: $0.job, at: moved($0.time)) }
            return .schedule(board: board, status)
        case .result(let result): return .result(moved(result))
        case .clock, .work: return part
        }
    }

    private func moved(_ part: SavedResult) -> SavedResult {
        switch part {
        case .batch(let board, let group, var batch):
            batch.idleSince = batch.idleSince.map { moved(milliseconds: $0) }
            return .batch(board: board, group: group, batch)
        case .losses(let board, var losses):
            losses.open = moved(milliseconds: losses.open)
            losses.any = moved(milliseconds: losses.any)
            return .losses(board: board, losses)
        case .positions(let old, let stored, let floor):
            return .positions(ofOldFormats: old, storedAfter: stored, floor: moved(milliseconds: floor))
        case .deletions(let board, let floor): return .deletions(board: board, floor: moved(milliseconds: floor))
        case .tombstone(let board, var stone):
            stone.completedOn = stone.completedOn.map { $0 == 0 ? 0 : moved(milliseconds: $0) }
            return .tombstone(board: board, stone)
        case .output(var counters):
            counters.droppedJobsEndedBy = moved(counters.droppedJobsEndedBy)
            return .output(counters)
        case .formerRule, .archive, .storedPurge, .ledger, .unlistedPurges, .listedPurge, .heirs: return part
        }
    }

    private func moved(_ old: BulkOperation) -> BulkOperation {
        var new = BulkOperation(id: old.id, old.request, startedOn: moved(old.startedOn), expected: old.expected)
        new.state = old.state
        new.endedOn = old.endedOn.map { moved($0) }
        new.resumesOn = moved(old.resumesOn)
        new.examined = old.examined
        new.changed = old.changed
        new.skipped = old.skipped
        new.cursor = old.cursor
        return new
    }

    private func moved(_ key: SavedKey) -> SavedKey {
        var key = key
        key.applied = moved(key.applied)
        key.outcome = moved(key.outcome)
        return key
    }

    private func moved(_ outcome: RetainedOutcome) -> RetainedOutcome {
        func claim(_ old: RetainedOutcome.Claimed) -> RetainedOutcome.Claimed {
            RetainedOutcome.Claimed(id: old.id, position: old.position, fence: old.fence, end: moved(old.end))
        }
        switch outcome {
        case .claimed(let first, let others): return .claimed(claim(first), others.map(claim))
        case .changed(var job, let followUps):
            job.end = job.end.map { moved($0) }
            return .changed(job, followUps)
        case .exchanged(let kept): return .exchanged(kept.map { moved($0) })
        case .posted, .done, .bulk, .refused: return outcome
        }
    }
}
