/// Splits a machine into parts for a snapshot. Their order depends only on the replicated state; `SnapshotFormat` describes it.
extension BoardMachine {
    package typealias Sink<Failure: Error> = (SavedPart) throws(Failure) -> Void

    /// A copy that can only be saved. It lacks the index of jobs: ids are random, so while a copy shared the index, the live
    /// machine would copy nearly all of its pages.
    package var forSaving: BoardMachine {
        var copy = self
        copy.slots.dropIndex()
        return copy
    }

    package var savedCounters: SavedCounters {
        var counters = SavedCounters(
            now: now, lastPosition: lastPosition, lastFence: lastFence, lastSession: sessions.lastID,
            completeElsewhere: UInt64(boards.completeElsewhere), accountedBytes: UInt64(accountedBytes))
        counters.sessionsEndFrom = sessions.noneEndsBefore
        return counters
    }

    var boardsByName: [BoardIndex] { boards.indexes.unorderedIndexes.sorted { boards[$0].name < boards[$1].name } }

    package func save<Failure>(to sink: Sink<Failure>) throws(Failure) {
        let order = boardsByName
        try sink(.section(.boards, count: order.count))
        for board in order { try save(board, to: sink) }
        try saveOwningSessions(to: sink)
        try sink(.section(.bulkOperations, count: bulk.all.count))
        for operation in bulk.all { try sink(.bulk(operation)) }
        let flow = savedFlow(of: order)
        try sink(.section(.flow, count: flow.count))
        for part in flow { try sink(.flow(part)) }
        try saveJobs(on: order, to: sink)
        try saveSessions(to: sink)
        try sink(.section(.keys, count: idempotencyKeys.count))
        for offset in 0..<idempotencyKeys.count { try sink(.key(idempotencyKeys[offset])) }
        let parts = savedConversations
        try sink(.section(.conversations, count: parts.count))
        for part in parts { try sink(.conversation(part)) }
    }

    private func save<Failure>(_ index: BoardIndex, to sink: Sink<Failure>) throws(Failure) {
        let board = boards[index]
        var saved = SavedBoard(
            name: board.name, complete: UInt64(board.counts.complete), hasNames: board.hasNames, lastClaim: board.lastClaim)
        saved.timedKeys = UInt64(board.timedKeys)
        if let values = board.policy?.values {
            var policy = SavedPolicy(
                pauses: values.pauses, settings: values.settings, hasOwnMemory: values.hasOwnMemory, position: values.position)
            policy.memoryEnd = board.cleanup.memoryEnd
            policy.sweep = board.cleanup.sweep
            policy.groups = values.groups.all
            saved.policy = policy
        }
        try sink(.board(saved))
        for key in timedKeys.on(index) {
            var saved = SavedTimedKey(key: key.key, job: key.job, position: key.position, end: key.end)
            saved.wasTrashed = key.wasTrashed
            try sink(.timedKey(saved))
        }
    }

    private func saveOwningSessions<Failure>(to sink: Sink<Failure>) throws(Failure) {
        try sink(.section(.owningSessions, count: owningSessions.count))
        for slot in owningSessions.numbers.all.compactMap(owningSessions.slot(of:)) {
            let session = owningSessions[slot]
            let saved = SavedOwningSession(
                number: session.number, key: session.key, who: session.who, ttlMilliseconds: session.ttlMilliseconds,
                openedOn: session.openedOn, principal: session.principal)
            try sink(.owningSession(saved, entities: session.entities.count))
            for entity in session.entities {
                try sink(.entity(SavedEntity(content: entity.content, registeredOn: entity.registeredOn)))
            }
        }
    }

    /// `order`: the boards by name. A board's place in it is its number in the snapshot.
    private func saveJobs<Failure>(on order: [BoardIndex], to sink: Sink<Failure>) throws(Failure) {
        var numbers = Array(repeating: 0 as UInt32, count: boards.count)
        for (number, board) in order.enumerated() { numbers[board.offset] = UInt32(number) }
        let memories = rememberedInOrder
        let complete = memories.reduce(0) { $0 + $1.count }
        try sink(.section(.jobs, count: slots.count - complete))
        for board in order {
            for priority in JobPriority.allCases {
                for job in lanes[lane(board, priority)].onBoard.elements() { try sink(.job(saved(job.slot, numbers))) }
                for job in lanes[lane(board, priority)].trash.elements() { try sink(.job(saved(job.slot, numbers))) }
            }
        }
        try sink(.section(.completed, count: complete))
        for memory in memories {
            for entry in memory.entries.elements() { try sink(.completed(saved(entry.slot, numbers))) }
        }
    }

    private func saved(_ slot: Slot, _ numbers: [UInt32]) -> SavedJob {
        let record = slots[slot]
        var saved = SavedJob(
            board: numbers[record.board.offset], job: job(in: slot), content: record.content, isReady: record.isReady,
            expiryArmed: record.expiryArmed, hasLostKey: record.hasLostKey, lastEvent: record.lastEvent)
        saved.lacksDetails = record.lacksDetails
        return saved
    }

    private func saveSessions<Failure>(to sink: Sink<Failure>) throws(Failure) {
        try sink(.section(.sessions, count: sessions.count))
        for slot in sessions.byLastUse {
            let session = sessions[slot]
            let saved = SavedSession(
                id: session.id, key: session.key, ttlMilliseconds: session.ttlMilliseconds, lastUsed: session.lastUsed,
                floor: session.floor, hasFullLife: session.hasFullLife)
            try sink(.session(saved, outcomes: session.kept.count))
            for offset in 0..<session.kept.count { try sink(.outcome(session.kept[offset])) }
        }
    }
}
