/// Jobs that other jobs call. A child's end settles its callers' steps.
extension BoardMachine {
    /// What a request does for its calls, in their order.
    struct Calls {
        enum Call {
            /// The next one of `jobs`.
            case post(isDetached: Bool)
            /// The child of a reopened step, which is restored if it is in the trash.
            case again(Slot)
        }

        var all: [Call] = []
        var jobs: [NewJob] = []
        var steps: [PostStep] = []
    }

    /// A job that a step has called.
    enum Child {
        case job(Slot)
        /// A key's holder that the board has forgotten.
        case gone(Job)
    }

    func planCalls(of recording: Recording) throws(JobboardError) -> Calls {
        var planned = Calls()
        let slot = recording.slot
        let board = recording.want.boardOfChildren
        let moved = movedChildren(of: recording)
        for (index, (new, own)) in recording.steps.enumerated() {
            guard case .child(let job, let isDetached) = new.action else { continue }
            let offset: Int? = moved[index] ?? own.flatMap { moved.values.contains($0) ? nil : $0 }
            if let earlier = offset.flatMap({ slots[slot].steps[$0].child }), earlier.board == board,
                let child = self.slot(of: earlier), slots[child].state != .trashed || mayCallAgain(child, from: slot)
            {
                planned.all.append(.again(child))
            } else {
                planned.all.append(.post(isDetached: isDetached))
                planned.jobs.append(job)
            }
        }
        guard !planned.all.isEmpty else { return planned }
        let isOwnBoard = recording.want.childBoard == nil
        let hasCaller = isOwnBoard || format.has(.ranks) && lineage(of: slot).contains { boardName(of: $0) == board }
        planned.steps = try plan(planned.jobs, on: board, leaving: nil, caller: hasCaller ? slot : nil)
        // On its own board, a child continues work that was accepted, like a follow-up.
        if !isOwnBoard { try checkNotPaused(planned.steps, planned.jobs, on: board) }
        try checkJoins(of: planned, by: slot)
        for job in planned.jobs where job.onConflict == .supersede {
            guard let key = job.key, let index = boards.indexes[board], case .job(let old)? = holder(of: key, on: index),
                lineage(of: slot).contains(old)
            else { continue }
            throw StoredRefusal(.callsItself, ["\(slots[old].id)"]).error
        }
        try checkBytes(ofChildren: planned.jobs, planned.steps, on: board) {
            1 + lineage(of: slot).count(where: { slots[$0].workflow?.values.caller != nil })
        }
        return planned
    }

    /// For each member of a race whose child was another reopened member's: the offset of that step.
    private func movedChildren(of recording: Recording) -> [Int: Int] {
        guard recording.want.isRace, format.has(.movedChildren) else { return [:] }
        let old = slots[recording.slot].steps
        func digest(at offset: Int?) -> UInt64 { offset.map { old[$0].kind == .child ? old[$0].digest : 0 } ?? 0 }
        var left: [UInt64: [Int]] = [:]
        for case (let new, let offset?) in recording.steps.reversed() where ![0, new.digest].contains(digest(at: offset)) {
            left[digest(at: offset), default: []].append(offset)
        }
        var moved: [Int: Int] = [:]
        for (index, (new, own)) in recording.steps.enumerated() where new.child != nil && new.digest != digest(at: own) {
            moved[index] = left[new.digest]?.popLast()
        }
        return moved
    }

    func mayCallAgain(_ child: Slot, from caller: Slot) -> Bool {
        slots[child].workflow?.values.caller?.link.position == slots[caller].position && holderOfLostKey(child) == nil
    }

    /// Checks the calls of jobs that exist already.
    private func checkJoins(of planned: Calls, by caller: Slot) throws(JobboardError) {
        let joined =
            planned.steps.compactMap(\.slot) + planned.all.compactMap { if case .again(let slot) = $0 { slot } else { nil } }
        guard !joined.isEmpty else { return }
        let lineage = lineage(of: caller)
        for slot in joined where slots[slot].isOnBoard {
            guard !lineage.contains(slot) else { throw StoredRefusal(.callsItself, ["\(slots[slot].id)"]).error }
            guard calls.pendingCount(of: slots[slot]) < limits.callers else {
                throw StoredRefusal(.tooManyCallers, ["\(slots[slot].id)", "\(limits.callers)"]).error
            }
        }
    }

    /// The job, its caller, and so on, as far as they are in memory.
    func lineage(of slot: Slot) -> [Slot] {
        Array(sequence(first: slot) { caller(of: $0) }.prefix(Int(JobCaller.longestLead)))
    }

    /// The job that has posted this child, if it is in memory.
    func caller(of child: Slot) -> Slot? { slots[child].workflow?.values.caller.flatMap { slot(of: $0.link) } }

    func slot(of link: JobLink) -> Slot? {
        boards.indexes[link.board].flatMap { slots.find(link.id, on: $0) }.flatMap {
            slots[$0].position == link.position ? $0 : nil
        }
    }

    func link(to slot: Slot) -> JobLink {
        JobLink(board: boardName(of: slot), id: slots[slot].id, position: slots[slot].position)
    }

    /// Posts or restores the children, and returns one for each call.
    mutating func carryOut(_ planned: Calls, of caller: Slot, on board: String, into events: inout [JobEvent]) -> [Child] {
        guard !planned.all.isEmpty else { return [] }
        var posted = post(planned, of: caller, on: board, into: &events)[...]
        let children: [Child] = planned.all.map { call in
            guard case .again(let slot) = call else { return posted.removeFirst() }
            // A job of this request may have taken its key.
            if slots[slot].state == .trashed, holderOfLostKey(slot) == nil {
                _ = restore(slot, slots[slot].hasFiredHook ? .afresh : .keepSteps, revives: true, into: &events)
            }
            return .job(slot)
        }
        for case .job(let slot) in children { promote(slot, to: RankedJobs.rankOfChildren(of: slots[caller], format: format)) }
        return children
    }

    private mutating func post(_ planned: Calls, of caller: Slot, on board: String, into events: inout [JobEvent]) -> [Child] {
        let jobs = planned.jobs
        let steps = planned.steps
        let ids = ids(after: steps, jobs, on: board)
        let holders = keyHolders(steps, jobs, on: board)
        let detached = planned.all.compactMap { if case .post(let isDetached) = $0 { isDetached } else { nil } }
        let lineage = lineage(of: caller).filter { boardName(of: $0) == board }
        return jobs.indices.map { index in
            let job = jobs[index]
            if case .gone = steps[index] { return .gone(goneJob(for: job, on: board)) }
            if steps[index].isNew {
                let lead = lineage.filter { job.group.map(slots[$0].isInGroup) == true }.map { slots[$0].lead + 1 }.max()
                let calledBy = JobCaller(
                    link(to: caller), isDetached: detached[index], lead: min(lead ?? 0, JobCaller.longestLead))
                let rank = RankedJobs.rankOfChildren(of: slots[caller], format: format)
                let target = boardForPost(board)
                return .job(
                    insert(job, on: target, descendingFrom: caller, as: calledBy, rank: rank, holders: holders, events: &events))
            }
            if steps[index].hasEffect, let target = boards.indexes[board] {
                _ = carryOut(steps[index], inheriting(job, from: caller, isChild: true, on: target), on: board, [], &events)
            }
            guard let slot = try? find(ids[index], on: board) else { fatalError("child \(ids[index]) is missing") }
            return .job(slot)
        }
    }

    /// The step with its child, and settled if that has ended. `bytes`: the size of its job's steps and signals.
    func step(_ step: JobStep, calling child: Child, besides bytes: Int) -> JobStep {
        var step = step
        switch child {
        case .gone(let job):
            step.subject = .child(JobLink(board: job.board, id: job.id, position: job.position))
            step.settle(as: job.state == .complete ? .done : .failed, at: now)
            step.isReferenced = job.state == .complete
        case .job(let slot):
            step.subject = .child(link(to: slot))
            guard !slots[slot].isOnBoard else { break }
            let isComplete = slots[slot].state == .complete
            let value = isComplete ? slots[slot].rare?.values.result ?? [] : excerpt(of: slots[slot].lastFailure)
            // Copies take at most a third of the room, so that a child's end always fits and leaves room for other steps.
            let fits = value.count <= limits.copiedResultBytes && bytes + value.count <= limits.stepBytes / 3
            step.settle(as: isComplete ? .done : .failed, value: fits ? value : [], at: now)
            step.isReferenced = isComplete && !fits && !value.isEmpty || slots[slot].movedResultBytes > 0
        }
        return step
    }

    /// What the steps that a hook's job is to undo take of the room for copied results.
    func excessOfUndoneSteps(of slot: Slot) -> Int { max(0, (slots[slot].workflow?.values.undoneBytes ?? 0) - limits.stepBytes) }

    /// A failure's text as a JSON string. A long one keeps its end, where a traceback names the error, and its first line,
    /// where other texts do.
    private func excerpt(of failure: String?) -> [UInt8] {
        guard let text = failure.map({ Array($0.utf8) }) else { return [] }
        var head: [UInt8] = []
        if text.count > 1024, format.has(.failureHeads) {
            var end = text.prefix(511).firstIndex(of: 0x0a) ?? 511
            while end > 0, UTF8.isContinuation(text[end]) { end -= 1 }
            head = text[..<end] + [0x0a]
        }
        return JSONMember.quoted(head + text.suffix(1024 - head.count).drop(while: UTF8.isContinuation))
    }

    /// The job was consumed or trashed.
    mutating func settleCalls(of child: Slot, into events: inout [JobEvent]) {
        for (caller, offset) in calls.pendingCalls(of: slots[child]) {
            let values = slots[caller].workflow?.values ?? JobWorkflow.Values()
            // Another step for the same child may have won its race.
            guard values.steps[offset].state == .pending else { continue }
            var settled = step(
                values.steps[offset], calling: .job(child), besides: values.entryBytes + excessOfUndoneSteps(of: caller))
            settled.isUnhandled = settled.state == .failed && !slots[caller].isOnBoard && format.has(.sharedChildren)
            settle([(settled, offset)], of: caller, into: &events)
        }
    }

    /// To be called before a job loses its steps from this offset on.
    mutating func forgetCalls(of slot: Slot, from start: Int) {
        let steps = slots[slot].steps
        guard !steps.arePlain else { return }
        for offset in start..<steps.count { forgetCall(steps[offset], at: offset, of: slot) }
    }

    mutating func forgetCall(_ step: JobStep, at offset: Int, of slot: Slot) {
        let released = calls.forget(step, at: offset, of: slots[slot], in: slot, format: format)
        guard let child = released.flatMap(self.slot(of:)), slots[child].has(.isPinned) else { return }
        schedule(DeferredWork(.job(slots[child].position), .release, on: slots[child].board))
    }
}

extension JobRecord {
    var lead: UInt8 { workflow?.values.caller?.lead ?? 0 }

    fileprivate func isInGroup(_ name: String) -> Bool { extras?.values.group?.hasSameBytes(as: name) == true }
}

extension BoardMachine.PostStep {
    /// The job that was there before the post.
    fileprivate var slot: Slot? {
        switch self {
        case .known(let slot), .replace(let slot), .delay(let slot): slot
        case .new, .same, .gone, .amend: nil
        }
    }
}
