/// Recounts from the jobs what groups, schedules and dependencies keep in their indexes.
extension InvariantChecker {
    func checkFlow(_ special: [Slot]) throws(BrokenInvariant) {
        var members: [GroupIndex: [Slot]] = [:]
        var counted = Array(repeating: Board.FlowCounts(), count: boards.count)
        var live: [BoardKey: Set<Slot>] = [:]
        var edges = [Dependencies.Edge]()
        var exposed = [DependencySource]()
        for slot in special where slots[slot].state != .complete {
            guard let values = slots[slot].extras?.values else { continue }
            let job = slots[slot]
            if let name = values.group {
                try require(
                    groups.find(name, on: job.board) == machine.group(of: slot), "\(job.id) is in another group than \(name)")
                members[groups.index(ofJob: slot), default: []].append(slot)
            }
            if let name = values.schedule, job.isOnBoard { live[BoardKey(board: job.board, key: name), default: []].insert(slot) }
            if job.isSuspended { counted[job.board.offset].suspended += 1 }
            if job.errorRecording.hold != nil { counted[job.board.offset].held += 1 }
            if job.has(.isSetAside) { counted[job.board.offset].setAside += 1 }
            guard values.isWaiting else { continue }
            try require(!job.isReady && job.state != .claimed, "\(job.id) has not waited for its dependencies")
            if job.state == .unclaimed { counted[job.board.offset].dependent += 1 }
            edges += machine.sources(of: slot).map { machine.edge(from: $0, to: slot) }
            if job.isExposed { exposed.append(edges[edges.count - 1].source) }
        }
        var open = [GroupTurn]()
        var serials = Set<UInt64>()
        var listings = 0
        for index in groups.names.all.map(\.index) {
            let board = groups[index].board.offset
            let jobs = members.removeValue(forKey: index) ?? []
            try require(serials.insert(groups[index].serial).inserted, "two groups were created by one job")
            try require(!isWhole || !machine.isUnused(group: index), "group \(groups[index].name) is unused and was not dropped")
            try checkMembers(of: index, jobs)
            listings += try checkQueues(of: index, jobs.filter { slots[$0].isReady })
            open += try expectedTurns(of: index, jobs)
            counted[board].groups += 1
            counted[board].pausedGroups += groups[index].limits.pause == nil ? 0 : 1
            counted[board].limited += groups[index].ready - groups[index].offered
        }
        try require(members.isEmpty, "the group of a job is missing")
        try groups.check(open: open, listings: listings)
        for board in boards.indices where !groups.shared.isEmpty {
            counted[board.offset].sharedLimits = try checkSharedLimits(on: board)
        }
        try checkFormerHolders()
        for name in machine.schedules.names.all { counted[name.board.offset].schedules += 1 }
        try require(counted == boards.map(\.flow), "the counters of groups, dependants or schedules differ from a recount")
        let isLive = live.allSatisfy { Self.slots(of: machine.schedules.live[$0.key]) == $0.value }
        try require(isLive && live.count == machine.schedules.live.count, "the live jobs of a schedule differ from a recount")
        try machine.dependencies.check(edges: edges, exposed: exposed)
        if isWhole { for edge in edges { try checkWillEnd(edge) } }
    }

    private static func slots(of jobs: NamedJobs?) -> Set<Slot> {
        var found: Set<Slot> = []
        jobs?.forEach { found.insert($0.slot) }
        return found
    }

    private func checkMembers(of index: GroupIndex, _ jobs: [Slot]) throws(BrokenInvariant) {
        let group = groups[index]
        let own = jobs.filter { !slots[$0].isGroupInherited }
        let inherited = jobs.filter { slots[$0].isGroupInherited }
        let counts = [JobState.unclaimed, .claimed, .trashed].map { state in Int32(inherited.count { slots[$0].state == state }) }
        let isRight =
            Self.slots(of: group.unclaimed) == Set(own.filter { slots[$0].state == .unclaimed })
            && Self.slots(of: group.claimed) == Set(jobs.filter { slots[$0].state == .claimed })
            && group.trashed == own.count { slots[$0].state == .trashed } && group.ready == jobs.count { slots[$0].isReady }
            && [group.inherited.unclaimed, group.inherited.claimed, group.inherited.trashed] == counts
            && Int(group.inherited.ready) == inherited.count { slots[$0].isReady }
        try require(isRight && group.offered == group.offerable, "the jobs of group \(group.name) differ from a recount")
        let next = machine.deferred.work(like: DeferredWork(.whole, .regroup, on: group.board))?.name
        let isDue = next.map { !group.name.utf8.lexicographicallyPrecedes($0.utf8) } ?? false
        try require(
            isDue || group.limits.rule?.value == machine.rule(for: group.name, on: group.board)?.value,
            "group \(group.name) has the wrong policy")
    }

    /// Returns the number of queues that are listed by name.
    private func checkQueues(of index: GroupIndex, _ ready: [Slot]) throws(BrokenInvariant) -> Int {
        let name = groups[index].name
        var heads = Set<Slot>()
        var inheritedHeads = Set<Slot>()
        var listings = 0
        for (key, jobs) in Dictionary(grouping: ready, by: { machine.queueKey(of: $0, in: index) }) {
            let queue = groups.queue(key)
            guard let head = jobs.map(machine.namedEntry).min(), queue?.jobs?.first(key.priority) == head,
                Self.slots(of: queue?.jobs) == Set(jobs)
            else { throw BrokenInvariant("a queue of group \(name) differs from its ready jobs") }
            heads.insert(head.slot)
            let inherited = jobs.filter { slots[$0].isGroupInherited }
            try require(Self.slots(of: queue?.inherited) == Set(inherited), "group \(name) has lost track of inherited jobs")
            if let first = inherited.map(machine.namedEntry).min() { inheritedHeads.insert(first.slot) }
            if let listing = queue?.listing {
                try require(listing <= groups[index].turn(key.priority, index: index), "group \(name) is listed too late")
                listings += 1
            } else {
                try require(
                    machine.next(in: index, key.priority, named: key.name) == nil, "claims by name can't find group \(name)")
            }
        }
        let found = [groups[index].heads, groups[index].inherited.heads].map { Self.slots(of: $0) }
        try require(found == [heads, inheritedHeads], "the queues of group \(name) differ from a recount")
        for priority in JobPriority.allCases where isWhole {
            let hasTurn = groups[index].passes[Int(priority.rawValue)] != 0
            try require(hasTurn == heads.contains { slots[$0].priority == priority }, "group \(name): turns and jobs differ")
        }
        return listings
    }

    /// Decides without the indexes for which priorities the group has a job to claim.
    private func expectedTurns(of index: GroupIndex, _ jobs: [Slot]) throws(BrokenInvariant) -> [GroupTurn] {
        let group = groups[index]
        let policy = group.limits.rule?.value.policy
        let hasRoom = jobs.count { slots[$0].state == .claimed } < policy?.running ?? .max
        guard hasRoom, !group.limits.pace.isBlocked, group.limits.pause == nil else { return [] }
        var candidates = jobs.filter { slots[$0].state == .unclaimed }
        func place(_ slot: Slot) -> (Int, UInt64) { (-Int(slots[slot].lead), slots[slot].position) }
        if policy?.order == .fifo {
            let oldest = candidates.filter { !slots[$0].isGroupInherited }.min { place($0) < place($1) }
            candidates.removeAll { $0 != oldest && !slots[$0].isGroupInherited }
        }
        let paused = boards[group.board].policy?.unclaimableNames ?? []
        let claimable = candidates.filter { slots[$0].isReady && !paused.contains(slots.name(of: $0)) }
        return Set(claimable.map { slots[$0].priority }).map { group.turn($0, index: index) }
    }

    /// Returns how many the board has.
    private func checkSharedLimits(on board: BoardIndex) throws(BrokenInvariant) -> Int {
        guard let shared = groups.shared[board] else { return 0 }
        let members = groups.names.on(board).map { groups[$0.index] }
        let ungrouped = members.reduce(boards[board].counts.claimed) { $0 - ($1.claimed?.count ?? 0) }
        for group in members {
            try require(
                group.limits.sharedLimit == shared.innermost(for: group.name), "group \(group.name) has the wrong shared limit")
        }
        for number in shared.numbers {
            let rule = shared[number].rule
            let claimed = members.reduce(rule.pattern == "*" ? ungrouped : 0) { sum, group in
                sum + (rule.covers(group.name) ? group.claimed?.count ?? 0 : 0)
            }
            let offered = members.reduce(0) { $0 + ($1.limits.sharedLimit == number ? $1.offered : 0) }
            let counts = shared.counts(of: number)
            try require([counts.claimed, counts.offered] == [claimed, offered], "groups \(rule.pattern) differ from a recount")
        }
        try require(Set(shared.numbers.map { shared[$0].serial }).count == shared.numbers.count, "two shared limits are one")
        return shared.numbers.count
    }

    private func checkFormerHolders() throws(BrokenInvariant) {
        var expected: [BoardKey: Set<Slot>] = [:]
        for slot in slots.indices where slots[slot].rare != nil && machine.mayRunWithoutKey(slot, in: slots[slot].state) {
            if let key = machine.versionKey(of: slot) { expected[key, default: []].insert(slot) }
        }
        let isRight = expected.allSatisfy { Self.slots(of: machine.formerHolders[$0.key]) == $0.value }
        try require(isRight && expected.count == machine.formerHolders.count, "the former holders of keys differ from a recount")
    }

    /// No job waits for something that is complete or gone, unless it is about to be visited.
    private func checkWillEnd(_ edge: Dependencies.Edge) throws(BrokenInvariant) {
        if let work = machine.pendingVisit(of: edge.source, on: slots[edge.slot].board), work.cursor < edge.position { return }
        let fate = machine.fate(of: edge.source, for: edge.slot)
        try require(fate == .pending || fate == .failed(isFinal: false), "\(slots[edge.slot].id) would wait forever")
    }
}

extension SortedPages {
    var all: [Element] {
        var elements: [Element] = []
        forEach { elements.append($0) }
        return elements
    }
}
