/// Says why a job is not running, or why a claim gets nothing, for `jobboard explain`.
///
/// Don't keep an explainer while its machine changes: the tables would be copied.
package struct Explainer {
    let machine: BoardMachine
    // The machine's tables that nearly every answer reads.
    let slots: JobSlots
    let boards: BoardTable
    let groups: GroupTable

    package init(_ machine: BoardMachine) {
        self.machine = machine
        slots = machine.slots
        boards = machine.boards
        groups = machine.groups
    }

    /// Why a job is not running; nil if there is no such job. The caller, who knows which claims wait, completes it with
    /// `JobExplanation.add(waitingClaims:)`. `hasWorker`: whether a claim waits that would get this descendant.
    package func explain(_ id: JobID, on board: String, hasWorker: (Job) -> Bool = { _ in true }) -> JobExplanation? {
        guard let index = boards.indexes[board], let slot = slots.find(id, on: index) else { return nil }
        let job = slots[slot]
        var explanation = JobExplanation(reasons: [], lastClaim: boards[index].lastClaim)
        switch job.state {
        case .unclaimed:
            explanation.reasons = dependencyReasons(of: slot) + workflowReasons(of: slot)
            if job.lacksDetails { explanation.reasons.insert(WaitReason(.detailsLost), at: 0) }
            if let hold = job.errorRecording.hold {
                var held = WaitReason(
                    .held, until: job.isReady ? nil : job.notBefore, failures: Int(hold.count), text: hold.reason)
                held.since = hold.since
                explanation.reasons.append(held)
            } else if machine.waitsForOlderVersions(slot) {
                explanation.reasons.append(WaitReason(.olderVersion))
                explanation.reasons[explanation.reasons.count - 1].waitsFor = machine.olderVersions(of: slot).map { slots[$0].id }
            } else if !job.isReady, !job.isBlocked || job.notBefore ?? machine.now > machine.now {
                explanation.reasons.append(delay(of: slot))
            }
            explanation.reasons += pauses(of: slots.name(of: slot), on: index) + machine.groupReasons(of: slot)
            (explanation.ahead, explanation.isAheadExact) = jobsAhead(of: slot, index)
        case .claimed:
            explanation.reasons = [
                WaitReason(.claimed, until: job.leaseUntil, owner: slots.owner(of: slot), fence: job.fence, session: job.session)
            ]
        case .complete: explanation.reasons = [WaitReason(.complete)]
        case .trashed: explanation.reasons = [WaitReason(.trashed, text: job.lastFailure)]
        }
        if job.extras != nil, job.isOnBoard { explanation.reasons += obstacles(of: slot, hasWorker: hasWorker) }
        explanation.reasons += conversationReasons(of: slot)
        if !job.isOnBoard { explanation.purgeWarnings = purgeWarnings(of: slot) }
        if job.state == .trashed {
            var search = FamilySearch()
            explanation.restoreWarnings = restoreWarnings(of: slot, search: &search)
        }
        return explanation
    }

    /// What a claim of one job would get now, and if nothing, why. Examines at most `pageScan` jobs and as many timers.
    package func explain(_ want: ClaimNext) -> ClaimExplanation {
        guard let index = boards.indexes[want.board] else { return ClaimExplanation(reasons: [WaitReason(.noJobs)]) }
        let board = boards[index]
        var explanation = ClaimExplanation(reasons: pauses(of: want.name, on: index), lastClaim: board.lastClaim)
        if let shared = groups.shared[index] { explanation.reasons += machine.reasons(under: shared.wholeBoard, on: index) }
        let limited = machine.limitedCount(on: index)
        if explanation.reasons.isEmpty {
            (explanation.job, explanation.isComplete) = firstClaimable(want, index)
            if explanation.job != nil { return explanation }
            if want.name == nil, board.unpaused != nil { explanation.reasons.append(WaitReason(.paused)) }
            // A claim that takes any job leaves only those with a paused name.
            let takesAny = want.name == nil && want.priorities.isEmpty
            if board.ready > limited, !takesAny, explanation.isComplete {
                explanation.reasons.append(WaitReason(.otherJobs, jobs: board.ready - limited))
            }
        }
        if limited > 0 { explanation.reasons.append(WaitReason(.groupLimit, jobs: limited)) }
        if board.flow.dependent > 0 { explanation.reasons.append(WaitReason(.after, jobs: board.flow.dependent)) }
        if board.flow.suspended > 0 { explanation.reasons.append(WaitReason(.suspended, jobs: board.flow.suspended)) }
        if board.flow.setAside > 0 { explanation.reasons.append(WaitReason(.needsNewerWorker, jobs: board.flow.setAside)) }
        let held = machine.heldCount(on: index)
        if held > 0 { explanation.reasons.append(WaitReason(.detailsLost, jobs: held)) }
        let delayed =
            board.counts.unclaimed - board.ready - board.flow.dependent - board.flow.suspended - board.flow.setAside - held
        if delayed > 0 { explanation.reasons.append(WaitReason(.delayed, until: firstDelayEnd(index), jobs: delayed)) }
        if board.counts.claimed > 0 { explanation.reasons.append(WaitReason(.claimed, jobs: board.counts.claimed)) }
        if explanation.reasons.isEmpty, explanation.isComplete { explanation.reasons = [WaitReason(.noJobs)] }
        return explanation
    }

    private func dependencyReasons(of slot: Slot) -> [WaitReason] {
        guard let values = slots[slot].extras?.values else { return [] }
        var reasons: [WaitReason] = []
        if !values.after.isEmpty {
            reasons.append(WaitReason(.after))
            reasons[0].waitsFor = values.after.map(\.id)
        }
        if let name = values.afterGroup, let index = groups.find(name, on: slots[slot].board) {
            var reason = WaitReason(.after, text: name, jobs: groups[index].jobCount)
            reason.waitsFor = machine.ids(of: groups[index].unclaimed ?? groups[index].claimed, withInherited: false)
            reasons.append(reason)
        }
        return reasons
    }

    /// The pauses that keep all jobs of a board, or those of one name, from being claimed: at most two.
    func pauses(of name: String?, on board: BoardIndex) -> [WaitReason] {
        let pauses = boards[board].policy?.values.pauses ?? []
        return pauses.filter { $0.flow.contains(.claims) && ($0.name == nil || $0.name == name) }
            .map { WaitReason(.paused, until: $0.until, text: $0.reason) }
    }

    /// Why an unclaimed job is not ready. The pause after a failure has a fixed length, by which it is told from a delay.
    private func delay(of slot: Slot) -> WaitReason {
        let job = slots[slot]
        if machine.waitsForCancelledRun(slot) { return WaitReason(.cancelledRun, until: job.notBefore) }
        for count in [job.counted.failures, job.counted.lostClaims] where count > 0 {
            let pause = Int64(machine.backoffMilliseconds(slot, failures: count))
            guard job.lastModified.adding(milliseconds: pause) == job.notBefore else { continue }
            return WaitReason(.backoff, until: job.notBefore, failures: Int(count))
        }
        return WaitReason(.delayed, until: job.notBefore)
    }

    /// How many ready jobs a claim of any job takes before this one, and whether the number is exact. Since groups take turns,
    /// only those of the job's own group are certain.
    private func jobsAhead(of slot: Slot, _ board: BoardIndex) -> (count: Int, isExact: Bool) {
        let job = slots[slot]
        if let index = machine.group(of: slot) {
            guard case .several(let queue)? = groups.queue(machine.queueKey(of: slot, in: index))?.jobs else { return (0, false) }
            let before = NamedEntry(position: job.place - 1, slot: slot, priority: job.priority)
            return (queue.count(before: queue.location(after: before), pages: machine.limits.pageScan).count, false)
        }
        var higher = 0
        for priority in JobPriority.allCases where priority < job.priority {
            higher += machine.lanes[machine.lane(board, priority)].ready.count
        }
        let ready = machine.lanes[machine.lane(of: slot)].ready
        let (count, isExact) = machine.ranked.count(before: job, on: boards[board], ready: ready, pages: machine.limits.pageScan)
        return (higher + count, isExact && boards[board].flow.groups == 0)
    }

    /// The first claimable job that fits, and whether all were examined.
    private func firstClaimable(_ want: ClaimNext, _ board: BoardIndex) -> (job: Job?, isComplete: Bool) {
        let paused = boards[board].policy?.unclaimableNames ?? []
        let isByRank = machine.ranked.goesByRank(want, on: boards[board], at: board)
        var left = machine.limits.pageScan
        for priority in JobPriority.allCases where want.includes(priority) {
            let order = machine.lanes[machine.lane(board, priority)].ready
            var location = order.start
            var found = nil as Slot?
            // The indexes may be incomplete, so an older job with a lower rank is looked for here.
            while found.map({ slots[$0].rank > 0 && !isByRank }) ?? true, left > 0, let ready = order.element(from: &location) {
                let name = slots.name(of: ready.slot)
                location.moveOn()
                left -= 1
                guard want.name == nil ? !paused.contains(name) : name == want.name else { continue }
                if slots[ready.slot].turn < found.map({ slots[$0].turn }) ?? .max { found = ready.slot }
                if slots[ready.slot].rank == 0 { break }
            }
            if let turn = machine.groupInTurn(on: board, priority, named: want.name) {
                found = machine.job(of: turn, named: want.name, or: found)
            }
            if var found {
                if slots[found].rank > 0 {
                    found = machine.ranked.job(
                        for: want, insteadOf: found, on: boards[board], ready: order, slots: slots, groups: groups)
                }
                return (machine.job(in: found), true)
            }
            if order.element(from: &location) != nil { return (nil, false) }
        }
        return (nil, true)
    }

    /// When the first of a board's delayed jobs can be claimed; nil if its timer is not among the first ones.
    private func firstDelayEnd(_ board: BoardIndex) -> JobTimestamp? {
        var location = machine.timers.start
        for _ in 0..<machine.limits.pageScan {
            guard let timer = machine.timers.element(from: &location) else { return nil }
            if case .job(let slot, .delay) = timer.owner, slots[slot].board == board {
                return JobTimestamp(milliseconds: timer.deadline)
            }
            location.moveOn()
        }
        return nil
    }
}

extension JobExplanation {
    /// Adds how many claims that would get the job wait at the leader.
    package mutating func add(waitingClaims: Int) {
        self.waitingClaims = waitingClaims
        if ahead != nil, waitingClaims == 0 { reasons.append(WaitReason(.noClaimWaits)) }
    }
}
