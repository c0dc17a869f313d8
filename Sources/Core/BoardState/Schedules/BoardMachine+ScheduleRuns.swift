/// The jobs that schedules post.
extension BoardMachine {
    /// The schedule that a step is for; nil if the step is void.
    func schedule(of step: ScheduleStep) -> BoardKey? {
        guard let (key, status) = try? knownSchedule(step.name, on: step.board), !status.isPaused,
            status.revision == step.revision, status.due == step.due, step.runs.count <= ScheduleStep.maxRuns
        else { return nil }
        var earliest = step.due
        for time in step.runs {
            guard time >= earliest, time <= now else { return nil }
            earliest = time.adding(milliseconds: 1)
        }
        return step.next >= earliest ? key : nil
    }

    mutating func apply(_ step: ScheduleStep, to key: BoardKey, into events: inout [JobEvent]) {
        if !step.runs.isEmpty, let status = schedules[key] { supersedeFailingRun(of: status, key, into: &events) }
        guard var status = schedules[key] else { return }
        var refused = 0 as UInt64
        var skipped = 0 as UInt64
        var refusal = ""
        for time in step.runs {
            do throws(JobboardError) {
                let job = try run(of: status, key, at: time, seed: 0)
                _ = insert(job, on: key.board, events: &events)
                status.runs = status.runs &+ 1
                status.lastRun = time
            } catch {
                if error.code == .duplicate {
                    skipped += 1
                } else {
                    refused = refused + 1
                    refusal = error.message
                }
            }
        }
        for (count, why) in [(UInt64(step.missed), "too late"), (refused, refusal), (skipped, "an earlier job has not ended")] {
            guard count > 0 else { continue }
            let text = "schedule \(step.name) left out \(count) \(count == 1 ? "run" : "runs"): \(why)"
            emit(.missed, ofBoard: key.board, name: status.schedule.job.name, reason: text, into: &events)
        }
        status.missed &+= UInt64(step.missed) + refused
        status.skipped &+= skipped
        status.due = step.next
        status.isPlanned = true
        schedules[key] = status
    }

    /// The `last_failure` of a failing job that was in the way of its schedule's next run.
    package static let supersededRun = "superseded by a later run"

    /// A job with `max_failures` ends on its own, so it stays unless the schedule has changed since.
    private mutating func supersedeFailingRun(of status: ScheduleStatus, _ key: BoardKey, into events: inout [JobEvent]) {
        guard format.has(.runOutcomes), let slot = schedules.live[key]?.first(.normal)?.slot,
            slots[slot].state == .unclaimed, slots[slot].failureCount > 0, !slots[slot].hasWaited,
            status.schedule.overlap != .allow || slots[slot].key != nil && !slots[slot].keyIsFree,
            slots[slot].maxFailures == nil || slots[slot].position < status.revision
        else { return }
        trashUnclaimed(slot, because: Self.supersededRun, into: &events)
    }

    /// An attempt at a job has ended. Does nothing unless a schedule has posted it.
    mutating func note(_ kind: ScheduleOutcome.Kind, of slot: Slot) {
        guard let name = slots[slot].extras?.values.schedule, format.has(.runOutcomes) else { return }
        let key = BoardKey(board: slots[slot].board, key: name)
        guard var status = schedules[key] else { return }
        status.lastOutcome = ScheduleOutcome(kind, of: slots[slot].id, at: now)
        if kind == .complete { status.lastSuccess = now }
        schedules[key] = status
    }

    /// The job of a run that a person asks for. Throws `not_found`, or what `run(of:)` throws.
    func manualRun(of name: String, on board: String) throws(JobboardError) -> (key: BoardKey, job: NewJob) {
        let (key, status) = try knownSchedule(name, on: board)
        var job = try run(of: status, key, at: now, seed: lastPosition)
        job.notBefore = nil
        return (key, job)
    }

    mutating func runNow(_ job: NewJob, of key: BoardKey, into events: inout [JobEvent]) -> Slot {
        let now = now
        schedules[key]?.runs &+= 1
        schedules[key]?.lastRun = now
        return insert(job, on: key.board, events: &events)
    }

    /// The job of a run. Throws `duplicate` if it would overlap, and whatever refuses a post.
    private func run(of status: ScheduleStatus, _ key: BoardKey, at time: JobTimestamp, seed: UInt64) throws(JobboardError)
        -> NewJob
    {
        let schedule = status.schedule
        let board = boards[key.board].name
        var job = schedule.job
        let digest = ContentDigest(of: Array("\(board) \(schedule.name) \(status.revision) \(time.milliseconds) \(seed)".utf8))
        job.id = JobID(derivedFrom: digest)
        if schedule.jitterMilliseconds > 0 {
            let jitter = digest.low % (schedule.jitterMilliseconds + 1)
            job.notBefore = time.adding(milliseconds: Int64(jitter))
            // The job must not expire before it can be claimed.
            job.expiresAfterMilliseconds = job.expiresAfterMilliseconds.map { $0 + jitter }
        }
        job.extras = JobExtras.changing(job.extras) {
            $0.schedule = schedule.name
            $0.scheduledFor = time
        }
        if schedule.overlap != .allow, let live = schedules.live[key], let earlier = live.first(.normal) {
            guard schedule.overlap == .queueOne, live.count == 1 else {
                throw JobboardError(.duplicate, "job \(slots[earlier.slot].id) of schedule \(schedule.name) has not ended")
            }
            job.after = [slots[earlier.slot].id]
            job.afterFailed = .run
        }
        guard try plan([job], on: board, leaving: nil)[0].isNew else {
            throw JobboardError(.duplicate, "another job has the key of schedule \(schedule.name)")
        }
        try checkNotPaused(job.name, on: key.board)
        try checkBytes(ofPost: [job], [.new], on: key.board)
        return job
    }
}
