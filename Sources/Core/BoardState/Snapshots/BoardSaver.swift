import DequeModule

/// Splits a machine into parts for a snapshot, one part for each call. The order depends only on the replicated state: boards by
/// name; sessions that own claims by number, each with its entities; jobs on boards and in the trash by board, priority and
/// posting order; complete jobs in the order in which they will be forgotten; sessions by last use, each with its outcomes by
/// sequence number; idempotency keys by age; bulk operations by id.
///
/// The saver holds a copy of the machine, so the machine itself can change meanwhile.
package struct BoardSaver: Sendable {
    private let machine: BoardMachine
    /// The indexes of the boards, sorted by name. The position in this array is the board's number in the snapshot.
    private let boards: [BoardIndex]
    /// The number of each board in the snapshot, by index.
    private let numbers: [UInt32]
    /// The slots of the sessions, by last use.
    private let sessions: [SessionSlot]
    /// The complete jobs in the order in which they are saved.
    private let completed: [CompletedMemory]
    /// How many of these memories were saved.
    private var memoriesDone = 0
    /// Where to continue in the current one; nil at its start.
    private var completedLocation: SortedPages<CompletedMemory.Entry>.Location?
    /// Where to continue with the keys of the last board that are held until a certain time.
    private var keyLocation: SortedPages<TimedKey>.Location?
    /// How many boards, sessions and outcomes of the current session were returned.
    private var (boardsDone, sessionsDone, outcomesDone) = (0, 0, 0)
    /// Where the sessions that own claims continue, the slot of the current one, and how many of its entities were returned.
    private var owningLocation = SortedPages<UInt64>.Location(page: 0, index: 0)
    private var (owningSlot, entitiesDone) = (OwningSlot.nowhere, 0)
    private var (keysDone, operationsDone) = (0, 0)
    /// The parts of groups, schedules and dependencies that are left.
    private var flow: ArraySlice<SavedFlow>
    /// Where to continue with the jobs: the board's number, the priority, whether in the trash, and the position in that order.
    private var (jobBoard, jobPriority, jobTrashed) = (0, 0, false)
    private var jobLocation: JobOrder.Location?

    package init(_ machine: BoardMachine) {
        self.machine = machine.forSaving
        boards = machine.boards.indexes.unorderedIndexes.sorted { machine.boards[$0].name < machine.boards[$1].name }
        var numbers = Array(repeating: 0 as UInt32, count: machine.boards.count)
        for (number, index) in boards.enumerated() { numbers[index.offset] = UInt32(number) }
        self.numbers = numbers
        sessions = machine.sessions.byLastUse
        completed = machine.rememberedInOrder
        flow = machine.savedFlow(of: boards)[...]
        owningLocation = machine.owningSessions.numbers.location(after: 0)
    }

    package var counters: SavedCounters {
        var counters = SavedCounters(
            now: machine.now, lastPosition: machine.lastPosition, lastFence: machine.lastFence,
            lastSession: machine.sessions.lastID, completeElsewhere: UInt64(machine.boards.completeElsewhere),
            accountedBytes: UInt64(machine.accountedBytes))
        counters.sessionsEndFrom = machine.sessions.noneEndsBefore
        return counters
    }

    package var boardCount: Int { boards.count }
    /// The number of jobs on boards and in the trash.
    package var jobCount: Int { machine.slots.count - completedCount }
    package var completedCount: Int { completed.reduce(0) { $0 + $1.count } }
    package var sessionCount: Int { sessions.count }
    package var owningSessionCount: Int { machine.owningSessions.count }
    package var keyCount: Int { machine.idempotencyKeys.count }
    package var bulkCount: Int { machine.bulk.all.count }

    package func fingerprint() -> UInt64 { machine.fingerprint() }

    package mutating func nextBoard() -> SavedBoard? {
        guard boardsDone < boards.count else { return nil }
        let board = machine.boards[boards[boardsDone]]
        keyLocation = machine.timedKeys.location(after: 0, on: boards[boardsDone])
        boardsDone += 1
        var saved = SavedBoard(
            name: board.name, complete: UInt64(board.counts.complete), hasNames: board.hasNames, lastClaim: board.lastClaim)
        saved.timedKeys = UInt64(board.timedKeys)
        guard let values = board.policy?.values else { return saved }
        var policy = SavedPolicy(
            pauses: values.pauses, settings: values.settings, hasOwnMemory: values.hasOwnMemory, position: values.position)
        (policy.memoryEnd, policy.sweep, policy.groups) = (board.memoryEnd, board.sweep, values.groups)
        saved.policy = policy
        return saved
    }

    /// The next key of the last board that is held until a certain time.
    package mutating func nextTimedKey() -> SavedTimedKey? {
        guard boardsDone > 0, var location = keyLocation, let key = machine.timedKeys.order.element(from: &location),
            key.board == boards[boardsDone - 1]
        else { return nil }
        location.moveOn()
        keyLocation = location
        var saved = SavedTimedKey(key: key.key, job: key.job, position: key.position, end: key.end)
        saved.wasTrashed = key.wasTrashed
        return saved
    }

    package mutating func nextJob() -> SavedJob? {
        while jobBoard < boards.count {
            let lane = machine.lanes[machine.lane(boards[jobBoard], JobPriority.allCases[jobPriority])]
            let order = jobTrashed ? lane.trash : lane.onBoard
            var location = jobLocation ?? order.location(after: 0)
            if let job = order.element(from: &location) {
                location.moveOn()
                jobLocation = location
                return saved(job.slot)
            }
            jobLocation = nil
            jobTrashed.toggle()
            guard !jobTrashed else { continue }
            jobPriority += 1
            guard jobPriority == JobPriority.allCases.count else { continue }
            jobPriority = 0
            jobBoard += 1
        }
        return nil
    }

    package mutating func nextCompleted() -> SavedJob? {
        while memoriesDone < completed.count {
            var location = completedLocation ?? completed[memoriesDone].entries.start
            if let entry = completed[memoriesDone].entries.element(from: &location) {
                location.moveOn()
                completedLocation = location
                return saved(entry.slot)
            }
            (memoriesDone, completedLocation) = (memoriesDone + 1, nil)
        }
        return nil
    }

    private func saved(_ slot: Slot) -> SavedJob {
        let record = machine.slots[slot]
        return SavedJob(
            board: numbers[record.board.offset], job: machine.job(in: slot), content: record.content, isReady: record.isReady,
            expiryArmed: record.expiryArmed, hasLostKey: record.hasLostKey, lastEvent: record.lastEvent)
    }

    /// The next session that owns claims, and the number of entities that `nextEntity` returns for it.
    package mutating func nextOwningSession() -> (session: SavedOwningSession, entities: Int)? {
        guard let number = machine.owningSessions.numbers.element(from: &owningLocation),
            let slot = machine.owningSessions.slot(of: number)
        else { return nil }
        owningLocation.moveOn()
        (owningSlot, entitiesDone) = (slot, 0)
        let session = machine.owningSessions[slot]
        let saved = SavedOwningSession(
            number: number, key: session.key, who: session.who, ttlMilliseconds: session.ttlMilliseconds,
            openedOn: session.openedOn)
        return (saved, session.entities.count)
    }

    /// The next entity of the current session.
    package mutating func nextEntity() -> SavedEntity? {
        guard owningSlot != .nowhere else { return nil }
        let entities = machine.owningSessions[owningSlot].entities
        guard entitiesDone < entities.count else { return nil }
        defer { entitiesDone += 1 }
        return SavedEntity(content: entities[entitiesDone].content, registeredOn: entities[entitiesDone].registeredOn)
    }

    /// The next session, and the number of outcomes that `nextOutcome` returns for it.
    package mutating func nextSession() -> (session: SavedSession, outcomes: Int)? {
        guard sessionsDone < sessions.count else { return nil }
        let session = machine.sessions[sessions[sessionsDone]]
        sessionsDone += 1
        outcomesDone = 0
        let saved = SavedSession(
            id: session.id, key: session.key, ttlMilliseconds: session.ttlMilliseconds, lastUsed: session.lastUsed,
            floor: session.floor,
            hasFullLife: session.hasFullLife)
        return (saved, session.kept.count)
    }

    /// The next outcome of the current session.
    package mutating func nextOutcome() -> SavedOutcome? {
        guard sessionsDone > 0 else { return nil }
        let session = machine.sessions[sessions[sessionsDone - 1]]
        guard outcomesDone < session.kept.count else { return nil }
        defer { outcomesDone += 1 }
        return session.kept[outcomesDone]
    }

    package mutating func nextKey() -> SavedKey? {
        guard keysDone < keyCount else { return nil }
        defer { keysDone += 1 }
        return machine.idempotencyKeys[keysDone]
    }

    package var flowCount: Int { flow.endIndex }

    package mutating func nextFlow() -> SavedFlow? { flow.popFirst() }

    package mutating func nextBulk() -> BulkOperation? {
        guard operationsDone < bulkCount else { return nil }
        defer { operationsDone += 1 }
        return machine.bulk.all[operationsDone]
    }
}

extension BoardMachine {
    /// A copy that can only be saved. It lacks the index of jobs: ids are random, so while a copy shared the index, the live
    /// machine would copy nearly all of its pages.
    package var forSaving: BoardMachine {
        var copy = self
        copy.slots.dropIndex()
        return copy
    }
}
