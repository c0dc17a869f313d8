/// A part of the state of groups, schedules and dependencies in a snapshot. Queues, counters and edges follow from the jobs.
package enum SavedFlow: Sendable, Equatable {
    /// `board`: the number of the board in the snapshot.
    case group(board: UInt32, name: String, serial: UInt64, passes: SIMD8<UInt64>, GroupPace)
    /// These two need format 7. A board's shared limits come before its groups, and a pause after its group.
    case sharedLimit(board: UInt32, SharedGroupLimit)
    case pause(board: UInt32, group: String, GroupPause)
    case clock(board: UInt32, GroupClock)
    case schedule(board: UInt32, ScheduleStatus)
    /// Under the old formats it has no board.
    case work(board: UInt32?, DeferredWork)
    case result(SavedResult)
}

extension BoardMachine {
    /// For each board its shared limits, groups, clock and schedules; then the deferred work, by the turns of the boards; then
    /// what results need. `order`: the indexes of the boards by name.
    func savedFlow(of order: [BoardIndex]) -> [SavedFlow] {
        var parts: [SavedFlow] = []
        for (number, board) in zip(UInt32(0)..., order) {
            if let shared = groups.shared[board] { parts += shared.numbers.map { .sharedLimit(board: number, shared[$0]) } }
            for entry in groups.names.on(board) {
                let group = groups[entry.index]
                parts.append(
                    .group(board: number, name: group.name, serial: group.serial, passes: group.passes, group.limits.pace))
                if let pause = group.limits.pause { parts.append(.pause(board: number, group: group.name, pause)) }
            }
            if let clock = groups.clock(of: board) { parts.append(.clock(board: number, clock)) }
            for entry in schedules.names.on(board) {
                if let status = schedules[BoardKey(board: board, key: entry.name)] {
                    parts.append(.schedule(board: number, status))
                }
            }
        }
        let numbers = Dictionary(uniqueKeysWithValues: zip(order, UInt32(0)...))
        for var work in deferred.inOrder {
            let number = numbers[work.board]
            work.board = DeferredWork.anyBoard
            parts.append(.work(board: number, work))
        }
        return parts + savedResults(of: order, numbers).map { .result($0) }
    }
}

extension BoardRestorer {
    /// These parts must all be added before the jobs.
    package mutating func add(_ part: SavedFlow) throws(BrokenInvariant) {
        try require(machine.format.has(.flow) && machine.slots.count == 0, "groups or schedules are out of place")
        flowHash.combine(part)
        switch part {
        case .group(let number, let name, let serial, let passes, let pace):
            let board = try board(number)
            try Self.accept { [machine] () throws(JobboardError) in try machine.validator.check(group: name, "group") }
            try require(machine.groups.count < machine.withReserve(machine.limits.groups), "there are too many groups")
            try require(machine.groups.find(name, on: board) == nil, "there are two groups \(name)")
            try require(serial >= 1 && serial <= machine.lastPosition, "group \(name) was never created")
            try require(Self.arePasses(passes), "group \(name) has an impossible turn")
            try require(Self.isPossible(pace) && (pace.due != nil || pace == GroupPace()), "group \(name): bad rate")
            var group = Group(name: name, board: board, serial: serial)
            group.passes = passes
            group.limits.pace = pace
            let index = machine.add(group)
            if let timer = machine.timer(ofGroup: index) { machine.timers.insert(timer) }
        case .sharedLimit(let number, let limit): try add(limit, on: try board(number))
        case .pause(let number, let name, let pause):
            let board = try board(number)
            try check(.pauseGroup(name, reason: pause.reason, until: nil, milliseconds: nil), on: machine.boards[board].name)
            let canEnd = pause.until.map { $0.milliseconds >= 0 && $0.milliseconds < .max } ?? true
            guard let index = machine.groups.find(name, on: board), canEnd else { throw BrokenInvariant("an impossible pause") }
            machine.setPause(pause, of: index)
        case .clock(let number, let clock):
            let board = try board(number)
            try require(machine.boards[board].flow.groups > 0, "a board without groups has their clock")
            try require(Self.arePasses(clock.now) && Self.arePasses(clock.ungrouped), "a board has an impossible turn")
            try require(machine.groups.clock(of: board) == nil, "a board has two clocks")
            machine.groups.setClock(clock, of: board)
        case .schedule(let number, let status):
            let key = BoardKey(board: try board(number), key: status.schedule.name)
            try Self.accept { [machine] () throws(JobboardError) in try machine.validator.check(status.schedule) }
            try require(machine.schedules.count < machine.withReserve(machine.limits.schedules), "there are too many schedules")
            try require(machine.schedules[key] == nil, "there are two schedules \(key.key)")
            let isStored = status.live == 0 && status.problem == nil && status.schedule == status.schedule.normalized
            try require(isStored && status.due.milliseconds >= 0, "schedule \(key.key) is not as a board stores it")
            try require(status.revision >= 1 && status.revision <= machine.lastPosition, "schedule \(key.key) was never set")
            machine.schedules[key] = status
            machine.boards[key.board].flow.schedules += 1
        case .work(let number, var work):
            try require((number != nil) == machine.format.has(.fairCascades), "deferred work is of another format")
            if let number { work.board = try board(number) }
            try require(
                machine.deferred.next(on: work.board).map { $0 < work } ?? true,
                "deferred work is out of order")
            machine.schedule(work)
        case .result(let part): try add(part)
        }
        try requireWithinCount()
    }

    private mutating func add(_ limit: SharedGroupLimit, on board: BoardIndex) throws(BrokenInvariant) {
        let pattern = limit.rule.pattern
        try check(.setGroup(pattern: pattern, limit.rule.policy, resets: true), on: machine.boards[board].name)
        let counts = machine.boards[board].flow
        let isNew = counts.groups == 0 && machine.groups.shared[board]?.find(pattern) == nil
        let fits = counts.sharedLimits < machine.limits.sharedGroupLimits && limit.serial <= machine.lastPosition
        try require(isNew && fits && limit.rule.policy.together, "the shared limit of \(pattern) is out of place")
        try require(Self.arePasses(limit.clock) && Self.arePasses(limit.lag), "the groups \(pattern) have an impossible turn")
        let spacing = limit.pace.spacing
        let areCounted = limit.pace.windows.allSatisfy { window in
            window.claims.allSatisfy { (0...1 << 62).contains($0.time) && (1...1 << 40).contains($0.count) }
        }
        let isPaced = Self.isPossible(spacing) && spacing.isBlocked == (spacing.due != nil)
        try require(isPaced && areCounted && limit.pace.windows.count == limit.rates.count, "the groups \(pattern): bad rate")
        let number = machine.add(limit, on: board)
        if let timer = machine.timer(ofSharedLimit: number, on: board) { machine.timers.insert(timer) }
    }

    private static func isPossible(_ pace: GroupPace) -> Bool {
        pace.paidAt.min() >= 0 && pace.paidAt.max() <= 1 << 62 && pace.paidAt[GroupPace.maxRates] == 0
            && pace.due.map { $0 > 0 && $0 < .max } ?? true
    }

    private func check(_ command: FlowCommand, on board: String) throws(BrokenInvariant) {
        if let error = machine.validator.validate(.flow(board: board, command)) { throw BrokenInvariant(error.message) }
    }

    /// Most parts of the flow give the same state in any order, so only this notices one that is misplaced or needless.
    func requireFlowInOrder(of machine: BoardMachine) throws(BrokenInvariant) {
        var expected = Mixer()
        for part in machine.savedFlow(of: machine.boardsByName) { expected.combine(part) }
        try require(expected.value == flowHash.value, "the groups, schedules or deletions are out of order")
    }

    /// Checks that commands could have set these policies.
    func check(_ rules: [GroupRule], of board: String) throws(BrokenInvariant) {
        let isSorted = zip(rules, rules.dropFirst()).allSatisfy { $0.pattern.utf8.lexicographicallyPrecedes($1.pattern.utf8) }
        try require(isSorted && rules.count <= machine.maxGroupRules, "the group policies are too many, or out of order")
        for rule in rules {
            try require(!rule.policy.together, "a shared limit is among the group policies")
            try check(.setGroup(pattern: rule.pattern, rule.policy, resets: true), on: board)
        }
    }

    /// Checks what the extras of a job refer to, before the job is added to any index.
    func checkExtras(of saved: SavedJob) throws(BrokenInvariant) {
        guard let values = saved.job.extras?.values else { return }
        let job = saved.job
        let board = BoardIndex(Int(saved.board))
        try checkParents(of: job)
        try checkWorkflow(of: saved)
        try require(machine.format.has(.flow) && values.after.count <= machine.limits.dependencies, "\(job.id): bad extras")
        let texts = [values.group, values.afterGroup, values.schedule].compactMap { $0?.utf8.count }
        try require(texts.allSatisfy { (1...machine.limits.groupBytes).contains($0) }, "\(job.id) has a name that is too long")
        let positions = Set(values.after.map(\.position))
        try require(
            positions.count == values.after.count && positions.allSatisfy { $0 < job.position }, "\(job.id) waits for a later job"
        )
        try require(values.turn.map { $0 > job.position && $0 <= saved.lastEvent } ?? true, "\(job.id) has an impossible turn")
        let mayWait = !saved.isReady && (job.state == .unclaimed || job.state == .trashed)
        try require(mayWait || !values.isWaiting, "\(job.id) has not waited for its dependencies")
        let isVersion = values.olderVersions != nil || job.isSuperseded
        try require(!isVersion && !values.isGroupInherited || machine.format.has(.versions), "\(job.id) is of a later format")
        try require(
            (job.key != nil || !isVersion) && (mayWait || values.olderVersions == nil), "\(job.id) has impossible versions")
        try require(values.group != nil || !values.isGroupInherited, "\(job.id) has inherited no group")
        if let name = values.afterGroup {
            try require(machine.groups.find(name, on: board) != nil, "\(job.id) waits for no group")
        }
        guard let name = values.group, job.state != .complete else { return }
        let pass = machine.groups.find(name, on: board).map { machine.groups[$0].passes[Int(job.priority.rawValue)] }
        try require(pass != nil && (pass != 0 || !saved.isReady), "the group of \(job.id) is missing, or has no turn")
    }

    func board(_ number: UInt32) throws(BrokenInvariant) -> BoardIndex {
        try require(Int(number) < machine.boards.count, "a group or schedule is on an unknown board")
        return BoardIndex(Int(number))
    }

    private static func arePasses(_ passes: SIMD8<UInt64>) -> Bool { passes.max() <= 1 << 63 }

    static func accept(_ check: () throws(JobboardError) -> Void) throws(BrokenInvariant) {
        do { try check() } catch { throw BrokenInvariant(error.message) }
    }
}
