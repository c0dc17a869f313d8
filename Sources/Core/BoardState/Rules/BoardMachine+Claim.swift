extension BoardMachine {
    /// The slot of a job that can be claimed. Throws `not_found`, or `unclaimable` with the reason.
    @inline(__always)
    func claimable(_ id: JobID, on board: String) throws(JobboardError) -> Slot {
        let slot = try find(id, on: board)
        if slots[slot].isReady || slots[slot].has(.isSetAside) {
            if let policy = boards[slots[slot].board].policy, let pause = policy.pause(of: .claims, slots.name(of: slot)) {
                throw pausedError(slot, pause)
            }
            if slots[slot].extras != nil || !groups.shared.isEmpty, let error = limitedError(slot) { throw error }
            return slot
        }
        let job = slots[slot]
        switch job.state {
        case .claimed:
            let owner = slots.owner(of: slot)
            let end = job.leaseUntil.map { " until \($0)" } ?? ""
            throw JobboardError(
                .unclaimable, "job \(id) is claimed by \(owner ?? "")\(end)", owner: owner, fence: job.fence,
                leaseUntil: job.leaseUntil)
        case .trashed: throw JobboardError(.unclaimable, "job \(id) is trashed", reason: .trashed)
        case .unclaimed where job.lacksDetails:
            throw JobboardError(.unclaimable, "job \(id) is held, since no reachable node has its details", reason: .detailsLost)
        case .unclaimed where job.isDependent: throw JobboardError(.unclaimable, "job \(id) waits for other jobs", reason: .after)
        case .unclaimed where job.isSuspended: throw StoredRefusal(.suspended, ["\(id)"]).error
        case .unclaimed:
            let end = job.notBefore.map { " until \($0)" } ?? ""
            throw JobboardError(.unclaimable, "job \(id) is delayed\(end)", reason: .delayed)
        case .complete: throw JobboardError(.unclaimable, "job \(id) is complete", reason: .complete)
        }
    }

    /// The slot of a job. Throws `not_found`, also if the job is on another board.
    @inline(__always)
    func find(_ id: JobID, on board: String) throws(JobboardError) -> Slot {
        guard let index = boards.indexes[board], let slot = slots.find(id, on: index) else { throw Self.noJob(id, on: board) }
        return slot
    }

    /// `board`: nil for any.
    package static func noJob(_ id: JobID, on board: String?) -> JobboardError {
        JobboardError(.notFound, "there is no job \(id)" + (board.map { " on board \($0)" } ?? ""))
    }

    /// Claims a ready job, with a new fence. `session`: the slot of the session that owns the claim, which then has no lease.
    mutating func take(
        _ slot: Slot, who: String, leaseMilliseconds: UInt32?, session: OwningSlot?, stepSupport: StepSupport,
        events: inout [JobEvent]
    ) {
        if boards[slots[slot].board].flow.groups > 0 { charge(for: slot) }
        if !groups.shared.isEmpty { chargeSharedRates(for: slot) }
        leaveReady(slot)
        if let rare = slots[slot].rare, case .claimed? = rare.values.keyEnd { freeKey(slot) }
        move(slot, from: .unclaimed, to: .claimed)
        lastFence += 1
        if let session {
            slots.claim(slot, by: who, fence: lastFence, until: .session(owningSessions[session].number), at: now)
            owningSessions.claimed(slot, fence: lastFence, by: session)
        } else {
            let until = leaseEnd(slot, leaseMilliseconds)
            slots.claim(slot, by: who, fence: lastFence, until: .lease(until: until), at: now)
            timers.insert(timer(.lease, until, of: slot))
        }
        if format.has(.runningTime) {
            slots[slot].hasClaimStart = true
            listClaim(of: slot, fence: lastFence)
        }
        if stepSupport >= .races { slots[slot].ownerSeesRaces = true }
        if stepSupport == .attempts { slots[slot].ownerKnowsAttempts = true }
        if slots[slot].extras != nil { beginRun(slot) }
        if hasOutput(slot) { voidDrafts(of: slot) }
        slots.bytes += who.utf8.count
        boards[slots[slot].board].lastClaim = now
        emit(.claimed, slot, owner: who, fence: lastFence, into: &events)
    }

    /// The end of a lease that starts now. Its length is the requested one, else the job's own, else the default.
    @inline(__always)
    func leaseEnd(_ slot: Slot, _ asked: UInt32?) -> JobTimestamp {
        now.adding(milliseconds: Int64(asked ?? slots[slot].leaseMilliseconds ?? limits.defaultLeaseMilliseconds))
    }

    /// Claims the first claimable jobs, by priority, the turns of groups, and posting order. Stops before `want.count` if the
    /// answer gets too large.
    mutating func claimNext(_ want: ClaimNext, on board: BoardIndex, session: OwningSlot?, events: inout [JobEvent]) -> Applied {
        if boards[board].flow.setAside > 0 { bringBack(for: want, on: board) }
        guard boards[board].ready > 0 else { return .nothingClaimed }
        if want.isByName, !boards[board].hasNames {
            let isBuilt = !hasManyJobs(board)
            startNames(of: board)
            guard isBuilt else { return .nothingClaimed }
        }
        let limit = claimLimit(want, session)
        var claimed: [Slot] = []
        var bytes = 0
        var skipped = 0
        claiming: for priority in JobPriority.allCases where want.includes(priority) {
            while claimed.count < limit, bytes < limits.claimBytes, let slot = firstReady(for: want, board, priority) {
                if slots[slot].extras != nil, misreads(slot, with: want.stepSupport) {
                    putAside(slot)
                    skipped += 1
                    if skipped < Self.maxSetAside { continue } else { break claiming }
                }
                bytes += answerBytes(of: slot)
                guard claimed.isEmpty || bytes <= limits.maxClaimBytes else { break claiming }
                let lease = want.leaseMilliseconds
                take(
                    slot, who: want.who, leaseMilliseconds: lease, session: session, stepSupport: want.stepSupport,
                    events: &events)
                claimed.append(slot)
            }
        }
        return claimed.isEmpty ? .nothingClaimed : .claimed(claimed[0], Array(claimed.dropFirst()))
    }

    @inline(__always)
    private mutating func firstReady(for want: ClaimNext, _ board: BoardIndex, _ priority: JobPriority) -> Slot? {
        if isAtSharedLimit(board) { return nil }
        guard want.minRank == 0 else { return firstRanked(for: want, board, priority) }
        var slot: Slot?
        if want.names.isEmpty {
            slot = firstUngrouped(want.name, board, priority)
            if boards[board].flow.groups > 0 { slot = nextInTurn(on: board, priority, named: want.name, ungrouped: slot) }
        } else {
            slot = firstReady(among: want.names, board, priority)
        }
        guard let slot, slots[slot].rank > 0 else { return slot }
        return ranked.job(
            for: want, insteadOf: slot, on: boards[board], ready: lanes[lane(of: slot)].ready, slots: slots, groups: groups)
    }

    mutating func firstUngrouped(_ name: String?, _ board: BoardIndex, _ priority: JobPriority) -> Slot? {
        if let name { return firstReady(named: name, in: .names, board, priority) }
        guard boards[board].hasUnpaused else { return lanes[lane(board, priority)].ready.first?.slot }
        return firstReady(named: NameIndex.unpausedName, in: .unpaused, board, priority)
    }

    /// Whether `claimNext` would find a job. It may be false although there is one if the claim goes by an index that does not
    /// exist yet (`needsNameIndex`) or is incomplete (`isBuildingIndex`).
    package func hasClaimable(_ want: ClaimNext) -> Bool {
        guard let board = boards.indexes[want.board], boards[board].ready + boards[board].flow.setAside > 0 else { return false }
        if let policy = boards[board].policy, policy.stopsClaims(of: want.name) { return false }
        guard want.names.isEmpty else { return want.names.contains { hasClaimable(want.narrowed(to: $0)) } }
        if firstAside(for: want, on: board) != nil { return true }
        if isAtSharedLimit(board) { return false }
        for priority in JobPriority.allCases where want.includes(priority) {
            if boards[board].flow.groups > 0 {
                if want.minRank > 0 {
                    let first = ranked.firstInGroups(
                        for: want, on: board, priority, policy: boards[board].policy, slots: slots, groups: groups,
                        most: limits.pageScan)
                    if first != nil { return true }
                } else if openGroup(on: board, priority, named: want.name) != nil {
                    return true
                }
            }
            let first: Slot? =
                if let name = want.name {
                    boards[board].names?.first(name, priority)?.slot
                } else if boards[board].hasUnpaused {
                    boards[board].unpaused?.first(NameIndex.unpausedName, priority)?.slot
                } else {
                    lanes[lane(board, priority)].ready.first?.slot
                }
            if let first, want.minRank == 0 || slots[first].rank >= want.minRank { return true }
        }
        return false
    }

    /// Whether the claim has to be applied to find out if there is a job for it.
    package func mayClaim(_ want: ClaimNext) -> Bool {
        hasClaimable(want) || needsNameIndex(want) || isBuildingIndex(for: want)
    }
}

extension ClaimNext {
    /// This claim, restricted to one of its `names`.
    func narrowed(to name: String) -> ClaimNext {
        var want = self
        want.name = name
        want.names = []
        return want
    }

    func includes(_ priority: JobPriority) -> Bool {
        priorities.isEmpty || priorities.contains(priority)
    }
}
