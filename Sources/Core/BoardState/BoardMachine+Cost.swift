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

    /// Looks at every board. The line between complete and trashed jobs is an estimate, since only their sum is counted.
    package var memoryUse: MemoryUse {
        var use = MemoryUse()
        let unfinished = boards.reduce(0) { $0 + $1.bytes.all }
        let pinned = min(pinnedBytes, slots.bytes - unfinished)
        let rest = slots.bytes - unfinished - pinned
        let remembered = boards.reduce(-movedResultBytes) { $0 + $1.completed.bytes + $1.completed.count * StateCost.rareFields }
        let trashed = boards.totals.trashed == 0 ? 0 : rest - min(rest, max(0, remembered))
        use[.unfinished] = UInt64(unfinished)
        use[.trashed] = UInt64(trashed)
        use[.complete] = UInt64(rest - trashed)
        use[.pinned] = UInt64(pinned)
        use[.other] = UInt64(accountedBytes - slots.bytes)
        use.movedResultBytes = UInt64(movedResultBytes)
        let part = use.largest
        if let board = boards.indices.max(by: { amount(of: part, on: $0) < amount(of: part, on: $1) }),
            amount(of: part, on: board) > 0
        {
            use.largestBoard = boards[board].name
        }
        return use
    }

    private func amount(of part: MemoryUse.Part, on board: BoardIndex) -> Int {
        switch part {
        case .unfinished: boards[board].bytes.all
        case .trashed: boards[board].counts.trashed
        case .complete: boards[board].completed.bytes
        case .pinned: boards[board].pinned.bytes
        case .other: 0
        }
    }

    func countArchiveBytes() -> Int {
        StateCost.archivePlan
            * archive.values.reduce(0) { $0 + 1 + $1.limits.count + $1.lost.ranges.count + $1.skipped.ranges.count }
    }
}
