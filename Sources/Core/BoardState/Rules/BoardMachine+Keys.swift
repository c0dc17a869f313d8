/// Keys, of which one job on a board can hold each.
extension BoardMachine {
    /// Who holds a key.
    enum KeyHolder {
        case job(Slot)
        /// The job is gone, and its key is held all the same.
        case gone(JobID)
    }

    /// Nil if the key is free. `leaving`: a job that the same command consumes.
    @inline(__always)
    func holder(of key: String, on board: BoardIndex, leaving: Slot? = nil) -> KeyHolder? {
        if let slot = keys[board, key], slot != leaving { return .job(slot) }
        guard !timedKeys.isEmpty, let timed = timedKeys.find(key, on: board) else { return nil }
        if let slot = slots.find(timed.job, on: board), slots[slot].position == timed.position { return .job(slot) }
        return .gone(timed.job)
    }

    /// What is still known of a job that is gone and holds its key all the same.
    func goneHolder(of key: String?, on board: String) -> Job {
        guard let key, let index = boards.indexes[board], let timed = timedKeys.find(key, on: index) else {
            fatalError("a key that is free was taken for one that is held")
        }
        return Job(goneWith: timed.job, board: board, position: timed.position, state: timed.wasTrashed ? .trashed : .complete)
    }

    /// What a post does whose key is not free. Throws `duplicate`. `which`: the beginning of the message.
    func resolve(
        _ job: NewJob, against holder: KeyHolder, _ which: @autoclosure () -> String
    ) throws(JobboardError) -> PostStep {
        let (id, state): (JobID, JobState?) =
            switch holder {
            case .job(let slot): (slots[slot].id, slots[slot].state)
            case .gone(let id): (id, nil)
            }
        if case .job(let slot) = holder, !mayMerge(job, intoJobNamed: slots.name(of: slot)) {
            throw StoredRefusal(.keyOfOtherName, [which(), "\(id)", slots.name(of: slot)]).error
        }
        switch (job.onConflict, holder) {
        case (.same, .job(let slot)): return .known(slot)
        case (.same, .gone): return .gone
        case (.supersede, _): return .new
        case (.replace, .job(let slot)) where slots[slot].hasWaited, (.extendDelay, .job(let slot)) where slots[slot].hasWaited:
            throw StoredRefusal(.keyOfRunningJob, ["\(id)"]).error
        case (.replace, .job(let slot)) where state == .unclaimed: return .replace(slot)
        case (.extendDelay, .job(let slot)) where state == .unclaimed: return .delay(slot)
        default:
            let isLate = job.onConflict == .refuse ? "" : ", which is \(state?.name ?? "gone") and can't be changed any more"
            throw JobboardError(.duplicate, "\(which())the key is that of job \(id)\(isLate)")
        }
    }

    /// False if the holder's name stands in the way: a job with another name does other work. `refuse` has its own error.
    func mayMerge(_ job: NewJob, intoJobNamed name: String) -> Bool {
        job.chosenConflict == .same || job.onConflict == .refuse || job.name == name || !format.has(.keysOfOneName)
    }

    /// A new job takes its key, which is free.
    mutating func takeKey(_ key: String, for slot: Slot) {
        let board = slots[slot].board
        guard case .time(let end)? = slots[slot].rare?.values.keyEnd else {
            keys[board, key] = slot
            return
        }
        slots[slot].keyIsFree = true
        let id = slots[slot].id
        let position = slots[slot].position
        hold(TimedKey(board: board, position: position, job: id, end: end.milliseconds, key: key))
    }

    mutating func hold(_ key: TimedKey) {
        timedKeys.insert(key)
        timers.insert(key.timer)
        boards[key.board].timedKeys += 1
    }

    /// The job leaves the board, or was claimed, and so no longer holds its key.
    mutating func freeKey(_ slot: Slot) {
        guard let key = slots[slot].key, !slots[slot].keyIsFree else { return }
        keys[slots[slot].board, key] = nil
        slots[slot].keyIsFree = true
    }

    /// A job comes back from the trash. Its key must be free, unless it is held until a certain time.
    mutating func takeKeyAgain(_ slot: Slot) {
        guard let key = slots[slot].key else { return }
        slots[slot].keyIsFree = !slots[slot].holdsKeyOnBoard
        if !slots[slot].keyIsFree { keys[slots[slot].board, key] = slot }
    }

    /// The time of a key has come.
    mutating func endKey(_ timer: Timer, on board: BoardIndex) {
        guard let key = timedKeys.key(of: timer.position, on: board) else { fatalError("a key ends twice") }
        release(key)
        dropIfEmpty(board)
    }

    mutating func release(_ key: TimedKey) {
        timers.remove(key.timer)
        timedKeys.remove(key)
        boards[key.board].timedKeys -= 1
    }

    // MARK: Changes to the job that holds the key

    /// Gives an unclaimed job the details, priority and delay of a new one. From format 2 on, it forgets the work on the old
    /// details.
    mutating func replace(_ slot: Slot, with new: NewJob, into events: inout [JobEvent]) {
        leavePlace(slot)
        replaceDetails(of: slot, with: new.details)
        slots[slot].priority = new.priority
        if format.has(.freshReplacements) {
            forgetConversation(from: 0, areAll: true, of: slot)
            slots[slot].failureCount = 0
            changeRare(of: slot) {
                $0.lastFailure = nil
                $0.lostClaims = 0
                $0.lastProgress = nil
                $0.traceparent = new.traceparent
            }
            changeExtras(of: slot) {
                $0.turn = nil
                $0.checkpoint = nil
            }
            if slots[slot].workflow != nil || new.workflow != nil {
                changeWorkflow(of: slot) { values in
                    values.steps = StepList()
                    values.stepFailures = 0
                    values.hook = new.onTrash
                    values.countsAtLastStep = FailureCounts()
                    values.needsRaces = false
                    values.errorRecording = .off
                    values.cancelledRun?.isReset = true
                }
                if slots[slot].rank == 1 { setRank(0, of: slot) }
            }
        }
        takeTimes(of: new, slot)
        emit(.replaced, slot, into: &events)
    }

    /// Makes an unclaimed job wait as long as a new one would.
    mutating func delay(_ slot: Slot, like new: NewJob, into events: inout [JobEvent]) {
        leavePlace(slot)
        takeTimes(of: new, slot)
        emit(.changed, slot, into: &events)
    }

    /// From format 2 on the job also takes the post's expiry, since the old one might pass during the new delay. Only
    /// `replace` removes it.
    private mutating func takeTimes(of new: NewJob, _ slot: Slot) {
        takePlace(slot, from: new.moment(at: now, firstPosted: slots[slot].createdOn))
        guard format.has(.freshReplacements), new.onConflict == .replace || new.expiresAfterMilliseconds != nil else { return }
        disarmExpiry(slot)
        changeRare(of: slot) { [expiry = new.expiry(at: now)] in $0.expiresOn = expiry }
        armExpiry(slot)
    }
}
