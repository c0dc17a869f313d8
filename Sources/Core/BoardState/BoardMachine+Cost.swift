extension BoardMachine {
    /// The accounted size of the outcomes that sessions keep.
    package var retainedBytes: Int { sessions.keptBytes }

    /// The accounted size of the jobs in all states.
    package var jobBytes: Int { slots.bytes }

    /// The number of idempotency keys that are kept, and their accounted size.
    package var idempotencyKeyCount: Int { idempotencyKeys.count }
    package var idempotencyBytes: Int { idempotencyKeys.bytes }
    /// What counts against the limits, which hold for each kind of key.
    package var fullestKeyTable: (count: Int, bytes: Int) { idempotencyKeys.fullest }

    /// The accounted size of the whole state: jobs in all states, kept outcomes, sessions, entities, idempotency keys,
    /// bulk operations, boards, groups and schedules.
    @inline(__always)
    package var accountedBytes: Int {
        StateCost.empty + slots.bytes + sessions.accountedBytes + owningSessions.bytes + boardCount * StateCost.board
            + boards.policies.bytes + timedKeys.bytes + idempotencyKeys.bytes + bulk.bytes + flowBytes
    }

    @inline(__always)
    private var flowBytes: Int {
        guard format.has(.flow) else { return 0 }
        return groups.bytes + schedules.bytes + deferred.count * StateCost.deferredWork + batches.bytes + deletions.bytes
            + archiveBytes
    }

    func countArchiveBytes() -> Int {
        StateCost.archivePlan
            * archive.values.reduce(0) { $0 + 1 + $1.limits.count + $1.lost.ranges.count + $1.skipped.ranges.count }
    }
}
