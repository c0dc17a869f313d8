extension BoardMachine {
    /// This state at an earlier log time, for a new cluster; see `TimeRewind`. It has no sessions that number requests.
    ///
    /// Precondition: `time` is positive and before `now`.
    package func rewound(to time: JobTimestamp) throws(BrokenInvariant) -> BoardMachine {
        precondition(time.milliseconds > 0 && time < now, "log time can't go back from \(now) to \(time)")
        let rewind = TimeRewind(wrong: now, right: time)
        var saver = BoardSaver(self)
        var counters = saver.counters
        (counters.now, counters.sessionsEndFrom) = (time, rewind.moved(counters.sessionsEndFrom))
        var restorer = try BoardRestorer(limits: limits, counters: counters, format: format)
        while let board = saver.nextBoard() {
            try restorer.add(rewind.moved(board))
            while var key = saver.nextTimedKey() {
                key.end = rewind.moved(milliseconds: key.end)
                try restorer.add(key)
            }
        }
        while var session = saver.nextOwningSession()?.session {
            session.openedOn = rewind.moved(session.openedOn)
            try restorer.add(session)
            while var entity = saver.nextEntity() {
                entity.registeredOn = rewind.moved(entity.registeredOn)
                try restorer.add(entity)
            }
        }
        while let operation = saver.nextBulk() { try restorer.add(rewind.moved(operation)) }
        while let part = saver.nextFlow() { try restorer.add(rewind.moved(part)) }
        while let job = saver.nextJob() { try restorer.add(rewind.moved(job)) }
        while let job = saver.nextCompleted() { try restorer.addCompleted(rewind.moved(job)) }
        while let key = saver.nextKey() { try restorer.add(rewind.moved(key)) }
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
