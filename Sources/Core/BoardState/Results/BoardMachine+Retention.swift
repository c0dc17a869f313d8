/// How long complete jobs are remembered, and how long trashed ones are kept.
extension BoardMachine {
    /// Remembers a complete job, and forgets others if there are too many.
    mutating func remember(_ slot: Slot) {
        let board = slots[slot].board
        boards[board].remembered += 1
        enterMemory(slots.completedEntry(slot), of: board)
        guard !boards[board].completed.isOwn else {
            _ = tendMemory(of: board)
            return
        }
        while completed.isOver(limits.sharedRetention) { forgetOldest(on: boardWithLargestShare(likely: board)) }
    }

    @inline(__always)
    mutating func enterMemory(_ entry: CompletedMemory.Entry, of board: BoardIndex) {
        boards[board].completed.insert(entry)
        countShared(entry, of: board, 1)
    }

    @inline(__always)
    private mutating func leaveMemory(_ entry: CompletedMemory.Entry, of board: BoardIndex) {
        boards[board].completed.remove(entry)
        countShared(entry, of: board, -1)
    }

    @inline(__always)
    private mutating func countShared(_ entry: CompletedMemory.Entry, of board: BoardIndex, _ sign: Int) {
        guard !boards[board].completed.isOwn else { return }
        completed.count += sign
        completed.bytes += sign * Int(entry.cost)
        noteSharedChange(of: board)
    }

    /// The job stays if a dependant or a caller needs it.
    private mutating func forgetOldest(on board: BoardIndex) {
        guard let entry = boards[board].completed.entries.first else { fatalError("no complete job is remembered") }
        leaveMemory(entry, of: board)
        if isNeeded(entry.slot) { pin(entry.slot) } else { forgetComplete(entry.slot) }
    }

    /// Whether a dependant or a caller may read the job's result.
    @inline(__always)
    func isNeeded(_ slot: Slot) -> Bool {
        parentIndex.hasPins && parentIndex.isNeeded(slots[slot])
            || calls.caller(thatNeeds: slots[slot].position, format: format) != nil
    }

    /// Forgets a complete job out of turn.
    mutating func forgetRemembered(_ entry: CompletedMemory.Entry) {
        let slot = entry.slot
        let board = slots[entry.slot].board
        if slots[slot].has(.isPinned) {
            boards.unpin(entry, on: board)
        } else {
            leaveMemory(entry, of: board)
            if boards[board].completed.isOwn { armMemory(of: board) }
        }
        forgetComplete(slot)
    }

    /// Forgets a job that is in no memory any more.
    private mutating func forgetComplete(_ slot: Slot) {
        lanes[lane(of: slot)].complete.remove(ordered(slot))
        let board = slots[slot].board
        free(slot)
        boards[board].remembered -= 1
        if boards[board].remembered == 0 { dropIfEmpty(board) }
    }

    // MARK: Boards with a memory of their own

    /// Takes the board's complete jobs out of the memory that it shared with others.
    mutating func startOwnMemory(of board: BoardIndex) {
        guard !boards[board].completed.isOwn else { return }
        completed.count -= boards[board].completed.count
        completed.bytes -= boards[board].completed.bytes
        boards[board].completed.isOwn = true
        noteSharedChange(of: board)
    }

    /// Forgets complete jobs that are too many or too old for the board, but only some at once. The board's timer sees to the
    /// others. Returns how many it forgot.
    @discardableResult
    mutating func tendMemory(of board: BoardIndex) -> Int {
        var forgotten = 0
        while forgotten < limits.forgottenAtOnce, let end = endOfOldest(on: board), end <= now.milliseconds {
            forgetOldest(on: board)
            forgotten += 1
        }
        armMemory(of: board)
        return forgotten
    }

    /// When the board's oldest complete job is to be forgotten; nil if there is none, or no reason yet.
    private func endOfOldest(on board: BoardIndex) -> Int64? {
        let memory = boards[board].completed
        guard memory.isOwn, let oldest = memory.entries.first, let policy = boards[board].policy else { return nil }
        if memory.isOver(limits.memory(of: policy.settings)) { return 0 }
        return policy.settings.completeMilliseconds.map {
            Self.moment(slots[oldest.slot].lastModified.milliseconds, plus: $0)
        }
    }

    private mutating func armMemory(of board: BoardIndex) {
        // What is due already waits for the next block.
        let end = endOfOldest(on: board).map { max($0, now.milliseconds + 1) }
        setEndOfMemory(of: board, to: end)
    }

    // MARK: The trash

    /// Called when a job of a board with settings was trashed, and when these have changed.
    mutating func planSweep(of board: BoardIndex, restarts: Bool = false) {
        let keeps = boards[board].policy?.settings.trashedMilliseconds
        guard let keeps, boards[board].counts.trashed > 0 else { return setSweep(of: board, to: nil) }
        guard restarts || boards[board].cleanup.sweep == nil else { return }
        setSweep(of: board, to: TrashSweep(due: restarts ? now.milliseconds + 1 : Self.moment(now.milliseconds, plus: keeps)))
    }

    /// Purges jobs that have been in the trash for too long. Looks at some of them at once, and goes on in the next block.
    /// Returns how many it looked at.
    mutating func sweepTrash(of board: BoardIndex, into events: inout [JobEvent]) -> Int {
        guard var sweep = boards[board].cleanup.sweep, let keeps = boards[board].policy?.settings.trashedMilliseconds else {
            fatalError("board \(boards[board].name) keeps its trash for good")
        }
        for examined in 0..<limits.forgottenAtOnce {
            guard let slot = nextTrashed(on: board, of: &sweep) else {
                // Jobs that were trashed meanwhile are not due before those that are left.
                let oldest = min(sweep.oldest, now.milliseconds)
                let next = max(Self.moment(oldest, plus: keeps), Self.moment(now.milliseconds, plus: max(1000, keeps / 16)))
                setSweep(of: board, to: boards[board].counts.trashed > 0 ? TrashSweep(due: next) : nil)
                return examined
            }
            let since = slots[slot].lastModified.milliseconds
            if Self.moment(since, plus: keeps) <= now.milliseconds, unfinishedHookJob(of: slot) == nil {
                _ = purge(slot, into: &events)
            } else {
                sweep.oldest = min(sweep.oldest, since)
            }
        }
        sweep.due = now.milliseconds + 1
        setSweep(of: board, to: sweep)
        return limits.forgottenAtOnce
    }

    /// The next job for a sweep, which moves on to it; nil at the end.
    private func nextTrashed(on board: BoardIndex, of sweep: inout TrashSweep) -> Slot? {
        while true {
            let trash = lanes[lane(board, sweep.priority)].trash
            var location = trash.location(after: sweep.position)
            if let found = trash.element(from: &location) {
                sweep.position = found.position
                return found.slot
            }
            let next = Int(sweep.priority.rawValue) + 1
            guard next < JobPriority.allCases.count else { return nil }
            sweep.priority = JobPriority.allCases[next]
            sweep.position = 0
        }
    }

    mutating func setSweep(of board: BoardIndex, to sweep: TrashSweep?) {
        if let old = boards[board].cleanup.sweep { timers.remove(timer(.trash, old.due, ofBoard: board)) }
        if let sweep { timers.insert(timer(.trash, sweep.due, ofBoard: board)) }
        boards[board].cleanup.sweep = sweep
    }

    mutating func setEndOfMemory(of board: BoardIndex, to end: Int64?) {
        guard end != boards[board].cleanup.memoryEnd else { return }
        if let old = boards[board].cleanup.memoryEnd { timers.remove(timer(.memory, old, ofBoard: board)) }
        if let end { timers.insert(timer(.memory, end, ofBoard: board)) }
        boards[board].cleanup.memoryEnd = end
    }

    /// A timer of a board with a policy.
    func timer(_ kind: Timer.OfBoard, _ end: Int64, ofBoard board: BoardIndex) -> Timer {
        Timer(deadline: end, position: boards[board].policy?.values.position ?? 0, owner: .board(board, kind))
    }

    private static func moment(_ time: Int64, plus milliseconds: UInt64) -> Int64 {
        JobTimestamp(milliseconds: time).adding(milliseconds: Int64(clamping: milliseconds)).milliseconds
    }
}

/// The search for jobs that have been in a board's trash for too long. It takes them in the order of priority and position.
package struct TrashSweep: Sendable, Equatable {
    /// When it begins or goes on, in milliseconds of log time.
    package var due: Int64
    /// The place of the last job that it has looked at.
    package var priority = JobPriority.allCases[0]
    package var position: UInt64 = 0
    /// When the oldest of the jobs that it has left was trashed, in milliseconds of log time.
    package var oldest = Int64.max

    package init(due: Int64) {
        self.due = due
    }
}
