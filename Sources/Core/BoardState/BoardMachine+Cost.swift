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
    /// bulk operations, boards, groups, schedules, output and requests.
    @inline(__always)
    package var accountedBytes: Int {
        StateCost.empty + slots.bytes + sessions.accountedBytes + owningSessions.bytes + boardCount * StateCost.board
            + boards.policies.bytes + timedKeys.bytes + idempotencyKeys.bytes + bulk.bytes + flowBytes
    }

    @inline(__always)
    private var flowBytes: Int {
        guard format.has(.flow) else { return 0 }
        return groups.bytes + schedules.bytes + deferred.count * StateCost.deferredWork + batches.bytes + deletions.bytes
            + archiveBytes + conversations.ownBytes + conversationBytes
    }

    /// Looks at every board. The line between complete and trashed jobs is an estimate, since only their sum is counted.
    package func memoryUse(withLargeDetails: Bool) -> MemoryUse {
        var use = MemoryUse()
        let large = boards.reduce(0) { $0 + $1.bytes.large }
        let unfinished = boards.reduce(-large) { $0 + $1.bytes.all }
        let pinned = min(pinnedBytes, slots.bytes - unfinished)
        let rest = slots.bytes - unfinished - pinned
        let remembered = boards.reduce(-movedResultBytes) { $0 + $1.completed.bytes + $1.completed.count * StateCost.rareFields }
        let trashed = boards.totals.trashed == 0 ? 0 : rest - min(rest, max(0, remembered))
        use[.unfinished] = UInt64(unfinished + (withLargeDetails ? large : 0))
        use[.trashed] = UInt64(trashed + (withLargeDetails ? largeDetailsBytes - large : 0))
        use[.complete] = UInt64(rest - trashed)
        use[.pinned] = UInt64(pinned)
        use[.other] = UInt64(accountedBytes - conversationBytes - slots.bytes)
        use.movedResultBytes = UInt64(movedResultBytes)
        let amounts = boards.indices.map { amount(of: use.largest, on: $0, withLargeDetails: withLargeDetails) }
        if let (board, amount) = zip(boards.indices, amounts).max(by: { $0.1 < $1.1 }), amount > 0 {
            use.largestBoard = boards[board].name
        }
        return use
    }

    private func amount(of part: MemoryUse.Part, on board: BoardIndex, withLargeDetails: Bool) -> Int {
        switch part {
        case .unfinished: boards[board].bytes.all - (withLargeDetails ? 0 : boards[board].bytes.large)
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
