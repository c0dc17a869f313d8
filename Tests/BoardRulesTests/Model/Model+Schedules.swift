import BoardRules
import Primitives

/// Schedules without jitter. Their times are the leader's business: the rules only take its steps.
extension Model {
    final class Timetable {
        var schedule: Schedule
        var isPaused = false
        /// The position of its last change.
        var revision: UInt64 = 0
        var due: Int64 = 0
        var runs: UInt64 = 0
        var missed: UInt64 = 0
        var skipped: UInt64 = 0
        var lastOutcome: ScheduleOutcome?
        var lastSuccess: JobTimestamp?

        init(_ schedule: Schedule) { self.schedule = schedule }
    }

    func setSchedule(_ schedule: Schedule, on board: Board) {
        let old = board.schedules[schedule.name]
        guard old?.schedule != schedule else { return }
        let timetable = old ?? Timetable(schedule)
        emit(.changed, on: board)
        if old?.schedule.timing != schedule.timing { timetable.due = now + 1 }
        timetable.schedule = schedule
        timetable.revision = position
        board.schedules[schedule.name] = timetable
    }

    func pauseSchedule(_ name: String, on board: Board, _ isPaused: Bool) throws {
        let timetable = try unwrap(board.schedules[name], else: .notFound)
        guard timetable.isPaused != isPaused else { return }
        emit(.changed, on: board)
        timetable.isPaused = isPaused
        timetable.revision = position
        timetable.due = now + 1
    }

    func deleteSchedule(_ name: String, on board: Board) throws {
        _ = try unwrap(board.schedules.removeValue(forKey: name), else: .notFound)
        emit(.changed, on: board)
    }

    /// `ids`: the uuids that the machine gave the runs.
    func apply(_ step: ScheduleStep, ids: [JobID]) {
        let board = board(step.board)
        guard let timetable = board.schedules[step.name], !timetable.isPaused, timetable.revision == step.revision,
            timetable.due == step.due.milliseconds, step.runs.allSatisfy({ $0.milliseconds <= now })
        else { return note(.staleStep) }
        if !step.runs.isEmpty, format >= .three { supersedeFailingRun(of: timetable, on: board) }
        var ids = ids[...]
        var refused = 0 as UInt64
        var skipped = 0 as UInt64
        for _ in step.runs {
            do {
                _ = try runSchedule(step.name, on: board, id: ids.first)
                ids = ids.dropFirst()
            } catch {
                if (error as? JobboardError)?.code == .duplicate { skipped += 1 } else { refused += 1 }
            }
        }
        for count in [UInt64(step.missed), refused, skipped] where count > 0 { emit(.missed, on: board) }
        note(.runRefused, if: refused > 0)
        timetable.missed += UInt64(step.missed) + refused
        timetable.skipped += skipped
        timetable.due = step.next.milliseconds
    }

    /// A failed job makes way for the next run, unless it will end on its own and the schedule is still the same.
    private func supersedeFailingRun(of timetable: Timetable, on board: Board) {
        guard let item = board.items.first(where: { $0.schedule == timetable.schedule.name && $0.isOnBoard }) else { return }
        let blocks = timetable.schedule.overlap != .allow || item.new.key != nil && !item.hasLostKey
        guard blocks, item.state == .unclaimed, item.failures > 0, !item.run.hasWaited,
            item.maxFailures == nil || item.position < timetable.revision
        else { return }
        note(.superseded)
        trash(item, because: "superseded by a later run")
    }

    /// An attempt at a job has ended.
    func record(_ kind: ScheduleOutcome.Kind, of item: Item) {
        guard format >= .three, let name = item.schedule, let timetable = item.board.schedules[name] else { return }
        let time = JobTimestamp(milliseconds: now)
        timetable.lastOutcome = ScheduleOutcome(kind, of: item.id, at: time)
        if kind == .complete { timetable.lastSuccess = time }
    }

    func runSchedule(_ name: String, on board: Board, id: JobID?) throws -> Answer {
        let timetable = try unwrap(board.schedules[name], else: .notFound)
        let live = board.items.filter { $0.schedule == name && $0.isOnBoard }
        let overlap = timetable.schedule.overlap
        var job = timetable.schedule.job
        job.id = id ?? JobID(high: .max, low: .max)
        if overlap != .allow, let earlier = live.first {
            try require(overlap == .queueOne && live.count == 1, else: .duplicate, by: .runSkipped)
            job.after = [earlier.id]
            job.afterFailed = .run
            note(.runQueued)
        }
        let answer = try post([job], on: board)[0]
        try require(!answer.isDuplicate, else: .duplicate)
        board.item(job.id)?.schedule = name
        timetable.runs += 1
        return answer
    }
}
