package import BoardRules

// The encoding of what groups, schedules and dependencies add to jobs and to the log.

/// The second tag of the commands that share the tag `flow`. It follows their board.
enum FlowTag: UInt8 {
    case setGroup = 1
    case deleteGroup = 2
    case setSchedule = 3
    case deleteSchedule = 4
    case pauseSchedule = 5
    case runSchedule = 6
    case revive = 7
    case cancel = 8
    case purgeFinished = 9
    case deleteSharedLimit = 10
    case pauseGroup = 11
    case resumeGroup = 12
}

extension ByteWriter {
    /// `isPosted`: it belongs to a post, which does not know the positions of its dependencies.
    mutating func jobExtras(_ extras: JobExtras, isPosted: Bool) {
        let values = extras.values
        varint(
            flag(values.group != nil, 0) | flag(!values.after.isEmpty, 1) | flag(values.afterGroup != nil, 2)
                | flag(values.afterFailed != .trash, 3) | flag(values.maxDelayMilliseconds != nil, 4)
                | flag(values.schedule != nil, 5) | flag(values.scheduledFor != nil, 6) | flag(values.turn != nil, 7)
                | flag(values.maxRunMilliseconds != nil, 8) | flag(values.parents != nil, 9) | flag(values.runUntil != nil, 10)
                | flag(values.checkpoint != nil, 11) | flag(values.part != nil, 12) | flag(!values.marks.isEmpty, 13)
                | flag(values.workflow != nil, 14) | flag(values.isGroupInherited, 15) | flag(values.inheritsNothing, 16)
                | flag(values.olderVersions != nil, 17))
        if let value = values.group { string(value) }
        if !values.after.isEmpty { varint(UInt64(values.after.count)) }
        for dependency in values.after {
            jobID(dependency.id)
            if !isPosted { varint(dependency.position) }
        }
        if let value = values.afterGroup { string(value) }
        if values.afterFailed != .trash { u8(values.afterFailed.rawValue) }
        if let value = values.maxDelayMilliseconds { varint(value) }
        if let value = values.schedule { string(value) }
        if let value = values.scheduledFor { timestamp(value) }
        if let value = values.turn { varint(value) }
        if let value = values.maxRunMilliseconds { varint(value) }
        if let value = values.parents { parents(value) }
        if let value = values.runUntil { timestamp(value) }
        if let value = values.checkpoint { byteString(value) }
        if let value = values.part { part(value) }
        if !values.marks.isEmpty { u8(values.marks.rawValue) }
        if let value = values.workflow { workflow(value) }
        guard let older = values.olderVersions else { return }
        varint(UInt64(older.jobs.count))
        for job in older.jobs {
            jobID(job.id)
            varint(job.position)
        }
        bool(older.nextCheck != nil)
        if let time = older.nextCheck { timestamp(time) }
    }

    mutating func flowCommand(_ command: FlowCommand) {
        switch command {
        case .setGroup(let pattern, let policy, let resets):
            u8(FlowTag.setGroup.rawValue)
            groupRule(GroupRule(pattern: pattern, policy: policy))
            bool(resets)
        case .deleteGroup(let pattern): tagged(.deleteGroup, pattern)
        case .deleteSharedLimit(let pattern): tagged(.deleteSharedLimit, pattern)
        case .pauseGroup(let group, let reason, let until, let milliseconds):
            tagged(.pauseGroup, group)
            varint(flag(reason != nil, 0) | flag(until != nil, 1) | flag(milliseconds != nil, 2))
            if let reason { string(reason) }
            if let until { timestamp(until) }
            if let milliseconds { varint(milliseconds) }
        case .resumeGroup(let group): tagged(.resumeGroup, group)
        case .setSchedule(let value):
            u8(FlowTag.setSchedule.rawValue)
            schedule(value)
        case .deleteSchedule(let name): tagged(.deleteSchedule, name)
        case .pauseSchedule(let name, let isPaused):
            tagged(.pauseSchedule, name)
            bool(isPaused)
        case .runSchedule(let name): tagged(.runSchedule, name)
        }
    }

    private mutating func tagged(_ tag: FlowTag, _ name: String) {
        u8(tag.rawValue)
        string(name)
    }

    package mutating func groupRule(_ rule: GroupRule) {
        let policy = rule.policy
        varint(
            flag(policy.running != nil, 0) | flag(policy.weight != nil, 1) | flag(policy.maxJobs != nil, 2)
                | flag(policy.order != nil, 3) | flag(policy.together, 4))
        string(rule.pattern)
        for case let number? in [policy.running, policy.weight, policy.maxJobs] { signedVarint(Int64(number)) }
        if let order = policy.order { u8(order.rawValue) }
        varint(UInt64(policy.rates.count))
        for rate in policy.rates {
            signedVarint(Int64(rate.count))
            varint(rate.milliseconds)
            bool(rate.burst != nil)
            if let burst = rate.burst { signedVarint(Int64(burst)) }
        }
    }

    package mutating func groupRules(_ rules: [GroupRule]) {
        varint(UInt64(rules.count))
        for rule in rules { groupRule(rule) }
    }

    mutating func timing(_ timing: Schedule.Timing) {
        switch timing {
        case .cron(let text, let zone):
            bool(false)
            string(text)
            string(zone)
        case .every(let interval):
            bool(true)
            varint(interval.clampedMilliseconds)
        }
    }

    /// The job comes last, so that 0.2.0 can skip what format 3 adds to it.
    mutating func schedule(_ schedule: Schedule) {
        string(schedule.name)
        timing(schedule.timing)
        u8(schedule.overlap.rawValue)
        u8(schedule.catchUp.rawValue)
        varint(schedule.jitterMilliseconds)
        newJob(schedule.job)
    }

    mutating func scheduleStep(_ step: ScheduleStep) {
        string(step.board)
        string(step.name)
        varint(step.revision)
        timestamp(step.due)
        timestamp(step.next)
        varint(UInt64(step.missed))
        varint(UInt64(step.runs.count))
        for time in step.runs { timestamp(time) }
    }
}

extension ByteReader {
    mutating func jobExtras(isPosted: Bool, mayHaveHook: Bool = true) throws(WireError) -> JobExtras? {
        let flags = try flags(known: isPosted ? 0b1_1100_0011_0001_1111 : 0b10_1111_1111_1110_1111)
        guard mayHaveHook || !flags.has(14) else { throw WireError("a hook within a hook") }
        var values = JobExtras.Values()
        if flags.has(0) { values.group = try name() }
        for _ in 0..<(flags.has(1) ? try count(minimumSize: 16, maximum: RequestBounds.dependencies) : 0) {
            values.after.append(JobExtras.Dependency(id: try jobID(), position: try isPosted ? 0 : varint()))
        }
        if flags.has(2) { values.afterGroup = try name() }
        if flags.has(3) { values.afterFailed = try tag("rule for failed dependencies") }
        if flags.has(4) { values.maxDelayMilliseconds = try varint() }
        if flags.has(5) { values.schedule = try name() }
        if flags.has(6) { values.scheduledFor = try timestamp() }
        if flags.has(7) { values.turn = try varint() }
        if flags.has(8) { values.maxRunMilliseconds = try varint() }
        if flags.has(9) { values.parents = try parents() }
        if flags.has(10) { values.runUntil = try timestamp() }
        if flags.has(11) { values.checkpoint = try byteString() }
        if flags.has(12) { values.part = try part() }
        if flags.has(13) { values.marks = JobExtras.Marks(rawValue: try u8()) }
        if flags.has(14) { values.workflow = try workflow(isPosted: isPosted) }
        values.isGroupInherited = flags.has(15)
        values.inheritsNothing = flags.has(16)
        if flags.has(17) { values.olderVersions = try olderVersions() }
        guard flags.has(13) != values.marks.isEmpty else { throw WireError("a field for no marks") }
        guard flags != 0, flags.has(1) != values.after.isEmpty, flags.has(3) == (values.afterFailed != .trash) else {
            throw WireError("a field for no group, no dependency or the default rule")
        }
        return JobExtras(values)
    }

    private mutating func olderVersions() throws(WireError) -> JobExtras.OlderVersions {
        var older = JobExtras.OlderVersions([])
        for _ in 0..<(try count(minimumSize: 17, maximum: RequestBounds.dependencies)) {
            older.jobs.append(JobExtras.Dependency(id: try jobID(), position: try varint()))
        }
        older.nextCheck = try bool() ? timestamp() : nil
        return older
    }

    /// Any command with the tag `flow`.
    mutating func flowCommand() throws(WireError) -> Command {
        let board = try name()
        switch try tag("command about groups or schedules") as FlowTag {
        case .setGroup:
            let rule = try groupRule()
            return .flow(board: board, .setGroup(pattern: rule.pattern, rule.policy, resets: try bool()))
        case .deleteGroup: return .flow(board: board, .deleteGroup(pattern: try name()))
        case .deleteSharedLimit: return .flow(board: board, .deleteSharedLimit(pattern: try name()))
        case .pauseGroup:
            let group = try name()
            let flags = try flags(known: 0b111)
            let reason = try flags.has(0) ? string() : nil
            let until = try flags.has(1) ? timestamp() : nil
            let milliseconds = try flags.has(2) ? varint() : nil
            return .flow(board: board, .pauseGroup(group, reason: reason, until: until, milliseconds: milliseconds))
        case .resumeGroup: return .flow(board: board, .resumeGroup(try name()))
        case .setSchedule: return .flow(board: board, .setSchedule(try schedule()))
        case .deleteSchedule: return .flow(board: board, .deleteSchedule(try name()))
        case .pauseSchedule: return .flow(board: board, .pauseSchedule(try name(), isPaused: try bool()))
        case .runSchedule: return .flow(board: board, .runSchedule(try name()))
        case .revive: return .revive(board: board, job: try jobID())
        case .cancel: return .cancel(board: board, job: try jobID())
        case .purgeFinished: return .purgeFinished(board: board, try finished())
        }
    }

    package mutating func groupRule() throws(WireError) -> GroupRule {
        let flags = try flags(known: 0b1_1111)
        let pattern = try name()
        var policy = GroupPolicy(together: flags.has(4))
        if flags.has(0) { policy.running = Int(try signedVarint()) }
        if flags.has(1) { policy.weight = Int(try signedVarint()) }
        if flags.has(2) { policy.maxJobs = Int(try signedVarint()) }
        if flags.has(3) { policy.order = try tag("order of a group") }
        for _ in 0..<(try count(minimumSize: 3, maximum: RequestBounds.rates)) {
            var rate = GroupPolicy.Rate(Int(try signedVarint()), per: .zero)
            rate.milliseconds = try varint()
            if try bool() { rate.burst = Int(try signedVarint()) }
            policy.rates.append(rate)
        }
        return GroupRule(pattern: pattern, policy: policy)
    }

    package mutating func groupRules() throws(WireError) -> [GroupRule] {
        var rules: [GroupRule] = []
        for _ in 0..<(try count(minimumSize: 3, maximum: AnswerBounds.groupRules)) { rules.append(try groupRule()) }
        return rules
    }

    mutating func timing() throws(WireError) -> Schedule.Timing {
        guard try bool() else { return .cron(try name(), timeZone: try name()) }
        let milliseconds = try varint()
        let interval = Duration.milliseconds(milliseconds)
        guard interval.clampedMilliseconds == milliseconds else { throw WireError("an interval of \(milliseconds) ms") }
        return .every(interval)
    }

    mutating func schedule() throws(WireError) -> Schedule {
        let name = try name()
        let timing = try timing()
        let overlap: Schedule.Overlap = try tag("overlap rule")
        let catchUp: Schedule.CatchUp = try tag("catch-up rule")
        let jitter = try varint()
        let job = try newJob()
        guard job.chosenConflict != .same else { throw WireError("a field for the usual conflict of keys") }
        var schedule = Schedule(name, timing, job: job, overlap: overlap, catchUp: catchUp)
        schedule.jitterMilliseconds = jitter
        return schedule
    }

    mutating func scheduleStep() throws(WireError) -> ScheduleStep {
        var step = ScheduleStep(
            board: try name(), name: try name(), revision: try varint(), due: try timestamp(), next: try timestamp())
        step.missed = try varint32()
        for _ in 0..<(try count(minimumSize: 1, maximum: ScheduleStep.maxRuns)) { step.runs.append(try timestamp()) }
        return step
    }
}
