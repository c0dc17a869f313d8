import BoardState
import Consensus
import WireFormat

/// Schedules: the leader computes which runs are due, and proposes them.
extension Engine {
    /// The leader's planner is renewed only when a schedule is due, so its time zones may be too old for a question.
    private var planner: SchedulePlanner {
        let isFresh = turn.now.monotonic < leader.schedules.since + ScheduleSteps.refreshAfter
        return (isFresh ? leader.schedules.planner : nil) ?? SchedulePlanner(timeZoneFile: settings.timeZoneFile)
    }

    /// Called once a turn. While disks or memory are short, runs wait like other posts, and are then late.
    mutating func proposeScheduleSteps() {
        guard leader.term > 0, let due = state.machine.nextScheduleTime else { return }
        let now = JobTimestamp(milliseconds: Int64(clamping: replica.stamp()))
        guard due <= now, turn.now.monotonic >= leader.schedules.pausedUntil, mayPropose(for: .schedules), !room.disk.isShort
        else { return }
        if leader.schedules.planner == nil || turn.now.monotonic >= leader.schedules.since + ScheduleSteps.refreshAfter {
            leader.schedules = ScheduleSteps(
                planner: SchedulePlanner(timeZoneFile: settings.timeZoneFile), since: turn.now.monotonic)
        }
        let steps = dueSteps(at: now)
        guard !steps.isEmpty else {
            leader.schedules.pausedUntil = turn.now.monotonic + 100
            return
        }
        propose(steps.map { .stepSchedule($0) }, for: .schedules)
    }

    private mutating func dueSteps(at now: JobTimestamp) -> [ScheduleStep] {
        var planner = planner
        var stuck = leader.schedules.stuck
        var notices = [Notice]()
        var steps = [ScheduleStep]()
        var work = 0
        var growth = 0
        state.machine.forEachSchedule(dueBy: now) { board, status in
            let isSmall = state.machine.isSmall(board: board)
            let isHeavy = hasHeavyPins(board)
            guard !stuck.contains(status.revision), isSmall || !room.memory.refusesPosts(hasHeavyPins: isHeavy) else {
                return true
            }
            let isLarge = status.schedule.job.details.count >= settings.limits.largeDetailsBytes
            guard !isLarge || room.backlog.refusal == .nothing else { return true }
            do throws(JobboardError) {
                let step = try planner.step(of: status, on: board, at: now)
                let bytes = step.runs.count * status.schedule.costOfRun
                work += 1 + step.runs.count + min(Int(step.missed), SchedulePlanner.timesPerStep) / 20
                if room.memory.hasRoomForPost(of: UInt64(growth + bytes), isOfSmallBoard: isSmall, hasHeavyPins: isHeavy) {
                    growth += bytes
                    steps.append(step)
                }
            } catch {
                stuck.insert(status.revision)
                notices.append(.scheduleStuck(board: board, name: status.schedule.name, reason: error.message))
            }
            return work < ScheduleSteps.perEntry
        }
        leader.schedules.planner = planner
        leader.schedules.stuck = stuck
        effects += notices.prefix(10).map { .notice($0) }
        return steps
    }

    /// The rules of the log know no calendar, so the leader checks expressions and time zones.
    func refusal(ofTimingIn command: Command) -> JobboardError? {
        var planner = planner
        return planner.refusal(ofTimingIn: command)
    }

    func answer(_ query: FlowQuery, on board: String) -> Response {
        var planner = planner
        let now = time
        do {
            return .flow(try planner.answer(query, on: board, in: state.machine, at: now))
        } catch {
            return .failed(error)
        }
    }
}
