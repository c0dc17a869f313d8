import BoardRules
import BoardState
import Primitives

/// What the model expects of the machine's events and of its answers to reads.
extension Model {
    /// The order of events within a cascade is left to the machine.
    func compare(events actual: [JobEvent]) throws {
        func counts(_ events: [Event]) -> [Event: Int] { events.reduce(into: [:]) { $0[$1, default: 0] += 1 } }
        let seen = actual.map { Event(kind: $0.kind, board: $0.board, job: $0.job) }
        if seen != events { try ModelDifference.check("the events", counts(seen), counts(events)) }
        events = []
    }

    /// `claimable`: the result of `claimable(on:)`, for all boards.
    func compareCounts(with machine: BoardMachine, claimable: [Item]) throws {
        try ModelDifference.check("the position", machine.lastPosition, position)
        try ModelDifference.check("the boards", machine.boardNames, boards.map(\.name).sorted())
        try ModelDifference.check("the number of groups", machine.groupCount, boards.reduce(0) { $0 + $1.groups.count })
        for board in boards {
            for state in JobState.allCases {
                try ModelDifference.check(
                    "\(state) on \(board.name)", machine.count(board: board.name, state: state), board.count(state))
            }
            let suspended = machine.boards(from: board.name, limit: 1).boards.first?.flow.suspended
            try ModelDifference.check(
                "the suspended jobs on \(board.name)", suspended, UInt64(board.items.count { $0.run.wait != nil }))
            // Exact for jobs without a group, of which those with a paused name count too. An open group counts with some of
            // its ready jobs, and a closed one with none.
            let open = Set(claimable.filter { $0.board === board }.compactMap(\.group))
            let ready = board.stops(.claims, nil) ? [] : board.items.filter(\.isReady)
            let alone = ready.count { $0.group == nil } + open.count
            let least = board.sharedLimits.isEmpty ? alone : min(1, claimable.count { $0.board === board })
            let most = ready.count { $0.group.map(open.contains) ?? true }
            let count = machine.claimableCount(board: board.name)
            try ModelDifference.check("the claimable jobs on \(board.name)", count, min(max(count, least), most))
        }
    }

    func compareEverything(with machine: BoardMachine) throws {
        for board in boards {
            for item in board.items + board.complete { try compare(item, with: machine) }
            try compareGroups(on: board, with: machine)
            if format >= .three { try compareRelated(on: board, with: machine) }
            for (name, timetable) in board.schedules {
                let status = try machine.schedule(name, on: board.name)
                let counts = [timetable.runs, timetable.missed, timetable.skipped]
                try ModelDifference.check("the runs of schedule \(name)", [status.runs, status.missed, status.skipped], counts)
                try ModelDifference.check("the outcome of schedule \(name)", status.lastOutcome, timetable.lastOutcome)
                try ModelDifference.check("the success of schedule \(name)", status.lastSuccess, timetable.lastSuccess)
            }
        }
        let listed = machine.entities(on: nil, after: 0, limit: 1000).entities
        try ModelDifference.check(
            "the entities", listed.count, sessions.values.reduce(0) { $0 + entities[$1, default: []].count })
        for entity in listed {
            try ModelDifference.check("\(entity)", true, entities[entity.session, default: []].contains(entity.content))
        }
    }

    func compare(_ item: Item, with machine: BoardMachine) throws {
        func check<Value: Equatable>(_ what: String, _ machine: Value, _ model: Value) throws {
            try ModelDifference.check("\(what) of job \(item.id.low) on \(item.board.name)", machine, model)
        }
        guard let job = machine.job(item.id, on: item.board.name) else { return try check("the state", nil, item.state) }
        let claim = item.claim ?? item.consume?.claim
        try check("the state", job.state, item.state)
        try check("the position", job.position, item.position)
        try check("the priority", job.priority, item.priority)
        try check("the details", job.details, item.details)
        try check("the tags", job.tags, item.tags)
        try check("the trace context", job.traceparent, item.traceparent)
        try check("the owner", job.owner, claim?.owner)
        try check("the fence", job.fence, claim?.fence)
        try check("the lease", job.leaseUntil?.milliseconds, item.claim?.leaseUntil)
        try check("the session", job.session, item.claim?.session)
        try check("the start of the claim", job.claimedOn?.milliseconds, item.claim?.startedAt)
        try check("the claims", job.claims, item.claims)
        try check("the failures and lost claims", [job.failures, job.lostClaims], [item.failures, item.lostClaims])
        try check("the last failure", job.lastFailure, item.lastFailure)
        try check("the progress", [job.progress, job.lastProgress], [item.progress, item.lastProgress])
        try check("the expiry", job.expiresOn?.milliseconds, item.expiresAt)
        try check("the groups", [job.group, job.afterGroup], [item.group, item.awaitedGroup])
        try check("the marks", [job.isGroupInherited, job.isSuperseded], [item.isGroupInherited, item.isSuperseded])
        try check("the schedule", job.schedule, item.schedule)
        try check("the dependencies", job.after, item.dependencies.compactMap { $0.job?.id })
        try check("the checkpoint", job.checkpoint, item.checkpoint)
        try check("the end of the run", job.runUntil?.milliseconds, item.claim?.runUntil)
        try check("the parents", job.parents, item.parents?.jobs.map(\.id) ?? [])
        try check("the parent group", job.parentGroup, item.parents == nil ? nil : item.new.afterGroup)
        try check("the poster", job.postedBy, item.parents?.poster?.id)
        try compareWorkflow(of: job, item)
        if serial > 0 { try compareOutput(of: item, with: machine) }
        guard item.state == .unclaimed else { return }
        try check("the delay", max(job.notBefore?.milliseconds ?? now, now), item.delayedUntil ?? now)
        let given = Explainer(machine).explain(item.id, on: item.board.name)?.reasons ?? []
        // `ObstacleTests` has the reasons that are about other jobs.
        let kinds = Set(given.map { [.backoff, .cancelledRun, .olderVersion].contains($0.kind) ? .delayed : $0.kind })
        try check(
            "the reasons to wait", kinds.subtracting([.descendantFailing, .descendantUnclaimed, .cycle]), reasons(toWait: item))
    }

    private func compareRelated(on board: Board, with machine: BoardMachine) throws {
        func answer(_ item: Item) -> Answer { Answer(id: item.id, state: item.state, isGone: item.goneAs != nil) }
        func answer(of job: Job) -> Answer { Answer(id: job.id, state: job.state, isGone: job.isGone) }
        for item in board.items {
            let found = machine.parents(of: item.id, on: board.name)?.map { answer(of: $0) }
            let expected = parents(of: item)?.map { answer($0) }
            try ModelDifference.check("the parents of job \(item.id.low) on \(board.name)", found, expected)
        }
        let all = (board.items + board.complete).sorted { $0.position < $1.position }
        var dependants: [UInt64: [JobID]] = [:]
        for item in all { for parent in Set(item.relatives.map(\.position)) { dependants[parent, default: []].append(item.id) } }
        for item in all {
            let found = machine.dependants(of: item.id, on: board.name)?.map(\.id)
            try ModelDifference.check("the dependants of job \(item.id.low)", found, dependants[item.position] ?? [])
        }
    }

    private func reasons(toWait item: Item) -> Set<WaitReason.Kind> {
        var reasons = item.run.reasons.union(conversationReasons(of: item))
        if item.delayedUntil != nil { reasons.insert(.delayed) }
        if !item.dependencies.isEmpty { reasons.insert(.after) }
        if item.board.stops(.claims, item.name) { reasons.insert(.paused) }
        return reasons.union(groupReasons(of: item))
    }

    private func compareGroups(on board: Board, with machine: BoardMachine) throws {
        let page = machine.groups(on: board.name, matching: "*", from: "", limit: 100)
        let rules = machine.policies(on: board.name).rules
        let policies = Dictionary(uniqueKeysWithValues: rules.filter { !$0.policy.together }.map { ($0.pattern, $0.policy) })
        let shared = Dictionary(uniqueKeysWithValues: rules.filter(\.policy.together).map { ($0.pattern, $0.policy) })
        try ModelDifference.check("the shared limits of \(board.name)", shared, board.sharedLimits.mapValues(\.policy))
        let groups = board.groups.sorted { $0.name < $1.name }
        try ModelDifference.check("the policies of \(board.name)", policies, board.policies)
        try ModelDifference.check("the groups of \(board.name)", page.groups.map(\.name), groups.map(\.name))
        for (status, group) in zip(page.groups, groups) {
            let items = group.items
            let name = "group \(group.name) on \(board.name)"
            let counts = [JobState.unclaimed, .claimed, .trashed].map { state in items.count { $0.state == state } }
            try ModelDifference.check("the jobs of \(name)", [status.unclaimed, status.claimed, status.trashed], counts)
            try ModelDifference.check("the ready jobs of \(name)", status.ready, items.count(where: \.isReady))
            try ModelDifference.check(
                "the policy of \(name)", status.rule?.policy ?? GroupPolicy(), policy(of: group.name, on: board))
        }
    }
}
