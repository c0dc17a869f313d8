import BoardRules
import Primitives

/// States, delays and the trash.
extension Model {
    /// Ends the job's claim, and replaces its delay.
    func move(_ item: Item, to state: JobState, until end: Int64? = nil) {
        item.state = state
        item.claim = nil
        item.delayedUntil = end
        item.lastProgress = item.progress ?? item.lastProgress
        item.progress = nil
        if !item.isOnBoard { item.endedAt = now }
        updateGroup(of: item)
    }

    func delay(_ item: Item, until end: Int64) {
        item.delayedUntil = end > now ? end : nil
        updateGroup(of: item)
    }

    func endDelay(_ item: Item) {
        if item.turn != nil, !item.keepsTurn, item.board.settings.retryOrder == .last {
            if item.run.fifth.rank == 1, !item.run.hasWaited { item.run.fifth.rank = 0 }
            emit(.changed, item)
            item.turn = position
            note(.retryLastAfterBackoff)
        }
        delay(item, until: now)
    }

    /// Changes an unclaimed job. Before format 3 it is not ready meanwhile, which can cost its group its turn.
    func rearrange(_ item: Item, delayedUntil end: Int64, _ change: () -> Void = {}) {
        if format >= .three, item.turn != nil, end > now, end != item.delayedUntil { item.keepsTurn = true }
        if format < .three { delay(item, until: .max) }
        item.run.isSetAside = false
        change()
        delay(item, until: end)
    }

    func set(_ item: Item, _ changes: JobChanges) {
        emit(.changed, item)
        rearrange(item, delayedUntil: changes.notBefore?.milliseconds ?? item.delayedUntil ?? now) {
            item.tags = changes.tags ?? item.tags
            item.priority = changes.priority ?? item.priority
            if let most = changes.maxFailures {
                item.maxFailures = most == 0 ? nil : most
                item.isMaxFailuresDefault = false
            }
        }
        if changes.notBefore?.milliseconds ?? .max <= now { endBackoffsOfSteps(of: item, by: .backoffEndedBySet) }
    }

    /// A job that expires while it is claimed stays until its claim ends.
    func expireIfOverdue(_ item: Item) {
        guard let end = item.expiresAt, end <= now else { return }
        note(.waitingJobExpires, if: !item.dependencies.isEmpty)
        trash(item, because: "expired")
    }

    // MARK: The trash

    func trash(_ item: Item, because reason: String?) {
        if format >= .five, item.claim?.seesRaces == false { markDoubtfulFailures(of: item) }
        emit(.trashed, item)
        item.lastFailure = reason ?? item.lastFailure
        item.run.wait = nil
        item.run.isSetAside = false
        move(item, to: .trashed)
        record(.trashed, of: item)
        endWorkflow(of: item)
        wakeNewerVersion(after: item)
        guard let keeps = item.board.settings.trashedMilliseconds, item.board.nextSweep == nil else { return }
        item.board.nextSweep = now + Int64(keeps)
    }

    /// A job that is in the trash already no longer comes back with its dependency.
    func cancel(_ item: Item) throws {
        try require(item.state != .complete, else: .unclaimable, by: .cancelOfComplete)
        note(.cancelOfClaimed, if: item.state == .claimed)
        if item.isOnBoard { return trashUnderOwner(item, because: "cancelled") }
        item.isCancelled = format >= .seven
        guard followsDependency(item) else { return }
        note(.cancelInTrash)
        emit(.changed, item)
        item.followsDependency = false
        item.lastFailure = "cancelled"
    }

    func restorable(_ id: JobID, on board: String, hasReset: Bool = false) throws -> Item {
        let item = try find(id, on: board)
        try require(item.state == .trashed, else: .notTrashed)
        try require(!item.isSuperseded, else: .duplicate, by: .supersededStays)
        try require(hasReset || !item.run.needsReset, else: .invalidArgument, by: .restoreNeedsReset)
        try require(canHaveKeyAgain(item), else: .duplicate)
        return item
    }

    func canRestore(_ item: Item) -> Bool { !item.run.needsReset && canHaveKeyAgain(item) }

    func canHaveKeyAgain(_ item: Item) -> Bool {
        guard !item.isSuperseded else { return false }
        guard let key = item.new.key, !item.new.hasTimedKey else { return true }
        return holder(of: key, on: item.board) == nil
    }

    func restore(_ item: Item) {
        emit(.restored, item)
        item.failures = 0
        item.lostClaims = 0
        item.expiresAt = nil
        item.turn = nil
        item.hasLostKey = false
        item.keepsTurn = false
        item.followsDependency = false
        item.isCancelled = false
        item.parents?.batch?.restoredAt = position
        reopenCalls(of: item)
        note(.restoredWaits, if: item.dependencies.contains { $0.fate != .pending })
        move(item, to: .unclaimed, until: unendedRun(of: item).flatMap { $0.delaysRestore ? $0.until : nil })
    }

    func purge(_ item: Item) {
        // Its last event stays the one that ended it.
        emit(.purged, on: item.board, job: item.id)
        deleteConversations(of: item)
        forget(item)
    }

    func forget(_ item: Item) {
        item.goneAs = format >= .two ? item.state : .complete
        if item.state == .complete { item.board.forgotten += 1 }
        item.board.items.removeAll { $0 === item }
        item.board.complete.removeAll { $0 === item }
    }
}
