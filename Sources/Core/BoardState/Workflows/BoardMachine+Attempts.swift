/// The cluster's part of attempts, holds and recorded errors. See `Docs/Design/Attempts.md`.
extension BoardMachine {
    /// A board without a backoff must not offer a held job in a tight loop.
    private static var shortestHoldMilliseconds: UInt64 { 100 }

    // MARK: Attempts

    /// When a step that has just failed again is due, by the board's backoff.
    func endOfBackoff(of name: String, in slot: Slot) -> JobTimestamp {
        let failures = UInt32(slots[slot].steps.failedAttempts(of: name) + 1)
        return now.adding(milliseconds: Int64(clamping: backoffMilliseconds(slot, failures: failures)))
    }

    // MARK: Holds

    mutating func hold(_ slot: Slot, because reason: String, into events: inout [JobEvent]) {
        let owner = slots.owner(of: slot)
        let fence = slots[slot].fence
        let earlier = slots[slot].errorRecording.hold
        let hold = WorkflowHold(reason: reason, since: earlier?.since ?? now, count: min(earlier?.count ?? 0, .max - 1) + 1)
        endAttemptEarly(slot)
        changeWorkflow(of: slot) {
            $0.errorRecording = .held(hold)
            $0.hasWaited = true
        }
        let pause = max(backoffMilliseconds(slot, failures: hold.count), Self.shortestHoldMilliseconds)
        changeRare(of: slot) { [end = now.adding(milliseconds: Int64(clamping: pause))] in $0.notBefore = end }
        becomeReadyOrWait(slot)
        emit(.abandoned, slot, owner: owner, fence: fence, failure: reason, into: &events)
    }

    mutating func liftHold(of slot: Slot) {
        if slots[slot].errorRecording.hold != nil { changeWorkflow(of: slot) { $0.errorRecording = .required } }
    }

    // MARK: Restores

    /// A failure that the job may have made up for, as with a refund. Only a `StepReset` restores such a job.
    func handledFailure(of slot: Slot) -> JobStep? {
        slots[slot].errorRecording == .off ? nil : slots[slot].steps.last { $0.state == .failed && $0.isHandled }
    }

    // MARK: The compensation of children

    /// Throws while the `on_trash` job of a child could still undo what the next child does.
    func checkCompensated(childrenOf slot: Slot) throws(JobboardError) {
        for step in slots[slot].steps where step.state != .done && step.state != .pending {
            guard let child = step.child.flatMap(self.slot(of:)), let values = slots[child].workflow?.values else { continue }
            if let hook = unfinishedHookJob(of: child) {
                throw StoredRefusal(.compensating, ["\(slots[child].id)", "\(slots[hook].id)"]).error
            }
            // The loser of a race is cancelled a moment later.
            let isUnwanted = step.state == .withdrawn && slots[child].isOnBoard && calls.isOnlyCalled(child, by: slot, in: slots)
            if isUnwanted, values.hook != nil, !calls.isAwaitedOnBoard(child, in: slots), !hasWaitingDependant(child) {
                throw StoredRefusal(.compensating, ["\(slots[child].id)"]).error
            }
        }
    }

    /// A job was consumed. If it was the `on_trash` job of a child, that child's caller needn't wait out its hold.
    mutating func wakeHeldCaller(of poster: JobID, compensatedBy hook: Slot) {
        guard let child = slots.find(poster, on: slots[hook].board), let values = slots[child].workflow?.values,
            values.hookJob == slots[hook].id, let caller = values.caller.flatMap({ slot(of: $0.link) }),
            slots[caller].errorRecording.hold != nil, slots[caller].state == .unclaimed, !slots[caller].isReady
        else { return }
        reschedule(caller, to: nil)
    }

    /// A cancelled child has finished after all, so the `on_trash` job of its caller has that to undo. A child with an `on_trash`
    /// of its own stays failed, or its work would be undone twice.
    mutating func passLate(_ result: [UInt8], toCallerOf child: Slot) {
        guard let own = slots[child].workflow?.values, own.hook == nil, let caller = own.caller.flatMap({ slot(of: $0.link) })
        else { return }
        // A caller that has made up for the failure must keep it, so that a restore knows that.
        let position = slots[child].position
        let isOpen = { (step: JobStep) in step.state == .failed && !step.isHandled && step.child?.position == position }
        // The oldest waiting hook undoes it. Any later one would undo it again.
        let getsResult = slots[caller].workflow?.values.hookJobs.getLateResults == true
        for hook in earlierHookJobs(of: caller) where getsResult && isBeforeStart(hook) {
            guard let values = slots[hook].workflow?.values, var steps = values.undone, let at = steps.firstIndex(where: isOpen)
            else { continue }
            steps[at].finishLate(with: result, room: limits.undoBytes - values.undoneBytes - values.entryBytes, at: now)
            return keep(steps, for: hook)
        }
        guard slots[child].state == .trashed, slots[caller].state == .trashed, var values = slots[caller].workflow?.values,
            values.errorRecording != .off, let offset = values.steps.firstIndex(where: isOpen)
        else { return }
        var step = values.steps[offset]
        let room = min(limits.stepBytes, limits.undoBytes - values.undoneBytes) - values.entryBytes
        step.finishLate(with: result, room: room, at: now)
        store(step, at: offset, of: caller, in: &values)
        changeWorkflow(of: caller) { $0 = values }
    }
}

extension JobWorkflow.Values {
    /// To be called before the request's steps are added.
    mutating func noteErrorRecording(of want: StepRequest) {
        guard want.recordsErrors else {
            errorRecording = errorRecording.isRequired ? .required : .off
            return
        }
        for offset in want.handled.compactMap(steps.offset(of:)) where steps[offset].hasFailed { steps[offset].isHandled = true }
        if want.hold != nil || want.steps.contains(where: \.isFailure) {
            if errorRecording == .off { markPassedErrors() }
            // `hold` goes on from the last one.
            if want.hold == nil || errorRecording.hold == nil { errorRecording = .required }
        } else if errorRecording.isRequired {
            errorRecording = .required
        } else if steps.isEmpty {
            errorRecording = .begun
        }
    }

    /// The job's earlier runs didn't say which errors they had handled.
    private mutating func markPassedErrors() {
        let isPassed = steps.passedErrors
        for offset in steps.indices where steps[offset].hasFailed && isPassed(steps[offset]) { steps[offset].isHandled = true }
    }
}

extension StepList {
    func failedAttempts(of name: String) -> Int {
        count { $0.state != .withdrawn && $0.attemptOf?.hasSameBytes(as: name) == true }
    }
}

extension JobStep {
    /// A late child may have stopped early, like a late step. A late error is dropped by the next claim.
    var isReopenedUnlessHandled: Bool { isLate ? kind == .child : hasFailed && !isHandled }

    /// Whether it is an attempt of a step that the restored job will run again, with all its attempts.
    func isRepeatedAttempt(among steps: StepList, reopened: Set<Int>) -> Bool {
        guard let name = attemptOf, state != .withdrawn else { return false }
        return steps.offset(of: name).map { reopened.contains($0) || steps[$0].isLate } ?? true
    }

    fileprivate mutating func finishLate(with result: [UInt8], room: Int, at now: JobTimestamp) {
        let fits = result.count <= room
        settle(as: fits ? .done : .unstored, value: fits ? result : [], at: now)
        isLate = true
        isUnhandled = false
    }

    /// The error stays, for people to read.
    mutating func withdrawAttempt(at now: JobTimestamp) {
        settle(as: .withdrawn, value: value, at: endedOn ?? now)
        order = 0
    }
}
