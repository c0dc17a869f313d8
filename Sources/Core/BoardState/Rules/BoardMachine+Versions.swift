/// A job that takes a key by `replace`, `extend_delay` or `supersede` is a newer version of the earlier jobs with that key and
/// name. None of them runs after it has started. See `Docs/Design/Flow.md`.
extension BoardMachine {
    /// The `last_failure` of a job that a newer version has pushed into the trash.
    package static let superseded = "superseded"

    // MARK: The jobs that may run without their key

    /// Whether a job in this state belongs in `formerHolders`: it can lose its key on the board, or be restored without it.
    func mayRunWithoutKey(_ slot: Slot, in state: JobState?) -> Bool {
        guard let values = slots[slot].rare?.values, values.key != nil else { return false }
        return state == .trashed ? !slots[slot].has(.isSuperseded) : state != nil && state != .complete && values.keyEnd != nil
    }

    /// Follows a job's change of state. `old` is nil for a new job, `new` for one that is purged.
    mutating func moveVersion(_ slot: Slot, from old: JobState?, to new: JobState?) {
        let isListed = mayRunWithoutKey(slot, in: new)
        guard isListed != mayRunWithoutKey(slot, in: old), let key = versionKey(of: slot) else { return }
        let entry = NamedEntry(position: slots[slot].position, slot: slot, priority: .normal)
        if isListed { formerHolders[key].insert(entry) } else { formerHolders[key].remove(entry) }
    }

    func versionKey(of slot: Slot) -> BoardKey? {
        slots[slot].key.map { Self.versionKey($0, name: slots.name(of: slot), on: slots[slot].board) }
    }

    /// No name has a zero byte.
    private static func versionKey(_ key: String, name: String, on board: BoardIndex) -> BoardKey {
        BoardKey(board: board, key: name + String(Unicode.Scalar(UInt8.zero)) + key)
    }

    /// The jobs with a key and name that may still run, the oldest first.
    private func versions(withKey key: String, name: String, on board: BoardIndex) -> [Slot] {
        var found: [Slot] = []
        formerHolders[Self.versionKey(key, name: name, on: board)]?.forEach { found.append($0.slot) }
        if let holder = keys[board, key], slots.name(of: holder) == name, !found.contains(holder) { found.append(holder) }
        return found
    }

    // MARK: Superseding

    /// The jobs that leave the board for those of a post, and so make room for them.
    func keyHolders(supersededBy jobs: [NewJob], _ steps: [PostStep], on board: BoardIndex) -> [Slot] {
        var found: Set<Slot> = []
        for index in jobs.indices where steps[index].isNew && jobs[index].onConflict == .supersede {
            guard let key = jobs[index].key, case .job(let old)? = holder(of: key, on: board) else { continue }
            if slots[old].isOnBoard { found.insert(old) }
        }
        return Array(found)
    }

    /// The job, and those whose work it is part of: its caller or the job that it compensates, and so on.
    func ancestry(of slot: Slot) -> [Slot] {
        Array(sequence(first: slot) { caller(of: $0) ?? job(compensatedBy: $0) }.prefix(Int(JobCaller.longestLead)))
    }

    private func job(compensatedBy hook: Slot) -> Slot? {
        let poster = slots[hook].extras?.values.parents?.poster.flatMap { slots.find($0.id, on: slots[hook].board) }
        return poster.flatMap { unfinishedHookJob(of: $0) == hook ? $0 : nil }
    }

    /// To be called before a new version is added. Returns what it has to wait for. `caller`: the job whose child it is. That and
    /// its own callers are left alone, since they wait for the child. Nor does it wait for a job that they compensate.
    mutating func supersedeVersions(
        before new: NewJob, on board: BoardIndex, caller: Slot?, into events: inout [JobEvent]
    ) -> JobExtras.OlderVersions? {
        guard let key = new.key, format.has(.versions) else { return nil }
        if new.onConflict == .supersede, let timed = timedKeys.find(key, on: board) { release(timed) }
        let spared = caller.map(lineage(of:)) ?? []
        var older: [Slot] = []
        for slot in versions(withKey: key, name: new.name, on: board) where !spared.contains(slot) {
            older += olderVersions(of: slot) + [slot]
            supersede(slot, atOnce: new.onConflict == .supersede, into: &events)
        }
        var seen = Set(caller.map(ancestry(of:)) ?? [])
        let awaited = older.filter { seen.insert($0).inserted && isAtWork($0) }.suffix(limits.dependencies)
        return awaited.isEmpty ? nil : .init(awaited.map { .init(id: slots[$0].id, position: slots[$0].position) })
    }

    /// Unless `atOnce`, a job that runs or has begun its workflow may finish.
    private mutating func supersede(_ slot: Slot, atOnce: Bool, into events: inout [JobEvent]) {
        if slots[slot].state == .trashed { moveVersion(slot, from: .trashed, to: nil) }
        set(.isSuperseded, true, of: slot)
        guard slots[slot].isOnBoard, atOnce || slots[slot].state == .unclaimed && !slots[slot].hasWaited else { return }
        // An owner that never reports the end of a run has its lease to notice.
        if let owner = slots.owner(of: slot), let fence = slots[slot].fence, !slots[slot].ownerSeesRaces {
            let latest = now.adding(milliseconds: limits.windUpMilliseconds)
            let run = CancelledRun(owner: owner, fence: fence, until: min(slots[slot].leaseUntil ?? latest, latest))
            changeWorkflow(of: slot) { $0.cancelledRun = run }
        }
        _ = trashUnderOwner(slot, because: Self.superseded, into: &events)
    }

    // MARK: Waiting

    /// Those that are still in memory.
    func olderVersions(of slot: Slot) -> [Slot] {
        (slots[slot].extras?.values.olderVersions?.jobs ?? []).compactMap { job in
            slots.find(job.id, on: slots[slot].board).flatMap { slots[$0].position == job.position ? $0 : nil }
        }
    }

    /// Whether a superseded job, or a child that is cancelled with it, may still run or be compensated.
    func isAtWork(_ version: Slot) -> Bool {
        var family = [version]
        var stepsLeft = limits.steps + limits.pageScan
        while stepsLeft > 0, let job = family.popLast() {
            if slots[job].isOnBoard || unendedRun(of: job) != nil { return true }
            if let hook = unfinishedHookJob(of: job), slots[hook].isOnBoard || unendedRun(of: hook) != nil { return true }
            guard case let steps = slots[job].steps, !steps.arePlain else { continue }
            stepsLeft -= steps.count
            for step in steps where step.state != .done {
                guard let child = step.child.flatMap(slot(of:)), calls.isOnlyCalled(child, by: job, in: slots) else { continue }
                family.append(child)
            }
        }
        // A family that is too large to search gets the time in which cancelled runs must end.
        return !family.isEmpty && now < slots[version].lastModified.adding(milliseconds: limits.windUpMilliseconds)
    }

    /// For an unclaimed job that waits for nothing else. The work of a whole family can end in many ways, so the job looks
    /// again after an eighth of the time that it has waited, besides being woken by the usual ones.
    @inline(__always)
    mutating func becomeReadyAfterOlderVersions(_ slot: Slot) {
        if slots[slot].extras?.values.olderVersions == nil || !waitForOlderVersions(slot) { becomeReady(slot) }
    }

    private mutating func waitForOlderVersions(_ slot: Slot) -> Bool {
        guard olderVersions(of: slot).contains(where: isAtWork) else {
            changeExtras(of: slot) { $0.olderVersions = nil }
            return false
        }
        let next = now.adding(milliseconds: max(100, (now.milliseconds - slots[slot].createdOn.milliseconds) / 8))
        changeRare(of: slot) { $0.notBefore = next }
        changeExtras(of: slot) { $0.olderVersions?.nextCheck = next }
        timers.insert(timer(.delay, next, of: slot))
        return true
    }

    /// The job's delay only stands for its older versions.
    func waitsForOlderVersions(_ slot: Slot) -> Bool {
        slots[slot].extras?.values.olderVersions?.nextCheck.map { $0 == slots[slot].notBefore } ?? false
    }

    /// A job has left the board, or its cancelled run has ended. It may be a superseded one, or the `on_trash` job of one.
    mutating func wakeNewerVersion(after slot: Slot) {
        guard let values = slots[slot].extras?.values else { return }
        let board = slots[slot].board
        let version = slots[slot].has(.isSuperseded) ? slot : values.parents?.poster.flatMap { slots.find($0.id, on: board) }
        guard let version, slots[version].has(.isSuperseded), let key = slots[version].key,
            case .job(let newer)? = holder(of: key, on: board), slots[newer].state == .unclaimed, waitsForOlderVersions(newer),
            !olderVersions(of: newer).contains(where: isAtWork)
        else { return }
        reschedule(newer, to: nil)
    }
}
