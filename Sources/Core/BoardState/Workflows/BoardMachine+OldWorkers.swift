/// A ready job that a claim has skipped, since its worker can't see the job's steps.
struct SetAsideJob: Sendable, Comparable {
    let board: BoardIndex
    let priority: JobPriority
    var name = ""
    var position: UInt64 = 0
    var slot = Slot.nowhere

    static func < (left: SetAsideJob, right: SetAsideJob) -> Bool {
        if left.board != right.board { return left.board < right.board }
        if left.priority != right.priority { return left.priority.rawValue < right.priority.rawValue }
        guard left.name.hasSameBytes(as: right.name) else { return left.name.utf8.lexicographicallyPrecedes(right.name.utf8) }
        return (left.position, left.slot) < (right.position, right.slot)
    }
}

/// A claim without `seesSteps` sets such a job aside and takes the next one. A claim with it makes those jobs ready again first.
/// So neither kind of worker holds up the other, and the orders of ready jobs need not know about steps.
extension BoardMachine {
    /// The most jobs that one claim sets aside.
    static var mostSetAside: Int { 256 }

    func hidesSteps(_ slot: Slot) -> Bool { slots[slot].extras?.hidesSteps(most: limits.checkpointBytes) ?? false }

    func entryAside(_ slot: Slot) -> SetAsideJob {
        SetAsideJob(
            board: slots[slot].board, priority: slots[slot].priority, name: slots.name(of: slot), position: slots[slot].position,
            slot: slot)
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
        guard want.seesSteps, boards[board].flow.setAside > 0 else { return nil }
        guard want.names.isEmpty else {
            return want.names.compactMap { firstAside(for: want.narrowed(to: $0), on: board).map(entryAside) }.min()?.slot
        }
        for priority in JobPriority.allCases where want.includes(priority) {
            var location = setAside.location(after: SetAsideJob(board: board, priority: priority, name: want.name ?? ""))
            guard let job = setAside.element(from: &location), job.board == board, job.priority == priority else { continue }
            if want.name.map(job.name.hasSameBytes) ?? true { return job.slot }
        }
        return nil
    }

    /// `claimableCount`, and the jobs that only claims with `seesSteps` can get.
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
