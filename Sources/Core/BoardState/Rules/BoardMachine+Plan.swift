/// The one decision about each command, for the leader before it logs the command and for every node that applies it.
extension BoardMachine {
    /// Throws the refusal. `isChecked`: see `apply`.
    @inline(__always)
    func plan(_ call: SessionCommand, isChecked: Bool) throws(JobboardError) -> Plan {
        if !isChecked, call.command.needsSession { try validator.check(call.command) }
        return try plan(checked: call.command, in: call.session)
    }

    /// `session`: the number of the session that the command came in.
    func plan(checked command: Command, in session: UInt64) throws(JobboardError) -> Plan {
        switch command {
        case .post(let board, let jobs): return try planPost(jobs, on: board)
        case .claim(let board, let id, let who, let lease, let key, let stepSupport):
            let session = try sessionToOwn(key)
            let slot = try claimable(id, on: board)
            if misreads(slot, with: stepSupport) {
                guard !slots[slot].errorRecording.isRequired else { throw StoredRefusal(.needsAttempts, ["\(id)"]).error }
                throw StoredRefusal(stepSupport == .steps ? .needsRaces : .hidesSteps, ["\(id)"]).error
            }
            return .claim(slot, who: who, leaseMilliseconds: lease, session, stepSupport)
        case .claimNext(let want):
            let session = try sessionToOwn(want.session)
            guard let board = boards.indexes[want.board], boards[board].policy?.stopsClaims(of: want.name) != true else {
                return .noOp(.claimed([]))
            }
            return .claimNext(want, board, session)
        case .extend(let credential, let lease, let progress, let checkpoint):
            return .extend(try held(credential), leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint)
        case .abandon(let credential, let delay, let failure):
            return .abandon(try held(credential), delayMilliseconds: delay, failure: failure)
        case .abandonUnstarted(let credential, let delay):
            return .abandonUnstarted(try held(credential), delayMilliseconds: delay)
        case .refuse(var error):
            // The log has its text alone.
            error.stored = nil
            throw error
        case .exchange: preconditionFailure("an exchange has a plan for each operation")
        case .consume(let credential, let result, let followUps):
            if let job = consumedBefore(credential, followUps) { return .noOp(.changed(job)) }
            let slot = try held(credential)
            if slots[slot].extras != nil { try checkRoomForSuccessor(of: slot) }
            let steps = followUps.isEmpty ? [] : try plan(followUps, on: boardName(of: slot), leaving: slot)
            if !steps.isEmpty { try checkBytes(ofFollowUps: followUps, steps, leaving: slot) }
            return .consume(slot, result: result, followUps: followUps, steps)
        case .trash(let credential, let reason): return .trash(try trashable(credential), reason: reason)
        case .restore(let board, let id): return .restore(try restorable(id, on: board))
        case .revive(let board, let id): return .revive(try restorable(id, on: board))
        case .cancel(let board, let id): return .cancel(try cancellable(id, on: board))
        case .purge(let board, let id): return .purge(try purgeable(id, on: board))
        case .purgeFinished(let board, let job): return try planPurge(of: job, on: board)
        case .planArchive(let part, let plan):
            let isKnown = format.has(plan.needsFormatFive ? .purgeLedger : .archive)
            let fits = isKnown && plan.isPossible(before: lastPosition + 1)
            return fits && plan.first >= archive[part]?.first ?? 0 ? .planArchive(part, plan) : .noOp(.done)
        case .set(let board, let id, let changes): return .set(try changeable(id, on: board), changes)
        case .release(let board, let id, let reason, let toTrash):
            return .release(try claimed(id, on: board), reason: reason, toTrash: toTrash)

        case .pause(let want):
            try checkPausable(want)
            return .pause(want)
        case .resume(let board, let name, let flow):
            return try resumable(board, name: name, flow).map { .resume($0, $1, flow) } ?? .noOp(.done)
        case .configure(let board, let settings, let resets):
            let new = try settingsToBe(of: board, settings, resets: resets)
            return new == currentSettings(of: board) ? .noOp(.done) : .configure(board, new)
        case .startBulk(let want): return .startBulk(want, try boardForBulk(want))
        case .cancelBulk(let id):
            guard let operation = bulk[id] else { throw BulkOperation.forgotten(id) }
            return operation.isRunning ? .cancelBulk(operation) : .noOp(.bulk(withLosses(operation)))
        case .stepBulk(let id, let changes):
            guard let operation = bulk[id], operation.isRunning else { return .noOp(.done) }
            return .stepBulk(operation, changes: changes)
        case .stepStoredPurge(let step): return operation(of: step).map { .stepStoredPurge($0, step) } ?? .noOp(.done)
        case .moveResults(let jobs): return .moveResults(jobs)
        case .holdJobs(let holds): return .holdJobs(holds)
        case .prolongClaims(let milliseconds): return .prolongClaims(milliseconds: Int64(milliseconds))
        case .flow(let board, let command): return try plan(command, on: board)
        case .workflow(let command): return try plan(command)
        case .stepSchedule(let step): return schedule(of: step).map { .stepSchedule($0, step) } ?? .noOp(.done)

        case .openSession(let key, let ttl): return try planSession(key, ttlMilliseconds: ttl, in: session)
        case .closeSession: return .closeSession(try sessionSlot(of: session))
        case .openOwningSession(let key, let who, let ttl, let principal):
            return try planOwningSession(key, who: who, ttlMilliseconds: ttl, principal: principal)
        case .closeOwningSession(let key):
            return owningSessions.slot(of: key).map { .closeOwningSession($0) } ?? .noOp(.sessionClosed)
        case .expireSession(let number):
            guard let slot = owningSessions.slot(of: number) else { throw Self.owningSessionExpired }
            return .expireOwningSession(slot)
        case .register(let entity, let key):
            let (slot, old) = try registrable(entity, key)
            return old?.content == entity ? .noOp(.sessionOpened(owningSessions[slot].number)) : .register(entity, slot)
        }
    }

    private func plan(_ command: FlowCommand, on board: String) throws(JobboardError) -> Plan {
        switch command {
        case .setGroup(let pattern, let policy, let resets) where policy.together:
            return try planSharedLimit(policy, for: pattern, on: board, resets: resets)
        case .setGroup(let pattern, let policy, let resets): return try planRule(policy, for: pattern, on: board, resets: resets)
        case .deleteGroup(let pattern): return try planDeletion(ofRule: pattern, on: board)
        case .deleteSharedLimit(let pattern): return try planDeletion(ofSharedLimit: pattern, on: board)
        case .pauseGroup(let group, let reason, let until, let milliseconds):
            let end = milliseconds.map { now.adding(milliseconds: Int64(clamping: $0)) } ?? until
            return try planPause(GroupPause(reason: reason, until: end), of: group, on: board)
        case .resumeGroup(let group): return planResume(of: group, on: board)
        case .setSchedule(let schedule):
            return try isChange(schedule, on: board) ? .setSchedule(schedule, on: board) : .noOp(.done)
        case .deleteSchedule(let name): return .deleteSchedule(try knownSchedule(name, on: board).key)
        case .pauseSchedule(let name, let isPaused):
            let (key, status) = try knownSchedule(name, on: board)
            return status.isPaused == isPaused ? .noOp(.done) : .pauseSchedule(key, isPaused: isPaused)
        case .runSchedule(let name):
            let (key, job) = try manualRun(of: name, on: board)
            return .runSchedule(key, job)
        }
    }

    /// It can't throw, so a refused command never changes anything.
    mutating func commit(_ plan: consuming Plan, events: inout [JobEvent]) -> Applied {
        switch consume plan {
        case .noOp(let outcome): return .other(outcome)
        case .postNew(let jobs, let board): return post(new: jobs, on: board, events: &events)
        case .post(let jobs, let steps, let board): return post(jobs, steps, on: board, events: &events)
        case .claim(let slot, let who, let lease, let session, let stepSupport):
            if !slots[slot].isReady { bringBack(slot) }
            take(slot, who: who, leaseMilliseconds: lease, session: session, stepSupport: stepSupport, events: &events)
            return .claimed(slot, [])
        case .claimNext(let want, let board, let session): return claimNext(want, on: board, session: session, events: &events)
        case .atMostOnce(let slot, let lease, let progress, let checkpoint):
            set(.isLastClaim, true, of: slot)
            return commit(.extend(slot, leaseMilliseconds: lease, progress: progress, checkpoint: checkpoint), events: &events)
        case .extend(let slot, let lease, let progress, let checkpoint):
            if let checkpoint { changeExtras(of: slot) { $0.checkpoint = checkpoint.isEmpty ? nil : checkpoint } }
            return .changed(extend(slot, leaseMilliseconds: lease, progress: progress, events: &events))
        case .abandon(let slot, let delay, let failure):
            return .changed(abandon(slot, delayMilliseconds: delay, failure: failure, events: &events))
        case .abandonUnstarted(let slot, let delay):
            return .changed(abandon(slot, delayMilliseconds: delay, failure: nil, isUnstarted: true, events: &events))
        case .consume(let slot, let result, let followUps, let steps):
            return .changed(consume(slot, result: result, followUps: followUps, steps, events: &events))
        case .trash(let slot, let reason): return .changed(trash(slot, because: reason, into: &events))
        case .restore(let slot): return .changed(restore(slot, into: &events))
        case .revive(let slot): return .changed(revive(slot, into: &events))
        case .cancel(let slot): return .changed(cancel(slot, into: &events))
        case .purge(let slot): return .changed(purge(slot, byID: true, into: &events))
        case .purgeFinished(let job): return .changed(purge(job, into: &events))
        case .planArchive(let part, let plan): adopt(plan, for: part)
        case .moveResults(let jobs): moveResults(of: jobs)
        case .holdJobs(let holds): carryOut(holds, into: &events)
        case .prolongClaims(let milliseconds): prolongClaims(by: milliseconds)
        case .set(let slot, let changes): return .changed(change(slot, changes, into: &events))
        case .release(let slot, let reason, let toTrash):
            return .changed(release(slot, because: reason, toTrash: toTrash, into: &events))

        case .record(let recording): return .changed(record(recording, into: &events))
        case .signal(let slot, let signal, let wait): return .changed(deliver(signal, to: slot, wait: wait, into: &events))
        case .send(let want, let signal, let slot, let wait): return send(want, signal, to: slot, wait: wait, into: &events)
        case .emit(let slot, let want, let total, let opensGap): append(want, to: slot, total: total, opensGap: opensGap)
        case .returnSignals(let slot, let unread): return .changed(returnSignals(unread, of: slot))
        case .accept(let slot, let mark): return .changed(accept(slot, with: mark, into: &events))
        case .restoreSteps(let slot, let reset, let revives):
            return .changed(restore(slot, reset, revives: revives, into: &events))
        case .continueWith(let slot, let details, let unread, let recordsErrors):
            return .changed(continueJob(slot, with: details, unread: unread, recordsErrors: recordsErrors, into: &events))
        case .windUp(let slot, let steps, let hasEnded, let result):
            if let result { passLate(result, toCallerOf: slot) }
            return .changed(windUp(slot, steps, hasEnded: hasEnded, into: &events))
        case .pause(let want): pause(want, into: &events)
        case .resume(let board, let pause, let flow): resume(board, pause, flow, into: &events)
        case .configure(let board, let settings): configure(board, settings, into: &events)
        case .startBulk(let want, let board): return .other(.bulk(startBulk(want, on: board, into: &events)))
        case .cancelBulk(let operation): return .other(.bulk(cancelBulk(operation, into: &events)))
        case .stepBulk(let operation, let changes): stepBulk(operation, changes: changes, into: &events)
        case .stepStoredPurge(let operation, let step): apply(step, to: operation, into: &events)
        case .setGroupRule(let policy, let board, let pattern): setRule(policy, for: pattern, on: board, into: &events)
        case .setSharedLimit(let policy, let board, let pattern): setSharedLimit(policy, for: pattern, on: board, into: &events)
        case .pauseGroup(let group, let board, let new): pause(group: group, on: board, new, into: &events)
        case .resumeGroup(let index): resume(group: index, into: &events)
        case .setSchedule(let schedule, let board): set(schedule, on: board, into: &events)
        case .deleteSchedule(let key): delete(schedule: key, into: &events)
        case .pauseSchedule(let key, let isPaused): pause(schedule: key, isPaused, into: &events)
        case .runSchedule(let key, let job): return .posted(runNow(job, of: key, into: &events), [])
        case .stepSchedule(let key, let step): apply(step, to: key, into: &events)

        case .openSession(let key, let ttl): return .other(.sessionOpened(openSession(key, ttlMilliseconds: ttl)))
        case .renewSession(let slot):
            sessions.touch(slot, now: now)
            rearmSession(slot)
            return .other(.sessionOpened(sessions[slot].id))
        case .closeSession(let slot):
            closeSession(slot)
            return .other(.sessionClosed)
        case .openOwningSession(let key, let who, let ttl, let principal):
            return .other(openOwningSession(key, who: who, ttlMilliseconds: ttl, principal: principal))
        case .closeOwningSession(let slot): return .other(closeOwningSession(slot, events: &events))
        case .expireOwningSession(let slot): return .other(expireOwningSession(slot, events: &events))
        case .register(let entity, let slot): return .other(register(entity, in: slot))
        }
        return .other(.done)
    }
}

extension Command {
    /// Whether it is numbered by a session. The others have no idempotency key, and no answer to them is kept.
    var needsSession: Bool { if case .openSession = self { false } else { !isInternal } }
}
