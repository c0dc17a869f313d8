package import BoardRules

// The encoding of the questions about groups and schedules, and of their answers.

private enum FlowQueryTag: UInt8 {
    case groups = 1
    case schedules = 2
    case schedule = 3
    case times = 4
    case parents = 5
    case dependants = 6
    case stored = 7
    case steps = 8
    case policies = 9
}

private enum FlowAnswerTag: UInt8 {
    case groups = 1
    case schedules = 2
    case times = 4
    case related = 5
}

extension ByteWriter {
    mutating func flowQuery(_ query: FlowQuery) {
        switch query {
        case .groups(let pattern, let name, let limit):
            u8(FlowQueryTag.groups.rawValue)
            string(pattern)
            string(name)
            varint(UInt64(limit))
        case .policies: u8(FlowQueryTag.policies.rawValue)
        case .schedules(let name, let limit):
            u8(FlowQueryTag.schedules.rawValue)
            string(name)
            varint(UInt64(limit))
        case .schedule(let name):
            u8(FlowQueryTag.schedule.rawValue)
            string(name)
        case .times(let value, let count):
            u8(FlowQueryTag.times.rawValue)
            timing(value)
            varint(UInt64(count))
        case .parents(let job, let cursor, let limit): related(.parents, job, cursor, limit)
        case .dependants(let job, let cursor, let limit): related(.dependants, job, cursor, limit)
        case .steps(let job, let cursor, let limit): related(.steps, job, cursor, limit)
        case .stored(let job):
            u8(FlowQueryTag.stored.rawValue)
            jobID(job)
        }
    }

    private mutating func related(_ tag: FlowQueryTag, _ job: JobID, _ cursor: String, _ limit: UInt32) {
        u8(tag.rawValue)
        jobID(job)
        string(cursor)
        varint(UInt64(limit))
    }

    mutating func flowAnswer(_ answer: FlowAnswer) {
        switch answer {
        case .groups(let page):
            u8(FlowAnswerTag.groups.rawValue)
            optionalString(page.cursor)
            items(page.rules) { $0.groupRule($1) }
            items(page.groups) { $0.groupStatus($1) }
            if page.ruleCount != page.rules.count { varint(UInt64(page.ruleCount)) }
        case .schedules(let page):
            u8(FlowAnswerTag.schedules.rawValue)
            optionalString(page.cursor)
            items(page.schedules) { $0.scheduleStatus($1) }
        case .times(let times):
            u8(FlowAnswerTag.times.rawValue)
            optionalString(times.warning)
            varint(UInt64(times.times.count))
            for (time, offset) in zip(times.times, times.offsets) {
                timestamp(time)
                signedVarint(Int64(offset))
            }
        case .related(let page):
            u8(FlowAnswerTag.related.rawValue)
            optionalString(page.cursor)
            optionalString(page.owner)
            bool(page.total != nil)
            if let total = page.total { varint(UInt64(total)) }
            jobs(page.jobs)
        }
    }

    /// Each item follows its length, so that a reader can skip what a newer node adds at its end.
    private mutating func items<Item>(_ items: [Item], _ write: (inout ByteWriter, Item) -> Void) {
        varint(UInt64(items.count))
        for item in items {
            let frame = beginFrame()
            write(&self, item)
            endFrame(frame)
        }
    }

    private mutating func groupStatus(_ status: GroupStatus) {
        varint(
            flag(status.limitedUntil != nil, 0) | flag(status.rule != nil, 1) | flag(status.complete > 0, 2)
                | flag(status.pauseReason != nil, 3))
        string(status.name)
        for number in [status.unclaimed, status.ready, status.claimed, status.trashed] { varint(UInt64(number)) }
        optionalString(status.limitedBy?.rawValue)
        if let time = status.limitedUntil { timestamp(time) }
        if let rule = status.rule { groupRule(rule) }
        if status.complete > 0 { varint(UInt64(status.complete)) }
        if let reason = status.pauseReason { string(reason) }
    }

    package mutating func scheduleStatus(_ status: ScheduleStatus) {
        varint(
            flag(status.isPaused, 0) | flag(status.isPlanned, 1) | flag(status.lastRun != nil, 2)
                | flag(status.lastOutcome != nil, 3) | flag(status.lastSuccess != nil, 4))
        for number in [status.revision, status.runs, status.missed, status.skipped, UInt64(status.live)] { varint(number) }
        timestamp(status.due)
        if let time = status.lastRun { timestamp(time) }
        optionalString(status.problem)
        schedule(status.schedule)
        if let outcome = status.lastOutcome {
            u8(outcome.kind.rawValue)
            jobID(outcome.job)
            timestamp(outcome.time)
        }
        if let time = status.lastSuccess { timestamp(time) }
    }

    mutating func flowCounts(_ counts: BoardsPage.FlowCounts) {
        for number in [counts.groups, counts.limited, counts.dependent, counts.schedules] { varint(number) }
    }
}

extension ByteReader {
    mutating func flowQuery() throws(WireError) -> FlowQuery {
        switch try tag("question about groups or schedules") as FlowQueryTag {
        case .groups: .groups(pattern: try name(), from: try name(), limit: try varint32())
        case .policies: .policies
        case .schedules: .schedules(from: try name(), limit: try varint32())
        case .schedule: .schedule(try name())
        case .times: .times(try timing(), count: try varint32())
        case .parents: .parents(try jobID(), from: try name(), limit: try varint32())
        case .dependants: .dependants(try jobID(), from: try name(), limit: try varint32())
        case .stored: .stored(try jobID())
        case .steps: .steps(try jobID(), from: try name(), limit: try varint32())
        }
    }

    mutating func flowAnswer() throws(WireError) -> FlowAnswer {
        let tag = try tag("answer about groups or schedules") as FlowAnswerTag
        let text = try optionalString()
        switch tag {
        case .groups:
            let rules = try items(atMost: AnswerBounds.groupRules) { reader throws(WireError) in try reader.groupRule() }
            let groups = try items { reader throws(WireError) in try reader.groupStatus() }
            let count = try remaining > 0 ? number() : nil
            guard count != rules.count else { throw WireError("a field for the number of policies that are there") }
            return .groups(GroupsPage(rules: rules, ruleCount: count, groups: groups, cursor: text))
        case .schedules:
            let schedules = try items { reader throws(WireError) in try reader.scheduleStatus() }
            return .schedules(SchedulesPage(schedules: schedules, cursor: text))
        case .times:
            var times = [JobTimestamp]()
            var offsets = [Int]()
            for _ in 0..<(try count(minimumSize: 2, maximum: AnswerBounds.boards)) {
                times.append(try timestamp())
                offsets.append(Int(try signedVarint()))
            }
            return .times(ScheduleTimes(times: times, offsets: offsets, warning: text))
        case .related:
            let owner = try optionalString()
            let total = try bool() ? number() : nil
            var page = RelatedJobs(jobs: try jobs(), cursor: text)
            page.owner = owner
            page.total = total
            return .related(page)
        }
    }

    private mutating func items<Item>(
        atMost most: Int = AnswerBounds.boards, _ read: (inout ByteReader) throws(WireError) -> Item
    ) throws(WireError) -> [Item] {
        var items: [Item] = []
        for _ in 0..<(try count(minimumSize: 7, maximum: most)) {
            var item = try item()
            items.append(try read(&item))
            try item.finish()
        }
        return items
    }

    private mutating func groupStatus() throws(WireError) -> GroupStatus {
        let flags = try flags(known: 0b1111)
        let name = try string()
        let counts = (try number(), try number(), try number(), try number())
        let reason = try optionalString()
        let until = try flags.has(0) ? timestamp() : nil
        var status = GroupStatus(name: name, rule: try flags.has(1) ? groupRule() : nil)
        (status.unclaimed, status.ready, status.claimed, status.trashed) = counts
        status.limitedBy = reason.map(WaitReason.Kind.init)
        status.limitedUntil = until
        if flags.has(2) { status.complete = try number() }
        if flags.has(3) { status.pauseReason = try string() }
        guard flags.has(2) == (status.complete > 0) else { throw WireError("a field for no successes") }
        return status
    }

    package mutating func scheduleStatus() throws(WireError) -> ScheduleStatus {
        let flags = try flags(known: 0b1_1111)
        let revision = try varint()
        let counts = (try varint(), try varint(), try varint(), try number())
        let due = try timestamp()
        let lastRun = try flags.has(2) ? timestamp() : nil
        let problem = try optionalString()
        var status = ScheduleStatus(try schedule(), revision: revision, due: due)
        (status.runs, status.missed, status.skipped, status.live) = counts
        status.isPaused = flags.has(0)
        status.isPlanned = flags.has(1)
        status.lastRun = lastRun
        status.problem = problem
        if flags.has(3) {
            status.lastOutcome = ScheduleOutcome(try tag("outcome of a run"), of: try jobID(), at: try timestamp())
        }
        if flags.has(4) { status.lastSuccess = try timestamp() }
        return status
    }

    mutating func flowCounts(into counts: inout BoardsPage.FlowCounts) throws(WireError) {
        counts.groups = try varint()
        counts.limited = try varint()
        counts.dependent = try varint()
        counts.schedules = try varint()
    }
}
