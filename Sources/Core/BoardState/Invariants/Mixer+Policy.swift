import DequeModule

extension Mixer {
    /// What a board has beside its jobs, counters and indexes. Boards that have none of it add nothing.
    mutating func combineExtras(of board: Board, at index: BoardIndex, in machine: BoardMachine) {
        if let policy = board.policy { combine(policy.values) }
        if let end = board.cleanup.memoryEnd { combine(UInt64(bitPattern: end)) }
        if let sweep = board.cleanup.sweep {
            combine(UInt64(bitPattern: sweep.due))
            combine(UInt64(sweep.priority.rawValue))
            combine(sweep.position)
            combine(UInt64(bitPattern: sweep.oldest))
        }
        guard board.timedKeys > 0 else { return }
        for key in machine.timedKeys.on(index) {
            combine(key.position)
            combine(key.job)
            combine(UInt64(bitPattern: key.end))
            combine(key.key)
            if key.wasTrashed { combine(1 as UInt64) }
        }
    }

    private mutating func combine(_ values: BoardPolicy.Values) {
        combine(UInt64(values.pauses.count))
        for pause in values.pauses {
            combine(pause.name)
            combine(UInt64(pause.flow.rawValue))
            combine(pause.reason)
            combine(pause.since)
            combine(pause.until)
            combine(pause.position)
        }
        combine(values.hasOwnMemory ? 1 : 0 as UInt64)
        combine(values.position)
        combine(values.settings.completeJobs)
        combine(values.settings.completeBytes)
        combine(values.settings.completeMilliseconds)
        combine(values.settings.trashedMilliseconds)
        combine(values.settings.firstBackoffMilliseconds)
        combine(values.settings.longestBackoffMilliseconds)
        if let most = values.settings.maxJobs { combine(number: most) }
        if let order = values.settings.retryOrder { combine(order.name) }
        if let most = values.settings.maxBytes {
            combine("max_bytes")
            combine(number: most)
        }
        for rule in values.groups.all { combine(rule) }
    }
}
