extension BoardMachine {
    /// The highest position or fence that was given.
    package var highestCounter: UInt64 { max(lastPosition, lastFence, conversations.counters.last) }

    /// The last fence that was given.
    package var highestFence: UInt64 { lastFence }

    /// Turns the state from a backup into the first state of a new cluster.
    ///
    /// Positions and fences continue from `generation`, since those given after the backup are in users' stores. Sessions that
    /// number requests end, since they have missed requests. Bulk operations are cancelled, since the new cluster would continue
    /// them before an operator could step in.
    ///
    /// `firsts`: where each part of the restored archive begins; empty if the new cluster starts without one.
    ///
    /// Precondition: `generation` is above `highestCounter`.
    package mutating func beginGeneration(_ generation: UInt64, archivedFrom firsts: [ArchivePart: UInt64] = [:]) {
        precondition(generation > highestCounter, "generation \(generation) is not above \(highestCounter)")
        var plans: [ArchivePart: ArchivePlan] = [:]
        for (part, first) in firsts {
            var plan = archive[part] ?? ArchivePlan()
            plan.begin(at: min(first, lastPosition + 1))
            plan.skip(lastPosition + 1..<generation + 1)
            plans[part] = plan
        }
        archive = plans
        lastPosition = generation
        lastFence = generation
        if format.has(.conversations) { conversations.counters.last = generation }
        if storesFinished, firsts.isEmpty { deletions.storedAfter = generation }
        for slot in sessions.byLastUse { closeSession(slot) }
        for var operation in bulk.all where operation.isRunning {
            operation.end(.cancelled, at: now)
            bulk.replace(operation, remembered: limits.endedBulkOperations)
        }
    }
}
