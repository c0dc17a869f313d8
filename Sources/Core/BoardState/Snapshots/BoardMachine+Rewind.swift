extension BoardMachine {
    /// This state at an earlier log time, for a new cluster; see `TimeRewind`. It has no sessions that number requests.
    ///
    /// Precondition: `time` is positive and before `now`.
    package func rewound(to time: JobTimestamp) throws(BrokenInvariant) -> BoardMachine {
        precondition(time.milliseconds > 0 && time < now, "log time can't go back from \(now) to \(time)")
        let rewind = TimeRewind(wrong: now, right: time)
        var counters = savedCounters
        counters.now = time
        counters.sessionsEndFrom = rewind.moved(counters.sessionsEndFrom)
        var restorer = try BoardRestorer(limits: limits, counters: counters, format: format)
        try save { part throws(BrokenInvariant) in
            if let moved = rewind.moved(part) { try restorer.add(moved) }
        }
        var machine = try restorer.finish(isCounted: false)
        machine.delayJobsThatBecameReadyEarly()
        return machine
    }

    private mutating func delayJobsThatBecameReadyEarly() {
        for slot in slots.indices where slots[slot].isReady && slots[slot].notBefore ?? now > now {
            leaveReady(slot)
            becomeReadyOrWait(slot)
        }
    }
}
