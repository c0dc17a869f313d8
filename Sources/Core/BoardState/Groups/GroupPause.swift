/// Why and until when a group's claims are stopped. Behind a reference, since few groups have one.
package final class GroupPause: Sendable, Equatable {
    package let reason: String?
    package let until: JobTimestamp?

    package init(reason: String?, until: JobTimestamp?) {
        self.reason = reason
        self.until = until
    }

    package static func == (left: GroupPause, right: GroupPause) -> Bool {
        left.reason == right.reason && left.until == right.until
    }
}

/// A pause belongs to its group and not to a policy, so it changes no limit. It keeps the group in existence.
extension BoardMachine {
    /// Throws `invalid_argument` or `overloaded`.
    func planPause(_ pause: GroupPause, of group: String, on name: String) throws(JobboardError) -> Plan {
        if let until = pause.until, until <= now {
            throw JobboardError(.invalidArgument, "the pause would be over already, since until is \(until)")
        }
        let board = boards.indexes[name]
        if board == nil { try checkRoomForBoard() }
        let found = board.flatMap { groups.find(group, on: $0) }
        if found == nil { try checkRoom(forGroups: 1, on: board) }
        return found.flatMap { groups[$0].limits.pause } == pause ? .noOp(.done) : .pauseGroup(group, on: name, pause)
    }

    func planResume(of group: String, on name: String) -> Plan {
        let found = boards.indexes[name].flatMap { groups.find(group, on: $0) }
        return found.flatMap { groups[$0].limits.pause == nil ? nil : .resumeGroup($0) } ?? .noOp(.done)
    }

    /// Replaces an earlier pause.
    mutating func pause(group name: String, on boardName: String, _ pause: GroupPause, into events: inout [JobEvent]) {
        let board = boardForPost(boardName)
        keepBatch(of: GroupKey(board: board, name: name))
        let text = "group \(name) paused" + (pause.reason.map { ": \($0)" } ?? "")
        emit(.changed, ofBoard: board, reason: text, group: name, into: &events)
        let index = groups.find(name, on: board) ?? add(Group(name: name, board: board, serial: lastPosition))
        setPause(pause, of: index)
        offer(index)
    }

    mutating func resume(group index: GroupIndex, into events: inout [JobEvent]) {
        let board = groups[index].board
        let name = groups[index].name
        emit(.changed, ofBoard: board, reason: "group \(name) resumed", group: name, into: &events)
        setPause(nil, of: index)
        reconsider(group: index)
        reopen(board)
        dropIfEmpty(board)
    }

    mutating func setPause(_ pause: GroupPause?, of index: GroupIndex) {
        if let timer = timer(ofGroup: index) { timers.remove(timer) }
        let step = (pause == nil ? 0 : 1) - (groups[index].limits.pause == nil ? 0 : 1)
        boards[groups[index].board].flow.pausedGroups += step
        groups.setPause(pause, of: index)
        if let timer = timer(ofGroup: index) { timers.insert(timer) }
    }
}
