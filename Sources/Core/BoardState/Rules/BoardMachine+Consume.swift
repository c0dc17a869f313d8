/// The end of a job, and the follow-ups that are posted with it.
extension BoardMachine {
    /// The answer, if the job is remembered as consumed under this very claim. So a worker that lost the answer can consume
    /// again, in any session. Without a fence the claim can't be recognised. The follow-ups must be the same: others would seem
    /// to be posted.
    @inline(__always)
    func consumedBefore(_ credential: ClaimCredential, _ followUps: [NewJob]) -> Job? {
        guard let fence = credential.fence, let board = boards.indexes[credential.board],
            let slot = slots.find(credential.job, on: board),
            slots[slot].state == .complete, slots[slot].fence == fence, slots.owner(of: slot) == credential.who,
            let posted = postedBefore(followUps, with: slot)
        else { return nil }
        return job(in: slot).consumed(with: posted)
    }

    /// The jobs that a repeated consume gets for its follow-ups; nil if one of them was not posted. What became of them since
    /// makes no difference if the follow-ups are those of the first consume.
    private func postedBefore(_ followUps: [NewJob], with slot: Slot) -> [JobID]? {
        guard !followUps.isEmpty else { return [] }
        let name = boardName(of: slot)
        let board = slots[slot].board
        if let posted = slots[slot].rare?.values.followUps, posted.jobs.count == followUps.count,
            posted.content == followUps.content(on: name)
        {
            return posted.jobs
        }
        var posted: [JobID] = []
        for job in followUps {
            if let other = slots.find(job.id, on: board), slots[other].content != job.content(on: name) { return nil }
            guard let id = known(job, on: board) else { return nil }
            posted.append(id)
        }
        return posted
    }

    /// The job that a post of this one would find, by its id or its key, to post nothing. Does not compare contents.
    func known(_ job: NewJob, on board: BoardIndex) -> JobID? {
        if slots.find(job.id, on: board) != nil { return job.id }
        guard let key = job.key, job.onConflict == .same else { return nil }
        return switch holder(of: key, on: board) {
        case .job(let slot)?: mayMerge(job, intoJobNamed: slots.name(of: slot)) ? slots[slot].id : nil
        case .gone(let id)?: id
        case nil: nil
        }
    }

    /// Removes the job from the board for good and posts its follow-ups to the same board. The job is remembered with its result
    /// but without its details; the answer has neither. `steps`: what was planned for the follow-ups.
    mutating func consume(
        _ slot: Slot, result: [UInt8]?, followUps: [NewJob], _ steps: [PostStep], events: inout [JobEvent]
    ) -> Job {
        let board = slots[slot].board
        let name = boardName(of: slot)
        let posted = followUps.isEmpty ? [] : ids(after: steps, followUps, on: name)
        let holders = followUps.isEmpty ? [:] : keyHolders(steps, followUps, on: name)
        let work = slots[slot].extras
        endClaim(slot, to: .complete)
        if work?.values.workflow != nil { endWorkflow(of: slot, into: &events) }
        disarmExpiry(slot)
        freeKey(slot)
        emit(.consumed, slot, owner: slots.owner(of: slot), fence: slots[slot].fence, into: &events)
        let lane = lane(of: slot)
        lanes[lane].onBoard.remove(ordered(slot))
        let details = slots.takeDetails(of: slot)
        if let result { changeRare(of: slot) { $0.result = result } }
        if !posted.isEmpty {
            let content = followUps.content(on: name)
            changeRare(of: slot) { $0.followUps = FollowUps(jobs: posted, content: content) }
        }
        let job = job(in: slot)
        if finished != nil { keepOnDisk(job, details: details, work: work, slot) }
        if slots[slot].extras != nil { note(.complete, of: slot) }
        lanes[lane].complete.insert(ordered(slot))
        if calls.hasPending { settleCalls(of: slot, into: &events) }
        if let poster = work?.values.parents?.poster { wakeHeldCaller(of: poster.id, compensatedBy: slot) }
        // Insert the follow-ups before old jobs are forgotten, so that the board is not dropped in between.
        for index in steps.indices where steps[index].hasEffect {
            if steps[index].isNew {
                _ = insert(followUps[index], on: board, descendingFrom: slot, holders: holders, events: &events)
            } else {
                _ = carryOut(steps[index], followUps[index], on: name, [], &events)
            }
        }
        let successor = work?.values.workflow.flatMap { passOnSignals(of: $0.values, from: slot, into: &events) }
        if successor != nil || hasOutput(slot) { endOutput(of: slot, successor: successor) }
        if work != nil { wakeNewerVersion(after: slot) }
        remember(slot)
        return job.rare == nil ? job : job.consumed(with: posted)
    }

    /// The jobs that a planned post will be answered with.
    func ids(after steps: [PostStep], _ jobs: [NewJob], on board: String) -> [JobID] {
        var ids: [JobID] = []
        ids.reserveCapacity(steps.count)
        for (step, job) in zip(steps, jobs) {
            switch step {
            case .new: ids.append(job.id)
            case .known(let slot), .replace(let slot), .delay(let slot): ids.append(slots[slot].id)
            case .same(let earlier), .amend(let earlier, _): ids.append(ids[earlier])
            case .gone: ids.append(goneJob(for: job, on: board).id)
            }
        }
        return ids
    }
}

extension Job {
    /// The job as the answer to a consume: without details and result, but with the follow-ups.
    func consumed(with followUps: [JobID]) -> Job {
        var job = withoutBody
        if !followUps.isEmpty { job.changeRare { $0.followUps = FollowUps(jobs: followUps) } }
        return job
    }
}
