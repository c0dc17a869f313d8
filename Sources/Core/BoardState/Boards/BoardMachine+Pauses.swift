/// Pauses of boards, and of the jobs of one name.
extension BoardMachine {
    /// Throws `invalid_argument` or `overloaded`, and in format 1 `not_found`.
    func checkPausable(_ want: PauseRequest) throws(JobboardError) {
        let board = format.has(.pausesOfNewBoards) ? boards.indexes[want.board] : try existing(want.board)
        if board == nil { try checkRoomForBoard() }
        if let until = want.until, until <= now {
            throw JobboardError(.invalidArgument, "the pause would be over already, since until is \(until)")
        }
        if let board, let old = pause(of: board, named: want.name), let end = end(of: want), old.until.map({ end < $0 }) ?? true {
            if !format.has(.longestPause), !old.flow.isSubset(of: want.flow) {
                throw JobboardError(
                    .invalidArgument, "this would shorten the pause of the other direction; pause both, or give no end")
            }
            if format.has(.longestPause), !want.flow.isSubset(of: old.flow) {
                throw JobboardError(
                    .invalidArgument,
                    "posts and claims share one end, and the other is paused for longer; resume it first, or give no end")
            }
        }
        try checkRoomForPolicy(board)
        let pauses = board.flatMap { boards[$0].policy?.values.pauses } ?? []
        guard
            want.name == nil || pauses.contains(where: { $0.name == want.name })
                || pauses.count(where: { $0.name != nil }) < limits.pausedNames
        else {
            throw JobboardError(
                .invalidArgument, "at most \(limits.pausedNames) names can be paused on board \(want.board); resume one first")
        }
    }

    private func end(of want: PauseRequest) -> JobTimestamp? {
        want.milliseconds.map { now.adding(milliseconds: Int64(clamping: $0)) } ?? want.until
    }

    /// Stops posts or claims, in addition to what is stopped already. The later end wins; in format 1, the one given last.
    mutating func pause(_ want: PauseRequest, into events: inout [JobEvent]) {
        let board = boardForPost(want.board)
        let old = pause(of: board, named: want.name)
        if let old { disarm(old, of: board) }
        var until = end(of: want)
        var reason = want.reason
        if format.has(.longestPause), let old, let end = until, old.until.map({ end < $0 }) ?? true {
            until = old.until
            reason = old.reason ?? reason
        }
        emit(.paused, ofBoard: board, name: want.name, flow: want.flow, reason: want.reason, into: &events)
        let new = BoardPause(
            name: want.name, flow: want.flow.union(old?.flow ?? []), reason: reason, since: now, until: until,
            position: lastPosition)
        changePolicy(of: board) { values in
            values.pauses.removeAll { $0.name == want.name }
            let offset = values.pauses.firstIndex { BoardPause.areInOrder(new, $0) } ?? values.pauses.count
            values.pauses.insert(new, at: offset)
        }
        arm(new, of: board)
    }

    /// The pause that a command resumes; nil if nothing of it is stopped. Throws `not_found` if there is no such board.
    func resumable(_ board: String, name: String?, _ flow: BoardFlow) throws(JobboardError) -> (BoardIndex, BoardPause)? {
        let board = try existing(board)
        guard let pause = pause(of: board, named: name), !pause.flow.isDisjoint(with: flow) else { return nil }
        return (board, pause)
    }

    /// Lets posts or claims go on.
    mutating func resume(_ board: BoardIndex, _ pause: BoardPause, _ flow: BoardFlow, into events: inout [JobEvent]) {
        disarm(pause, of: board)
        emit(.resumed, ofBoard: board, name: pause.name, flow: flow.intersection(pause.flow), into: &events)
        let left = BoardPause(
            name: pause.name, flow: pause.flow.subtracting(flow), reason: pause.reason, since: pause.since, until: pause.until,
            position: pause.position)
        changePolicy(of: board) { values in
            guard let offset = values.pauses.firstIndex(of: pause) else { return }
            values.pauses.remove(at: offset)
            if !left.flow.isEmpty { values.pauses.insert(left, at: offset) }
        }
        if left.flow.isEmpty { dropIfEmpty(board) } else { arm(left, of: board) }
    }

    /// A pause has reached its end.
    mutating func endPause(_ timer: Timer, of board: BoardIndex, into events: inout [JobEvent]) {
        guard let pause = boards[board].policy?.values.pauses.first(where: { $0.position == timer.position }) else {
            fatalError("the timer of a pause is left that was ended before")
        }
        resume(board, pause, pause.flow, into: &events)
    }

    private func pause(of board: BoardIndex, named name: String?) -> BoardPause? {
        boards[board].policy?.values.pauses.first { $0.name == name }
    }

    func timer(of pause: BoardPause, on board: BoardIndex) -> Timer? {
        pause.until.map { Timer(deadline: $0.milliseconds, position: pause.position, owner: .board(board, .pause)) }
    }

    mutating func arm(_ pause: BoardPause, of board: BoardIndex) {
        if let timer = timer(of: pause, on: board) { timers.insert(timer) }
    }

    private mutating func disarm(_ pause: BoardPause, of board: BoardIndex) {
        if let timer = timer(of: pause, on: board) { timers.remove(timer) }
    }

    // MARK: What a pause refuses

    /// Throws `paused` if a job of this name can't be posted now. Jobs that exist already can, since that changes nothing.
    @inline(__always)
    func checkNotPaused(_ name: String, on board: BoardIndex?) throws(JobboardError) {
        guard let board, let policy = boards[board].policy, let pause = policy.pause(of: .posts, name) else { return }
        throw JobboardError(.paused, "board \(boards[board].name) takes no \(pause.words)")
    }

    /// Why a job can't be claimed although its time has come.
    func pausedError(_ slot: Slot, _ pause: BoardPause) -> JobboardError {
        let board = boards[slots[slot].board].name
        return JobboardError(
            .unclaimable, "job \(slots[slot].id) waits, since board \(board) gives out no \(pause.words)", reason: .paused)
    }
}

extension BoardPause {
    /// Such as `jobs named mail until 2026-03-01T12:00:00.000Z: the server is down`.
    fileprivate var words: String {
        let end = until.map { " until \($0)" } ?? ""
        return "jobs" + (name.map { " named \($0)" } ?? "") + end + (reason.map { ": \($0)" } ?? "")
    }
}
