import Primitives

/// A job that a command will probably make claimable.
package struct ExpectedJob: Sendable {
    package let board: String
    package let name: String
    package let priority: JobPriority
}

/// The leader's guess before a command is applied. No rule depends on it: a wrong one costs an empty claim, and a missed job one
/// more commit.
extension BoardMachine {
    /// Adds the jobs that the command posts, signals or ends the last child of, until there are `most`.
    package func addExpectedJobs(of command: Command, to jobs: inout [ExpectedJob], most: Int) {
        guard jobs.count < most else { return }
        switch command {
        case .exchange(let operations): operations.lendEach { addExpectedJobs(of: $0, to: &jobs, most: most) }
        case .post(let board, let posted): add(posted.prefix(most), on: board, to: &jobs)
        case .consume(let claim, _, let followUps):
            add(followUps.prefix(most), on: claim.board, to: &jobs)
            addCallers(of: claim, to: &jobs)
        case .trash(let claim, _): addCallers(of: claim, to: &jobs)
        case .workflow(.record(let want)): add(want.children.prefix(most), on: want.boardOfChildren, to: &jobs)
        case .workflow(.signal(let board, let target, let name, _)):
            if let slot = try? find(target, on: board) { add(slot, signalled: name, to: &jobs) }
        case .workflow(.send(let want)):
            let target: SignalTarget =
                switch want.recipient {
                case .existing(let target): target
                case .post(let job): .key(job.key ?? "")
                }
            if let slot = try? find(target, on: want.board) {
                add(slot, signalled: want.name, to: &jobs)
            } else if let job = want.post {
                add([job], on: want.board, to: &jobs)
            }
        default: break
        }
    }

    private func add(_ posted: ArraySlice<NewJob>, on board: String, to jobs: inout [ExpectedJob]) {
        for job in posted where job.notBefore == nil && job.delayMilliseconds ?? 0 == 0 && job.extras?.values.isWaiting != true {
            add(ExpectedJob(board: board, name: job.name, priority: job.priority), hasGroup: job.group != nil, to: &jobs)
        }
    }

    private func addCallers(of claim: ClaimCredential, to jobs: inout [ExpectedJob]) {
        guard calls.hasPending, let child = try? find(claim.job, on: claim.board) else { return }
        for call in calls.pendingCalls(of: slots[child]) { add(call.caller, settling: call.step, to: &jobs) }
    }

    private func add(_ slot: Slot, signalled name: String, to jobs: inout [ExpectedJob]) {
        if let offset = slots[slot].steps.firstWait(for: name) { add(slot, settling: offset, to: &jobs) }
    }

    private func add(_ slot: Slot, settling offset: Int, to jobs: inout [ExpectedJob]) {
        guard slots[slot].isOnBoard, let suspension = slots[slot].workflow?.values.suspension,
            !suspension.needsAll || suspension.count == 1, suspension.awaited.contains(offset)
        else { return }
        let job = ExpectedJob(board: boardName(of: slot), name: slots.name(of: slot), priority: slots[slot].priority)
        add(job, hasGroup: slots[slot].extras?.values.group != nil, to: &jobs)
    }

    /// While limits hold back jobs, they would probably hold back this one too.
    private func add(_ job: ExpectedJob, hasGroup: Bool, to jobs: inout [ExpectedJob]) {
        if let board = boards.indexes[job.board] {
            if let policy = boards[board].policy, policy.stopsClaims(of: job.name) { return }
            if isAtSharedLimit(board) || hasGroup && limitedCount(on: board) > 0 { return }
        }
        jobs.append(job)
    }
}
