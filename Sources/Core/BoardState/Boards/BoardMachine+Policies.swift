/// Changes to what is set for a board, and what follows from them.
extension BoardMachine {
    /// The index of a board that exists. Throws `not_found`.
    func existing(_ board: String) throws(JobboardError) -> BoardIndex {
        guard let index = boards.indexes[board] else { throw JobboardError(.notFound, "there is no board \(board)") }
        return index
    }

    /// Throws `overloaded` if the board has no policy and can't get one. `board`: nil if it does not exist yet.
    func checkRoomForPolicy(_ board: BoardIndex?) throws(JobboardError) {
        if let board, boards[board].policy != nil { return }
        guard boards.policies.boards < limits.boardsWithPolicy else {
            throw JobboardError(.overloaded, "\(boards.policies.boards) boards have pauses or settings, which is the limit")
        }
    }

    /// The event of the change must have been emitted before.
    mutating func changePolicy(of board: BoardIndex, _ change: (inout BoardPolicy.Values) -> Void) {
        let old = boards[board].policy
        var values = old?.values ?? BoardPolicy.Values(position: lastPosition)
        change(&values)
        let new = values.isEmpty ? nil : BoardPolicy(values)
        if let old { boards.policies.count(old, -1, limits) }
        if let new { boards.policies.count(new, 1, limits) }
        boards[board].policy = new
        let names = new?.unclaimableNames ?? []
        if names != old?.unclaimableNames ?? [] {
            startUnpaused(of: board, without: names)
            for entry in groups.names.on(board) { offer(entry.index) }
        }
        if new?.values.pauses != old?.values.pauses { reopen(board) }
    }

    /// Has the claims that wait on this board tried again.
    mutating func reopen(_ board: BoardIndex) {
        if !boards.reopened.contains(board) { boards.reopened.append(board) }
    }

    /// The board is dropped, and with it what was set for it.
    mutating func endPolicy(of board: BoardIndex) {
        setSweep(of: board, to: nil)
        setEndOfMemory(of: board, to: nil)
        if let policy = boards[board].policy { boards.policies.count(policy, -1, limits) }
    }

    /// The number of boards with pauses or settings.
    package var policyCount: Int { boards.policies.boards }
    /// How many complete jobs the settings of all boards ask to remember.
    package var ownMemoryJobs: Int { boards.policies.memory.jobs }
    /// The number of keys that are held until a certain time.
    package var timedKeyCount: Int { timedKeys.count }

    // MARK: Settings

    /// The settings that a command leaves the board with. Throws `invalid_argument` or `overloaded`.
    func settingsToBe(
        of board: String, _ settings: BoardSettings, resets: Bool
    ) throws(JobboardError) -> BoardSettings {
        let index = boards.indexes[board]
        let policy = index.flatMap { boards[$0].policy }
        let old = policy?.settings ?? BoardSettings()
        let new = resets ? settings : settings.filled(from: old)
        guard new != old else { return new }
        try validator.checkOrder(of: new)
        if index == nil { try checkRoomForBoard() }
        try checkRoomForPolicy(index)
        guard new.hasOwnMemory || policy?.values.hasOwnMemory == true else { return new }
        let before = policy?.values.hasOwnMemory == true ? limits.memory(of: old) : CompletedLimits()
        let after = limits.memory(of: new)
        let others = (
            jobs: boards.policies.memory.jobs - before.jobs, bytes: boards.policies.memory.bytes - before.bytes
        )
        guard others.jobs + after.jobs <= limits.ownCompletedJobs, others.bytes + after.bytes <= limits.ownCompletedBytes else {
            throw JobboardError(
                .overloaded,
                "boards with settings may remember \(limits.ownCompletedJobs) complete jobs and "
                    + "\(limits.ownCompletedBytes) bytes together; \(others.jobs) and \(others.bytes) are taken")
        }
        return new
    }

    /// `settings`: what `settingsToBe` returned.
    mutating func configure(_ name: String, _ settings: BoardSettings, into events: inout [JobEvent]) {
        let board = boardForPost(name)
        if boards[board].policy != nil { setSweep(of: board, to: nil) }
        emit(.changed, ofBoard: board, into: &events)
        keepForgotten(on: board)
        changePolicy(of: board) { values in
            values.settings = settings
            if settings.hasOwnMemory { values.hasOwnMemory = true }
        }
        if boards[board].policy?.values.hasOwnMemory == true {
            startOwnMemory(of: board)
            tendMemory(of: board)
        }
        planSweep(of: board, restarts: true)
        dropIfEmpty(board)
    }

    func currentSettings(of board: String) -> BoardSettings {
        boards.indexes[board].flatMap { boards[$0].policy?.settings } ?? BoardSettings()
    }

    /// Adds an event of a whole board with the next position.
    mutating func emit(
        _ kind: JobEvent.Kind, ofBoard board: BoardIndex, name: String? = nil, flow: BoardFlow? = nil, reason: String? = nil,
        group: String? = nil, into events: inout [JobEvent]
    ) {
        lastPosition += 1
        events.append(
            JobEvent(
                position: lastPosition, kind: kind, time: now, board: boards[board].name, job: nil, name: name,
                failure: reason, flow: flow, group: group))
    }
}
