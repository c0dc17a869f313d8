import DequeModule
import Primitives

/// Checks all invariants that hold between two commands, mostly by recounting the machine's indexes and totals from its jobs.
///
/// A check takes time proportional to the number of jobs. It works on any state in which slots, boards and lanes refer to each
/// other correctly, which `BoardRestorer` ensures. Don't keep a checker while its machine changes: the tables would be copied.
package struct InvariantChecker {
    let machine: BoardMachine
    /// False for one page of a state (see `Fingerprint`), in which a job's relatives may be missing.
    let isWhole: Bool
    // The machine's tables that nearly every check reads.
    let slots: JobSlots
    let boards: BoardTable
    let groups: GroupTable

    package init(_ machine: BoardMachine, isWhole: Bool = true) {
        self.machine = machine
        self.isWhole = isWhole
        slots = machine.slots
        boards = machine.boards
        groups = machine.groups
    }

    /// Stops the process if an invariant is broken. For tests and the simulator.
    package func checkOrStop() {
        do throws(BrokenInvariant) {
            try check()
        } catch {
            fatalError(error.description)
        }
    }

    func check() throws(BrokenInvariant) {
        let special = try checkJobs()
        try checkBoards()
        if slots.large.bytes > 0 || !slots.large.held.isEmpty { try checkLargeDetails() }
        if machine.format.has(.flow) { try checkFlow(special) }
        if machine.format.has(.workflows) { try checkWorkflows(special) }
        if machine.format.has(.conversations) { try checkConversations() }
        try checkTimers(special)
        try checkSessions()
        try checkOwningSessions(special)
        try checkCompleted(special)
        if machine.format.has(.parents) { try checkParentIndex(special) }
        let most = (machine.withReserve(machine.limits.idempotencyKeys), machine.withReserve(machine.limits.idempotencyBytes))
        try machine.idempotencyKeys.check(at: machine.now, most: most)
        try checkBulkOperations()
    }

    /// Checks each job's record, and returns the special jobs: those that are not ready, or have extras or an expiry timer. Most
    /// other checks need only the special jobs, which saves each of them a pass over a whole backlog.
    private func checkJobs() throws(BrokenInvariant) -> [Slot] {
        var positions = [UInt64]()
        var fences = [UInt64]()
        var special = [Slot]()
        positions.reserveCapacity(slots.count)
        var bytes = 0
        for slot in slots.indices {
            if slot.offset % 128 == 0 {
                let next = slot..<Slot(min(slot.offset + 128, slots.indices.count))
                slots.index.prefetch { next.map { (slots[$0].board, slots[$0].id) } }
            }
            guard slots[slot].position != 0 else { continue }
            let job = slots[slot]
            try require(slots.find(job.id, on: job.board) == slot, "\(job.id) is not found in its slot")
            bytes += slots.cost(of: slot)
            positions.append(job.position)
            if !job.isReady || job.extras != nil || job.expiryArmed { special.append(slot) }
            try require(job.position <= machine.lastPosition, "\(job.id): bad position")
            try require(job.lastModified >= job.createdOn && job.lastModified <= machine.now, "\(job.id): bad times")
            if job.hasClaimStart || job.rare?.values.claimedOn != nil {
                let isInLife = job.claimedOn.map { $0 >= job.createdOn && $0 <= job.lastModified } ?? false
                try require(
                    isInLife && job.state == .claimed && machine.format.has(.runningTime), "\(job.id): bad start of its claim")
            }
            let isClaimed = job.state == .claimed
            // A complete job still names the claim that consumed it, unless it was converted from a version that forgot that.
            let hasOwner = isClaimed || (job.state == .complete && (job.hasOwner || !machine.format.has(.ownerlessResults)))
            try require(job.hasOwner == hasOwner, "\(job.id): owner and state differ")
            try require(!job.ownerSeesRaces || isClaimed && machine.format.has(.races), "\(job.id) has an impossible owner")
            try require(
                !job.ownerKnowsAttempts || job.ownerSeesRaces && machine.format.has(.attempts),
                "\(job.id) has an owner that knows attempts")
            try require(!job.has(.isLastClaim) || isClaimed, "\(job.id) is not claimed and has the mark of a last claim")
            try require(job.progress == nil || isClaimed, "\(job.id) is not claimed and has the progress of an owner")
            try require((job.claimEnd != nil) == isClaimed, "\(job.id): lease and state differ")
            try require(
                job.rare?.values.followUps == nil || job.state == .complete, "\(job.id) has follow-ups and is not complete")
            if let fence = job.fence {
                try require(fence >= 1 && fence <= machine.lastFence, "\(job.id): fence \(fence) was never given")
                fences.append(fence)
            }
            if job.isReady { try require(job.state == .unclaimed, "\(job.id) is ready and not unclaimed") }
            if let key = job.key, job.isOnBoard, !job.keyIsFree {
                try require(machine.keys[job.board, key] == slot, "\(job.id) does not hold its key")
            }
        }
        try require(bytes == slots.bytes, "the bytes of the jobs differ from a recount")
        try require(positions.count == slots.count && slots.count == slots.index.count, "slots and identities differ in number")
        if let position = Self.repeated(in: positions) { throw BrokenInvariant("two jobs have position \(position)") }
        if let fence = Self.repeated(in: fences) { throw BrokenInvariant("fence \(fence) was given twice") }
        return special
    }

    /// A number that occurs twice. Those of a restored state are mostly in order, so sorting is much faster than a set.
    static func repeated(in numbers: consuming [UInt64]) -> UInt64? {
        var sorted = consume numbers
        sorted.sort()
        return zip(sorted, sorted.dropFirst()).first { $0 == $1 }?.0
    }

    private func checkBoards() throws(BrokenInvariant) {
        var counted: [StateCounts] = Array(repeating: StateCounts(), count: boards.count)
        var ready = Array(repeating: 0, count: machine.lanes.count)
        var remembered = Array(repeating: 0, count: boards.count)
        var allReady = Array(repeating: 0, count: boards.count)
        var bytes = Array(repeating: Board.Bytes(), count: boards.count)
        var claims = Array(repeating: 0, count: machine.lanes.count)
        var keyed = 0
        for slot in slots.indices where slots[slot].position != 0 {
            counted[slots[slot].board.offset][slots[slot].state] += 1
            if slots[slot].state == .complete { remembered[slots[slot].board.offset] += 1 }
            if slots[slot].isReady { allReady[slots[slot].board.offset] += 1 }
            if slots[slot].isReady, slots[slot].extras?.values.group == nil { ready[machine.lane(of: slot)] += 1 }
            if slots[slot].hasClaimStart { claims[machine.lane(of: slot)] += 1 }
            if slots[slot].isOnBoard, slots[slot].key != nil, !slots[slot].keyIsFree { keyed += 1 }
            if slots[slot].isOnBoard { bytes[slots[slot].board.offset].count(slot, of: slots, 1) }
        }
        var sum = StateCounts()
        sum.complete = boards.completeElsewhere
        let vacant = boards.indices.filter { boards[$0].name.isEmpty }
        try require(boards.free.sorted() == vacant, "a vacant board is not free, or twice")
        try require(boards.indexes.count == boards.count - vacant.count, "boards and their names differ in number")
        for (index, board) in zip(boards.indices, boards) where !board.name.isEmpty {
            try require(!isWhole || !board.isEmpty, "board \(board.name) is empty and was not dropped")
            try require(
                board.remembered == remembered[index.offset], "board \(board.name): remembered jobs differ from a recount")
            try require(boards.indexes[board.name] == index, "board \(board.name) is not found")
            counted[index.offset].complete = board.counts.complete
            try require(counted[index.offset] == board.counts, "board \(board.name): counters differ from a recount")
            try require(bytes[index.offset] == board.bytes, "board \(board.name): bytes differ from a recount")
            for state in JobState.allCases { sum[state] += board.counts[state] }
            try require(allReady[index.offset] == board.ready, "the count of ready jobs differs from a recount")
            try checkLanes(of: index, ready: ready, claims: claims, counts: counted[index.offset])
        }
        try require(keyed == machine.keys.count, "a key is held by no job")
        try checkPolicies()
        try require(sum == boards.totals, "the totals differ from the sum of the boards")
    }

    private func checkLanes(of board: BoardIndex, ready: [Int], claims: [Int], counts: StateCounts) throws(BrokenInvariant) {
        var listed = StateCounts()
        for priority in JobPriority.allCases {
            let index = machine.lane(board, priority)
            let lane = machine.lanes[index]
            try check(lane.ready, of: index, byPlace: true) { slots[$0].isReady && slots[$0].extras?.values.group == nil }
            try check(lane.onBoard, of: index) { slots[$0].isOnBoard }
            try check(lane.trash, of: index) { slots[$0].state == .trashed }
            try check(lane.complete, of: index) { slots[$0].state == .complete }
            try require(lane.ready.count == ready[index], "a ready job is not in the order of claims")
            let areClaims = lane.claims.elements().allSatisfy {
                slots[$0.slot].hasClaimStart && slots[$0.slot].fence == $0.position && machine.lane(of: $0.slot) == index
            }
            try require(areClaims && lane.claims.count == claims[index], "the order of running jobs differs from a recount")
            listed.unclaimed += lane.onBoard.count
            listed.trashed += lane.trash.count
            listed.complete += lane.complete.count
        }
        for index in Board.IndexKind.allCases { try check(index, of: board) }
        try require(listed.unclaimed == counts.unclaimed + counts.claimed, "a job on the board is not listed")
        try require(listed.complete == boards[board].remembered, "a remembered job is not listed")
        try require(listed.trashed == counts.trashed, "a job in the trash is not listed")
    }

    /// Checks that the order has only jobs that belong to it, each once. With the right count, it then has all of them.
    private func check(_ order: JobOrder, of lane: Int, byPlace: Bool = false, _ belongs: (Slot) -> Bool) throws(BrokenInvariant)
    {
        var last = 0 as UInt64
        var count = 0
        var isRight = true
        order.forEach { job in
            let expected = byPlace ? slots[job.slot].place : slots[job.slot].position
            isRight = isRight && job.position > last && expected == job.position
            isRight = isRight && machine.lane(of: job.slot) == lane && belongs(job.slot)
            last = job.position
            count = count + 1
        }
        try require(isRight && count == order.count, "an order of jobs has a wrong entry, or a wrong count")
    }

    /// Checks that the index has exactly the ready jobs that the build has passed or that were posted since it began, in order.
    /// The index of jobs that are not paused leaves out the others.
    private func check(_ kind: Board.IndexKind, of board: BoardIndex) throws(BrokenInvariant) {
        guard let index = boards[board][kind] else { return }
        // A claim may have completed the index meanwhile, and the board is then still listed.
        try require(boards.unbuiltNames.contains(board) || index.isComplete, "an index of names is left unbuilt")
        let paused = kind == .unpaused ? boards[board].policy?.unclaimableNames ?? [] : []
        var expected: Set<Slot> = []
        // The lanes were checked before, and hold no jobs of other boards.
        for priority in JobPriority.allCases {
            machine.lanes[machine.lane(board, priority)].ready.forEach { entry in
                guard !paused.contains(slots.name(of: entry.slot)) else { return }
                let position = slots[entry.slot].position
                if position > index.began || index.hasPassed(priority, position) { expected.insert(entry.slot) }
            }
        }
        var found: [Slot] = []
        var names = 0
        var isRight = true
        index.names.forEach { name, jobs in
            names += 1
            var last: NamedEntry?
            var count = 0
            jobs.forEach { entry in
                let job = slots[entry.slot]
                isRight =
                    isRight && (kind == .unpaused || slots.name(of: entry.slot) == name.text) && job.place == entry.position
                    && job.priority == entry.priority
                if let last, last >= entry { isRight = false }
                last = entry
                count += 1
                found.append(entry.slot)
            }
            isRight = isRight && count == jobs.count && count > 0
        }
        try require(isRight && names == index.names.count, "an index of names has a wrong entry, or a wrong count")
        try require(
            found.count == expected.count && Set(found) == expected, "a ready job is missing in an index of names, or twice")
    }

    /// Checks that there is a timer for each deadline, and no other.
    private func checkTimers(_ special: [Slot]) throws(BrokenInvariant) {
        var expected: [Timer] = []
        for slot in special {
            let record = slots[slot]
            if let end = record.leaseUntil { expected.append(machine.timer(.lease, end, of: slot)) }
            if let end = record.extras?.values.runUntil { expected.append(machine.timer(.run, end, of: slot)) }
            if record.isOnBoard, let end = record.stepDeadline { expected.append(machine.timer(.step, end, of: slot)) }
            if record.state == .unclaimed, !record.isReady, !record.isBlocked {
                guard let end = record.notBefore else { throw BrokenInvariant("\(record.id) waits without a deadline") }
                expected.append(machine.timer(.delay, end, of: slot))
            }
            guard record.expiryArmed else { continue }
            guard let end = record.expiresOn else { throw BrokenInvariant("\(record.id) expires without a deadline") }
            expected.append(machine.timer(.expiry, end, of: slot))
        }
        expected += expectedBoardTimers
        try check(machine.timers, expected)
        expected = []
        for slot in machine.sessions.byLastUse {
            try require(
                machine.sessions[slot].armed == machine.sessions[slot].deadline.milliseconds,
                "a session's timer fires at the wrong time")
            expected.append(machine.sessionTimer(slot))
        }
        try check(machine.sessions.timers, expected)
    }

    private func check(_ timers: SortedPages<Timer>, _ expected: [Timer]) throws(BrokenInvariant) {
        var found: [Timer] = []
        timers.forEach { found.append($0) }
        try require(found == expected.sorted(), "the timers differ from the deadlines")
    }
}
