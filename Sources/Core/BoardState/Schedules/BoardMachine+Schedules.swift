/// Setting, pausing and listing schedules.
extension BoardMachine {
    /// The number of schedules in the cluster.
    package var scheduleCount: Int { schedules.count }

    /// Throws `not_found`.
    func knownSchedule(_ name: String, on board: String) throws(JobboardError) -> (key: BoardKey, status: ScheduleStatus) {
        guard let key = boards.indexes[board].map({ BoardKey(board: $0, key: name) }), let status = schedules[key] else {
            throw JobboardError(.notFound, "there is no schedule \(name) on board \(board)")
        }
        return (key, status)
    }

    /// Whether setting the schedule changes anything. Throws `overloaded`.
    func isChange(_ schedule: Schedule, on board: String) throws(JobboardError) -> Bool {
        if let old = try? knownSchedule(schedule.name, on: board) { return old.status.schedule != schedule.normalized }
        let own = boards.indexes[board].map { boards[$0].flow.schedules } ?? 0
        guard hasShare(of: limits.schedules, all: schedules.count, own: own, adding: 1) else {
            throw JobboardError(.overloaded, "the cluster has \(schedules.count) schedules, which is the limit")
        }
        if boards.indexes[board] == nil { try checkRoomForBoard() }
        return true
    }

    /// A schedule that exists keeps its counters and its pause, and its next run unless the timing changes.
    mutating func set(_ schedule: Schedule, on board: String, into events: inout [JobEvent]) {
        let key = BoardKey(board: boardForPost(board), key: schedule.name)
        var status = schedules[key] ?? ScheduleStatus(schedule, revision: 0, due: now)
        let restarts = status.revision == 0 || status.schedule.timing != schedule.timing
        if status.revision == 0 { boards[key.board].flow.schedules += 1 }
        status.schedule = schedule.normalized
        revise(key, status, restarts: restarts, "set", into: &events)
    }

    mutating func pause(schedule key: BoardKey, _ isPaused: Bool, into events: inout [JobEvent]) {
        guard var status = schedules[key] else { return }
        status.isPaused = isPaused
        revise(key, status, restarts: true, isPaused ? "paused" : "resumed", into: &events)
    }

    /// A new revision voids the steps that are in flight.
    private mutating func revise(
        _ key: BoardKey, _ status: ScheduleStatus, restarts: Bool, _ verb: String, into events: inout [JobEvent]
    ) {
        emit(.changed, ofBoard: key.board, reason: "schedule \(key.key) \(verb)", into: &events)
        var status = status
        status.revision = lastPosition
        if restarts {
            status.due = now.adding(milliseconds: 1)
            status.isPlanned = false
        }
        schedules[key] = status
    }

    /// Its jobs stay.
    mutating func delete(schedule key: BoardKey, into events: inout [JobEvent]) {
        emit(.changed, ofBoard: key.board, reason: "schedule \(key.key) deleted", into: &events)
        schedules[key] = nil
        boards[key.board].flow.schedules -= 1
        dropIfEmpty(key.board)
    }

    // MARK: Questions

    /// Throws `not_found`.
    package func schedule(_ name: String, on board: String) throws(JobboardError) -> ScheduleStatus {
        var found = try knownSchedule(name, on: board)
        found.status.live = schedules.live[found.key]?.count ?? 0
        return found.status
    }

    package func schedules(on board: String, from name: String, limit: Int) -> SchedulesPage {
        var found = [ScheduleStatus]()
        var bytes = 0
        for entry in schedules.names.on(boards.indexes[board] ?? .nowhere, from: name) {
            guard found.count < limit, bytes < limits.pageBytes else {
                return SchedulesPage(schedules: found, cursor: entry.name)
            }
            guard let status = try? schedule(entry.name, on: board) else { continue }
            found.append(status)
            bytes += status.schedule.cost
        }
        return SchedulesPage(schedules: found, cursor: nil)
    }

    /// Calls `body` with the schedules that are due by a time, the earliest first, until it returns false.
    package func forEachSchedule(dueBy time: JobTimestamp, _ body: (_ board: String, ScheduleStatus) -> Bool) {
        var location = schedules.order.start
        while let due = schedules.order.element(from: &location), due.time <= time, let status = schedules[due.key] {
            guard body(boards[due.key.board].name, status) else { return }
            location.moveOn()
        }
    }

    /// When a leader must next look at a schedule.
    package var nextScheduleTime: JobTimestamp? { schedules.order.first?.time }
}
