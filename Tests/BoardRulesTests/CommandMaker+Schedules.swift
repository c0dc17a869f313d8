import BoardRules

extension CommandMaker {
    /// Mostly the steps that a leader would propose for a schedule on board x.
    mutating func scheduleCommand() -> Command {
        guard let status = schedules.randomElement(using: &random), random.chance(80) else {
            var job = newJob(0, random.pick(["a", "b"]))
            job.group = random.pick([nil, "a", "c"])
            job.key = random.pick([nil, nil, nil, "k1"])
            if usesResults(30) { job.maxRunMilliseconds = 500 }
            if usesResults(30) { job.maxFailures = 3 }
            if usesWorkflows(20) { job.onTrash = hook() }
            let timing = Schedule.Timing.every(.seconds(1 + random.below(2)))
            let overlap = random.pick(Schedule.Overlap.allCases)
            return .flow(board: "x", .setSchedule(Schedule(random.pick(["s", "t"]), timing, job: job, overlap: overlap)))
        }
        let name = status.schedule.name
        switch random.below(12) {
        case 0: return .flow(board: board(), .deleteSchedule(name))
        case 1, 2: return .flow(board: "x", .pauseSchedule(name, isPaused: random.chance(30)))
        case 3, 4: return .flow(board: "x", .runSchedule(name))
        default:
            var step = ScheduleStep(
                board: "x", name: name, revision: status.revision, due: status.due, next: status.due.adding(milliseconds: 10))
            step.runs = (0..<random.below(4)).map { status.due.adding(milliseconds: Int64($0)) }
            if random.chance(20) { step.missed = 2 }
            // As from an earlier leader.
            if random.chance(10) {
                step.revision -= 1
            } else if random.chance(10) {
                step.due = step.due.adding(milliseconds: -10)
            }
            return .stepSchedule(step)
        }
    }
}
