extension BoardMachine {
    /// The highest position or fence that was given.
    package var highestCounter: UInt64 { max(lastPosition, lastFence) }

    /// The last fence that was given.
    package var highestFence: UInt64 { lastFence }

    /// Turns the state from a backup into the first state of a new cluster.
    ///
    /// Positions and fences continue from `generation`, since those given after the backup are in users' stores. Sessions that
    /// number requests end, since they have missed requests. Bulk operations are cancelled, since the new cluster would continue
    /// them before an operator could step in.
    ///
    /// Precondition: `generation` is above `highestCounter`.
    package mutating func beginGeneration(_ generation: UInt64) {
        precondition(generation > highestCounter, "generation \(generation) is not above \(highestCounter)")
        lastPosition = generation
        lastFence = generation
        if storesFinished { deletions.storedAfter = generation }
        archive = [:]
        for slot in sessions.byLastUse { closeSession(slot) }
        for var operation in bulk.all where operation.isRunning {
            operation.end(.cancelled, at: now)
            bulk.replace(operation, remembered: limits.endedBulkOperations)
        }
    }
}
