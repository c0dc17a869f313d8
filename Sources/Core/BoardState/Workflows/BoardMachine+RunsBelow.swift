/// What the searches for runs have found during one cascade or one step of a bulk operation.
struct KnownRuns: Sendable {
    /// Whether there are runs below a job, by its posting position. Nil at other times, when jobs may be claimed. Only looked
    /// up, never walked.
    var below: [UInt64: Bool]?
    /// The steps that all searches have read. Only tests look at it.
    var stepsRead = 0
}

/// Whether a child that is cancelled with a job, or a child of such a child, may still be at work. Each hook of a family asks
/// that, so a search uses the answers of the others. See `Docs/Design/Workflows.md`.
extension BoardMachine {
    struct RunSearch {
        var isFound = false
        /// The jobs whose steps were read. If a run is found, it is below the last one.
        var callers: [Slot] = []
        var stepsRead = 0
    }

    /// Children tend to end in the order of their steps, or in the reverse. A search that skips around soon meets one that
    /// hasn't. This is a prime above the limit of steps, so it meets each step once.
    private static var stride: Int { 1_000_003 }

    /// Does work during which no job is claimed and no run ends.
    mutating func rememberingRuns(_ work: (inout BoardMachine) -> Void) {
        if format.has(.linearHooks) { knownRuns.below = [:] }
        work(&self)
        knownRuns.below = nil
    }

    /// A child may now be cancelled with its poster, although the searches above it have left it out.
    mutating func forgetQuietCallers(of child: Slot) {
        var next = caller(of: child)
        while let job = next, knownRuns.below?[slots[job].position] == false {
            knownRuns.below?[slots[job].position] = nil
            next = caller(of: job)
        }
    }

    mutating func findsRunsBelow(_ slot: Slot, for hook: Slot? = nil) -> Bool {
        let search = searchRuns(below: slot, for: hook)
        knownRuns.stepsRead &+= search.stepsRead
        guard knownRuns.below != nil else { return search.isFound }
        guard search.isFound else {
            for job in search.callers { knownRuns.below?[slots[job].position] = false }
            return false
        }
        var next = search.callers.last
        while let job = next {
            knownRuns.below?[slots[job].position] = true
            next = job == slot ? nil : caller(of: job)
        }
        return true
    }

    func searchRuns(below slot: Slot, for hook: Slot? = nil) -> RunSearch {
        if let known = knownRuns.below?[slots[slot].position] { return RunSearch(isFound: known) }
        // An earlier hook undoes the steps that it has kept, and doesn't wait for what has begun since the restore.
        let earlier = hook.flatMap { earlierHookJobs(of: slot).contains($0) ? slots[$0].workflow?.values.undone : nil }
        let isLinear = format.has(.linearHooks)
        var search = RunSearch()
        var queue = [slot]
        while search.stepsRead < limits.steps + limits.pageScan, let caller = queue.popLast() {
            let steps = caller == slot ? earlier.map { StepList($0) } ?? slots[caller].steps : slots[caller].steps
            guard !steps.arePlain else { continue }
            search.callers.append(caller)
            for index in steps.indices {
                search.stepsRead += 1
                let step = steps[isLinear ? index * Self.stride % steps.count : index]
                guard step.state != .done, let child = step.child.flatMap(self.slot(of:)),
                    calls.isOnlyCalled(child, by: caller, in: slots)
                else { continue }
                let willBeCancelled = slots[child].ownerSeesRaces && (earlier == nil || slots[caller].state == .trashed)
                let known = isLinear ? answer(below: child) : nil
                search.isFound = willBeCancelled || unendedRun(of: child) != nil || known == true
                if search.isFound { return search }
                if known == nil { queue.append(child) }
            }
        }
        // It is safer to wait in vain than to compensate beside a run.
        search.isFound = isLinear && !queue.isEmpty
        return search
    }

    /// Nil if that takes a search. The delay of a trashed job's hook has the answer, unless something else has set it.
    private func answer(below slot: Slot) -> Bool? {
        if slots[slot].steps.arePlain { return false }
        if let known = knownRuns.below?[slots[slot].position] { return known }
        guard slots[slot].state == .trashed, slots[slot].hasFiredHook else { return nil }
        guard let hook = unfinishedHookJob(of: slot) else { return false }
        if isDelayedForRuns(hook) { return true }
        return slots[hook].isReady || slots[hook].claimCount > 0 || slots[hook].hasWaited ? false : nil
    }
}
