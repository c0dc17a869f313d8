/// The way to the trash, back, and out of it.
extension BoardMachine {
    /// The slot of a job that the caller may trash: an unclaimed one, or its own. Throws `not_found`, `not_claimed`,
    /// `not_owner` or `stale_fence`.
    func trashable(_ credential: ClaimCredential) throws(JobboardError) -> Slot {
        let slot = try find(credential.job, on: credential.board)
        // A fence stands for a claim, which must be the current one.
        guard slots[slot].state == .unclaimed, credential.fence == nil else { return try held(credential) }
        return slot
    }

    mutating func trash(_ slot: Slot, because reason: String?, into events: inout [JobEvent]) -> Job {
        if slots[slot].state == .claimed { return trashClaimed(slot, because: reason, into: &events) }
        // This is how `board copy` and `post --keep-state`, also those of 0.2.0, repeat what a cascade did.
        if reason == Self.dependencyFailed, slots[slot].isDependent { cascades.markAsFollower(slot, in: &self) }
        trashUnclaimed(slot, because: reason, into: &events)
        return job(in: slot).withoutBody
    }

    /// The `last_failure` of a job that was cancelled.
    package static let cancelled = "cancelled"

    /// Throws `not_found`, or `unclaimable` for a complete job.
    func cancellable(_ id: JobID, on board: String) throws(JobboardError) -> Slot {
        let slot = try find(id, on: board)
        guard slots[slot].state != .complete else { throw StoredRefusal(.cancelComplete, ["\(id)"]).error }
        return slot
    }

    /// A job that is in the trash already stays there, also when its dependency is restored, or many jobs are.
    mutating func cancel(_ slot: Slot, into events: inout [JobEvent]) -> Job {
        guard slots[slot].state == .trashed else { return trashUnderOwner(slot, because: Self.cancelled, into: &events) }
        if followsDependency(slot) {
            set(.followsDependency, false, of: slot)
            changeRare(of: slot) { $0.lastFailure = Self.cancelled }
            emit(.changed, slot, failure: Self.cancelled, into: &events)
        }
        if slots[slot].lastFailure != Self.cancelled, format.has(.carefulRestores) { set(.isCancelled, true, of: slot) }
        return job(in: slot).withoutBody
    }

    /// Trashes a job whose owner, if it has one, has not asked for that and may still be running it.
    mutating func trashUnderOwner(_ slot: Slot, because reason: String?, into events: inout [JobEvent]) -> Job {
        noteCancelledRun(of: slot)
        return trash(slot, because: reason, into: &events)
    }

    mutating func trashClaimed(_ slot: Slot, because reason: String?, into events: inout [JobEvent]) -> Job {
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        if slots[slot].workflow != nil { markUnhandled(of: slot, namedIn: reason) }
        endClaim(slot, to: .trashed)
        moveToTrash(slot, because: reason)
        emit(.trashed, slot, owner: owner, fence: fence, failure: reason, into: &events)
        finishTrashing(slot, into: &events)
        return job(in: slot).withoutBody
    }

    mutating func trashUnclaimed(_ slot: Slot, because reason: String?, into events: inout [JobEvent]) {
        leaveReadyOrWait(slot)
        if slots[slot].isSuspended { changeWorkflow(of: slot) { $0.suspension = nil } }
        move(slot, from: .unclaimed, to: .trashed)
        countBytes(of: slot, -1)
        slots.release(slot, to: .trashed, at: now)
        moveToTrash(slot, because: reason)
        emit(.trashed, slot, failure: reason, into: &events)
        finishTrashing(slot, into: &events)
    }

    /// Moves a job that is already marked as trashed to the trash's order, and releases its key.
    private mutating func moveToTrash(_ slot: Slot, because reason: String?) {
        if let reason, slots[slot].lastFailure != reason { changeRare(of: slot) { $0.lastFailure = reason } }
        disarmExpiry(slot)
        freeKey(slot)
        let lane = lane(of: slot)
        lanes[lane].onBoard.remove(ordered(slot))
        lanes[lane].trash.insert(ordered(slot))
        note(.trashed, of: slot)
        if boards[slots[slot].board].policy != nil { planSweep(of: slots[slot].board) }
    }

    /// The slot of a job that can be restored. Throws `not_found`, `not_trashed`, or `duplicate` if another job on the board has
    /// its key by now. `hasReset`: the request says what to do with the job's steps.
    func restorable(_ id: JobID, on board: String, hasReset: Bool = false) throws(JobboardError) -> Slot {
        let slot = try find(id, on: board)
        guard slots[slot].state == .trashed else { throw notTrashed(slot) }
        if slots[slot].has(.isSuperseded) { throw StoredRefusal(.superseded, ["\(id)"]).error }
        if !hasReset, let hook = slots[slot].workflow?.values.hookJob {
            throw StoredRefusal(.hookHasFired, ["\(id)", "\(hook)"]).error
        }
        if !hasReset, let step = handledFailure(of: slot) { throw StoredRefusal(.handledFailure, ["\(id)", step.name]).error }
        guard let holder = holderOfLostKey(slot) else { return slot }
        let other = if case .job(let slot) = holder { slots[slot].id.description } else { "that is gone" }
        throw JobboardError(.duplicate, "job \(other) has the same key by now")
    }

    /// Who has the key that a trashed job needs to come back; nil if it needs none, or if the key is free. A superseded job
    /// has lost it for good.
    func holderOfLostKey(_ slot: Slot) -> KeyHolder? {
        if slots[slot].has(.isSuperseded) { return .gone(slots[slot].id) }
        guard let key = slots[slot].key, slots[slot].holdsKeyOnBoard else { return nil }
        return holder(of: key, on: slots[slot].board)
    }

    /// Puts the job back at its old place, claimable as soon as its dependencies allow. It may fail and lose claims as often as
    /// a new job, and no longer expires.
    mutating func restore(_ slot: Slot, into events: inout [JobEvent]) -> Job {
        knownRuns.below?.removeAll()
        move(slot, from: .trashed, to: .unclaimed)
        slots.release(slot, to: .unclaimed, at: now)
        countBytes(of: slot, 1)
        slots[slot].failureCount = 0
        if slots[slot].rare != nil {
            changeRare(of: slot) {
                $0.notBefore = nil
                $0.expiresOn = nil
                $0.lostClaims = 0
            }
            if slots[slot].extras != nil { restoreExtras(of: slot) }
        }
        takeKeyAgain(slot)
        let lane = lane(of: slot)
        lanes[lane].trash.remove(ordered(slot))
        lanes[lane].onBoard.insert(ordered(slot))
        becomeReadyOrWait(slot)
        emit(.restored, slot, into: &events)
        return job(in: slot).withoutBody
    }

    private mutating func restoreExtras(of slot: Slot) {
        let hadLostPins = slots[slot].has(.hasLostPins)
        changeExtras(of: slot) { [lastPosition] values in
            values.turn = nil
            values.marks = []
            values.parents?.batch?.restoredAt = lastPosition
        }
        if hadLostPins { movePins(of: slot, from: nil, to: .unclaimed) }
        if slots[slot].workflow != nil { restoreWorkflow(of: slot) }
    }

    /// The slot of a job that can be deleted: a trashed or a complete one. Throws `not_found` or `not_trashed`.
    func purgeable(_ id: JobID, on board: String) throws(JobboardError) -> Slot {
        let slot = try find(id, on: board)
        guard slots[slot].isOnBoard else { return slot }
        throw notTrashed(slot)
    }

    /// Deletes the job, and returns it as it was, but without the owner that consumed it: a repeated answer can't name that.
    /// `byID`: the user has named it; see `bury`.
    mutating func purge(_ slot: Slot, byID: Bool = false, into events: inout [JobEvent]) -> Job {
        var job = self.job(in: slot).withoutBody
        job.owner = nil
        job.fence = nil
        let remembered = job.state == .complete ? slots.completedEntry(slot) : nil
        if format.has(.parents) { bury(slot, byID: byID) }
        if format.has(.conversations) { deleteConversations(of: slot) }
        emit(.purged, slot, into: &events)
        if let remembered {
            forgetRemembered(remembered)
        } else {
            let board = slots[slot].board
            lanes[lane(of: slot)].trash.remove(ordered(slot))
            moveVersion(slot, from: .trashed, to: nil)
            moveInFlow(slot, from: .trashed, to: nil)
            scheduleVisit(of: .job(job.position), on: board, .check)
            if format.has(.purgedKeys), !timedKeys.isEmpty { timedKeys.notePurge(ofJobAt: job.position, on: board) }
            free(slot)
            boards[board].counts.trashed -= 1
            boards.totals.trashed -= 1
            dropIfEmpty(board)
        }
        return job
    }

    private func notTrashed(_ slot: Slot) -> JobboardError {
        let job = slots[slot]
        if job.state == .complete { return JobboardError(.notTrashed, "job \(job.id) is complete") }
        let owner = slots.owner(of: slot).map { " and claimed by \($0)" } ?? ""
        return JobboardError(
            .notTrashed, "job \(job.id) is on the board\(owner), not in the trash", owner: slots.owner(of: slot),
            fence: job.fence,
            leaseUntil: job.leaseUntil)
    }
}
