/// A claimable job, as far as parked claims need to know it.
package struct ReadyJob: Sendable {
    package let slot: Slot
    package let board: String
    package let name: String
    package let priority: JobPriority
}

/// The jobs that became claimable in a block, in that order: posted, given back, or because a delay or lease ended. The end of a
/// delay has no event, so parked claims are woken by this list and not by the events.
extension BoardMachine {
    /// The jobs that became ready in the current block and are still ready.
    package var newlyReady: [ReadyJob] { newlyReadySlots.compactMap { readyJob($0) } }

    package var hasNewlyReady: Bool { !newlyReadySlots.isEmpty }

    /// The job in a slot, if it can be claimed now and is not paused. The slot may have been reused for another job.
    package func readyJob(_ slot: Slot) -> ReadyJob? {
        guard slots[slot].isReady else { return nil }
        let job = slots[slot]
        if let policy = boards[slots[slot].board].policy, policy.stopsClaims(of: slots.name(of: slot)) { return nil }
        guard group(of: slot).map({ allows(slot, in: $0) }) ?? !isAtSharedLimit(job.board) else { return nil }
        return ReadyJob(slot: slot, board: boardName(of: slot), name: slots.name(of: slot), priority: job.priority)
    }

    /// The names of the boards on which claims may find jobs that were ready before, since a pause has ended or changed. Each
    /// is returned once.
    package mutating func takeReopened() -> [String] {
        guard !boards.reopened.isEmpty else { return [] }
        defer { boards.reopened = [] }
        return boards.reopened.map { boards[$0].name }.filter { !$0.isEmpty }
    }

    /// Called at the start of a block. Keeps the memory of the list unless an unusually large block has filled it.
    mutating func forgetNewlyReady() {
        if !boards.reopened.isEmpty { boards.reopened = [] }
        guard !newlyReadySlots.isEmpty else { return }
        newlyReadySlots.removeAll(keepingCapacity: newlyReadySlots.count <= 8192)
    }
}
