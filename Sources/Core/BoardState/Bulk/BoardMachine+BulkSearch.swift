extension BoardMachine {
    /// Looks for jobs in the order in which they were posted, whatever their priority: the position of a job is the only one of
    /// its properties that never changes, so each job is met once. Looks at `pageScan` records at most.
    ///
    /// `time`: by which the age of jobs counts. `most`: the number of jobs to change at which it stops.
    /// `review`: gets each job that matches with its refusal, and returns its own work in records.
    func search(
        _ want: BulkRequest, on board: BoardIndex, after position: UInt64, through last: UInt64, at time: JobTimestamp, most: Int,
        review: (Job, Slot, JobboardError?) -> Int = { _, _, _ in 0 }
    ) -> BulkSearch {
        var walks = orders(of: want, on: board).map { JobWalk($0, after: position, wanted: true) }
        let matcher = FilterMatcher(want.filter, now: time, seesAllWaits: format.has(.allWaits))
        let states = want.states
        var search = BulkSearch(cursor: position)
        var left = limits.pageScan
        var judge = BulkJudge(want, in: self)
        while left > 0, judge.stepsRead < 4 * limits.steps + limits.pageScan, search.slots.count < most {
            var next = 0
            for index in walks.indices where walks[index].position < walks[next].position { next = index }
            guard !walks.isEmpty, walks[next].position <= last, let found = walks[next].take() else { break }
            search.cursor = found.position
            search.examined += 1
            let job = job(in: found.slot)
            left -= matcher.records(toExamine: job)
            guard states.contains(job.state), matcher.takes(job), concerns(want.action, found.slot) else { continue }
            let refusal = judge.refusal(of: found.slot)
            if refusal == nil { search.slots.append(found.slot) } else { search.skipped += 1 }
            left -= review(job, found.slot, refusal)
        }
        search.stepsRead = judge.stepsRead
        search.isComplete = walks.allSatisfy { $0.position > last }
        return search
    }

    /// Where the jobs are that the request can be about.
    private func orders(of want: BulkRequest, on board: BoardIndex) -> [JobOrder] {
        let priorities = want.filter.priorities
        let states = want.states
        var orders: [JobOrder] = []
        for priority in JobPriority.allCases where priorities.isEmpty || priorities.contains(priority) {
            let lane = lane(board, priority)
            if states.contains(.unclaimed) || states.contains(.claimed) { orders.append(lanes[lane].onBoard) }
            if states.contains(.trashed) { orders.append(lanes[lane].trash) }
            if states.contains(.complete) { orders.append(lanes[lane].complete) }
        }
        return orders
    }

    /// The number of records that a search for the request looks at.
    func recordCount(of want: BulkRequest, on board: BoardIndex) -> Int {
        orders(of: want, on: board).reduce(0) { $0 + $1.count }
    }

    /// A retry is not about jobs that are ready, or that wait although they never failed.
    private func concerns(_ action: BulkAction, _ slot: Slot) -> Bool {
        guard action == .retry, slots[slot].state == .unclaimed else { return true }
        guard pendingAttempts(of: slot).isEmpty else { return true }
        return !slots[slot].isReady && !slots[slot].isSuspended && !slots[slot].has(.isSetAside) && !slots[slot].lacksDetails
            && (slots[slot].failureCount > 0 || slots[slot].lostClaimCount > 0)
    }

    /// The refusal of the command that does the same to this job alone.
    func refusal(of slot: Slot, by want: BulkRequest) -> JobboardError? {
        do throws(JobboardError) {
            _ = try plan(checked: singleCommand(for: slot, of: want), in: 0)
            return nil
        } catch {
            return error
        }
    }

    private func singleCommand(for slot: Slot, of want: BulkRequest) -> Command {
        let board = want.board
        let id = slots[slot].id
        switch want.action {
        case .restore, .retry:
            guard slots[slot].state == .trashed else { return .set(board: board, job: id, JobChanges()) }
            if let reset = want.reset {
                return .workflow(.restore(board: board, job: id, reset, revives: want.includesDependants))
            }
            return want.includesDependants ? .revive(board: board, job: id) : .restore(board: board, job: id)
        case .cancel: return .cancel(board: board, job: id)
        // No owner has an empty name, so an operation holds no claim.
        case .trash: return .trash(ClaimCredential(board: board, job: id, who: "", fence: nil), reason: want.reason)
        case .purge: return .purge(board: board, job: id)
        case .set(let changes): return .set(board: board, job: id, changes)
        }
    }
}
