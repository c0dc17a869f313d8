/// A ready job that a claim has skipped, since its worker can't see the job's steps.
struct SetAsideJob: Sendable, Comparable {
    let board: BoardIndex
    /// What a claim must understand to get it: at least steps.
    let needs: StepSupport
    let priority: JobPriority
    var name = ""
    var position: UInt64 = 0
    var slot = Slot.nowhere

    static func < (left: SetAsideJob, right: SetAsideJob) -> Bool {
        if left.board != right.board { return left.board < right.board }
        if left.needs != right.needs { return left.needs < right.needs }
        return left.isBefore(right)
    }

    /// The order in which the jobs of a board come back.
    fileprivate func isBefore(_ right: SetAsideJob) -> Bool {
        let left = self
        if left.priority != right.priority { return left.priority.rawValue < right.priority.rawValue }
        guard left.name.hasSameBytes(as: right.name) else { return left.name.utf8.lexicographicallyPrecedes(right.name.utf8) }
        return (left.position, left.slot) < (right.position, right.slot)
    }
}

/// A claim that would misread such a job sets it aside and takes the next one. One that would not makes those jobs ready first.
/// So neither kind of worker holds up the other, and the orders of ready jobs need not know about steps.
extension BoardMachine {
    /// The most jobs that one claim sets aside.
    static var maxSetAside: Int { 256 }

    func misreads(_ slot: Slot, with stepSupport: StepSupport) -> Bool {
        guard stepSupport < .attempts, let extras = slots[slot].extras else { return false }
        guard stepSupport >= slots[slot].leastSupport else { return true }
        return stepSupport == .checkpoint && extras.hidesSteps(most: limits.checkpointBytes)
    }

    func entryAside(_ slot: Slot) -> SetAsideJob {
        SetAsideJob(
            board: slots[slot].board, needs: max(.steps, slots[slot].leastSupport), priority: slots[slot].priority,
            name: slots.name(of: slot), position: slots[slot].position, slot: slot)
    }

    /// Adds a job that is not ready to those that are set aside, or removes it.
    mutating func listAside(_ slot: Slot, _ isAside: Bool) {
        set(.isSetAside, isAside, of: slot)
        let entry = entryAside(slot)
        if isAside { setAside.insert(entry) } else { setAside.remove(entry) }
        boards[entry.board].flow.setAside += isAside ? 1 : -1
    }

    mutating func putAside(_ slot: Slot) {
        leaveReady(slot)
        listAside(slot, true)
        // Waiting claims of newer workers were not offered the job.
        reopen(slots[slot].board)
    }

    mutating func bringBack(_ slot: Slot) {
        listAside(slot, false)
        becomeReady(slot)
    }

    /// Makes as many fitting jobs ready as the claim can take.
    mutating func bringBack(for want: ClaimNext, on board: BoardIndex) {
        for _ in 0..<claimLimit(want, nil) {
            guard let slot = firstAside(for: want, on: board) else { return }
            bringBack(slot)
        }
        // A pause or a group may hold these back, and not the others.
        reopen(board)
    }

    func firstAside(for want: ClaimNext, on board: BoardIndex) -> Slot? {
        guard want.stepSupport > .checkpoint, boards[board].flow.setAside > 0 else { return nil }
        var found: [SetAsideJob] = []
        for name in want.queues {
            for needs in [StepSupport.steps, .races, .attempts] where needs <= want.stepSupport {
                if let job = firstAside(named: name, needs: needs, for: want, on: board) { found.append(job) }
            }
        }
        return found.min { $0.isBefore($1) }?.slot
    }

    private func firstAside(named name: String?, needs: StepSupport, for want: ClaimNext, on board: BoardIndex) -> SetAsideJob? {
        for priority in JobPriority.allCases where want.includes(priority) {
            let least = SetAsideJob(board: board, needs: needs, priority: priority, name: name ?? "")
            var location = setAside.location(after: least)
            guard let job = setAside.element(from: &location), job.board == board, job.needs == needs else { continue }
            if job.priority == priority, name.map(job.name.hasSameBytes) ?? true { return job }
        }
        return nil
    }

    /// `claimableCount`, and the jobs that are set aside.
    package func offeredCount(board: String) -> Int {
        claimableCount(board: board) + (setAside.isEmpty ? 0 : boards.indexes[board].map { boards[$0].flow.setAside } ?? 0)
    }

    /// The job as a claim gives it.
    @inline(__always)
    func claimedJob(in slot: Slot) -> Job { slots[slot].rare == nil ? job(in: slot) : job(in: slot).showingSteps(limits) }

    /// At least the size of `claimedJob`.
    @inline(__always)
    func answerBytes(of slot: Slot) -> Int {
        Job.answerBytes(texts: boardName(of: slot).utf8.count + slots.textBytes(of: slot), rare: slots[slot].rare)
            + (slots[slot].extras?.shownBytes(most: limits.checkpointBytes) ?? 0)
    }
}

extension JobRecord {
    fileprivate var leastSupport: StepSupport { errorRecording.isRequired ? .attempts : needsRaces ? .races : .checkpoint }
}
