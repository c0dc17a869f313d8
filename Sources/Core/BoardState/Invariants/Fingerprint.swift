import Primitives
import DequeModule

/// A hash of the whole replicated state: equal states have the same hash in every process. It leaves out what differs between
/// nodes or only improves speed: slot numbers, and how far a name index is built.
///
/// A state that is too large for memory can be added in pages: machines with the same boards, each with the next part of the
/// jobs, of the sessions that number requests, and of the idempotency keys.
package struct Fingerprint: Sendable {
    /// What a board counts over all pages, except the jobs that were ever consumed on it.
    private struct Sums: Sendable {
        var counts = StateCounts()
        var ready = 0
        var remembered = 0

        mutating func add(_ board: Board) {
            counts.unclaimed += board.counts.unclaimed
            counts.claimed += board.counts.claimed
            counts.trashed += board.counts.trashed
            ready += board.ready
            remembered += board.remembered
        }
    }

    /// Of all jobs. Added up, since the order of the slots differs between nodes.
    private var jobs = 0 as UInt64
    private var jobCount = 0
    /// A hash of the ids of the complete jobs, in the order of a snapshot.
    private var completed = Mixer()
    private var sessions = Mixer()
    private var keys = Mixer()
    /// Of all output and requests, added up.
    private var conversations = 0 as UInt64
    /// By index.
    private var boards: [Sums] = []

    /// Takes time proportional to the number of jobs.
    package static func of(_ machine: BoardMachine) -> UInt64 {
        var hash = Fingerprint()
        hash.add(machine)
        return hash.value(of: machine, accountedBytes: machine.accountedBytes)
    }

    mutating func add(_ page: BoardMachine) {
        jobs &+= Self.sumOfJobs(page)
        jobCount += page.slots.count
        for memory in page.rememberedInOrder { memory.entries.forEach { completed.combine(page.slots[$0.slot].id) } }
        for slot in page.sessions.byLastUse { sessions.combine(page.sessions[slot]) }
        for offset in 0..<page.idempotencyKeys.count { keys.combine(page.idempotencyKeys[offset]) }
        for part in page.savedConversations {
            var mixer = Mixer()
            mixer.combine(part)
            conversations &+= mixer.value
        }
        if boards.isEmpty { boards = Array(repeating: Sums(), count: page.boards.count) }
        for (index, board) in page.boards.enumerated() { boards[index].add(board) }
    }

    /// A board of one page, with what it counts over all of them.
    func whole(_ board: Board, at index: Int) -> Board {
        var board = board
        let sums = boards[index]
        board.ready = sums.ready
        board.remembered = sums.remembered
        board.counts.unclaimed = sums.counts.unclaimed
        board.counts.claimed = sums.counts.claimed
        board.counts.trashed = sums.counts.trashed
        return board
    }

    /// `machine`: any page. `accountedBytes`: the size of the whole state.
    func value(of machine: BoardMachine, accountedBytes: Int) -> UInt64 {
        var mixer = Mixer()
        mixer.combine(machine.now)
        mixer.combine(machine.lastPosition)
        mixer.combine(machine.lastFence)
        mixer.combine(machine.sessions.lastID)
        mixer.combine(machine.sessions.noneEndsBefore)
        mixer.combine(UInt64(machine.boards.completeElsewhere))
        mixer.combine(UInt64(accountedBytes))
        mixer.combine(UInt64(jobCount))
        for part in [jobs, completed.value, sessions.value, keys.value] { mixer.combine(part) }
        let named = machine.boards.enumerated().filter { !$0.element.name.isEmpty }.sorted { $0.element.name < $1.element.name }
        for (index, board) in named {
            let board = whole(board, at: index)
            mixer.combine(board.name)
            mixer.combine(UInt64(board.ready))
            mixer.combine(board.hasNames ? 1 : 0 as UInt64)
            mixer.combine(board.lastClaim)
            for state in JobState.allCases { mixer.combine(UInt64(board.counts[state])) }
            mixer.combineExtras(of: board, at: BoardIndex(index), in: machine)
        }
        machine.owningSessions.numbers.forEach { number in
            if let slot = machine.owningSessions.slot(of: number) { mixer.combine(machine.owningSessions[slot]) }
        }
        for operation in machine.bulk.all { mixer.combine(operation) }
        for part in machine.savedFlow(of: named.map { BoardIndex($0.offset) }) { mixer.combine(part) }
        if machine.format.has(.formatInFingerprint) { mixer.combine(UInt64(machine.format.rawValue)) }
        if conversations != 0 { mixer.combine(conversations) }
        return mixer.value
    }

    private static func sumOfJobs(_ page: BoardMachine) -> UInt64 {
        var sum: UInt64 = 0
        for slot in page.slots.indices where page.slots[slot].position != 0 {
            let record = page.slots[slot]
            var mixer = Mixer()
            mixer.combine(record, in: slot, of: page)
            mixer.combine(record.content)
            mixer.combine(record.lastEvent)
            mixer.combine(record.isReady ? 1 : 0 as UInt64)
            mixer.combine(record.expiryArmed ? 1 : 0 as UInt64)
            if record.hasLostKey { mixer.combine(1 as UInt64) }
            if let start = record.claimedOn { mixer.combine(start) }
            if record.ownerSeesRaces { mixer.combine((record.ownerKnowsAttempts ? 3 : 2) as UInt64) }
            if record.rare?.values.isMaxFailuresDefault == true { mixer.combine(3 as UInt64) }
            if record.hasLargeDetails { mixer.combine(record.lacksDetails ? 5 : 4 as UInt64) }
            sum &+= mixer.value
        }
        return sum
    }
}

extension Mixer {
    fileprivate mutating func combine(_ session: Session) {
        combine(session.id)
        combine(session.key.high)
        combine(session.key.low)
        combine(UInt64(session.ttlMilliseconds))
        combine(session.lastUsed)
        combine(session.floor)
        combine(session.hasFullLife ? 1 : 0 as UInt64)
        combine(UInt64(session.kept.count))
        for offset in 0..<session.kept.count { combine(session.kept[offset].sequence) }
        for offset in 0..<session.kept.count { combine(session.kept[offset].outcome) }
    }

    fileprivate mutating func combine(_ key: SavedKey) {
        for digest in [key.name.text, key.content] {
            combine(digest.high)
            combine(digest.low)
        }
        combine(key.applied)
        combine(key.outcome)
        if key.board != 0 { combine(UInt64(key.board)) }
        if key.isAutomatic { combine(UInt64(1)) }
    }

    /// Without the claims: each job says which session owns it.
    fileprivate mutating func combine(_ session: OwningSession) {
        combine(session.number)
        combine(session.key.high)
        combine(session.key.low)
        combine(session.who)
        combine(UInt64(session.ttlMilliseconds))
        combine(session.openedOn)
        if session.principal != 0 { combine(session.principal) }
        combine(UInt64(session.entities.count))
        for entity in session.entities {
            combine(entity.content.kind)
            combine(entity.content.name)
            combine(entity.content.board)
            combine(entity.content.details)
            combine(entity.registeredOn)
        }
    }

    private mutating func combine(_ end: ClaimEnd?) {
        switch end {
        case nil: combine(0 as UInt64)
        case .lease(let moment):
            combine(1 as UInt64)
            combine(moment)
        case .session(let number):
            combine(2 as UInt64)
            combine(number)
        }
    }

    fileprivate mutating func combine(_ outcome: RetainedOutcome) {
        switch outcome {
        case .posted(let first, let others):
            combine(3 as UInt64)
            combine(first)
            combine(UInt64(others.count))
            for job in others { combine(job) }
        case .claimed(let first, let others):
            combine(4 as UInt64)
            combine(first)
            combine(UInt64(others.count))
            for job in others { combine(job) }
        case .changed(let job, let followUps):
            combine(5 as UInt64)
            combine(job.id)
            combine(job.position)
            combine(UInt64(job.state.rawValue))
            combine(job.fence)
            combine(job.end)
            for id in followUps { combine(id) }
        case .done: combine(7 as UInt64)
        case .exchanged(let kept):
            combine(10 as UInt64)
            combine(UInt64(kept.count))
            for outcome in kept { combine(outcome) }
        case .bulk(let id):
            combine(8 as UInt64)
            combine(id)
        case .refused(let error):
            if let stored = error.stored {
                combine(UInt64(stored.kind.rawValue) << 8 | 9)
                return stored.values.forEach { combine($0) }
            }
            combine(6 as UInt64)
            combine(error.code.rawValue)
            combine(error.message)
            combine(UInt64(error.outcome.rawValue))
            combine(error.owner)
            combine(error.fence)
            combine(error.leaseUntil)
            combine(error.reason?.rawValue)
            combine(error.oldest)
        }
    }

    private mutating func combine(_ job: RetainedOutcome.Posted) {
        combine(job.id)
        combine(job.position << 1 | (job.isDuplicate ? 1 : 0))
    }

    private mutating func combine(_ job: RetainedOutcome.Claimed) {
        combine(job.id)
        combine(job.position)
        combine(job.fence)
        combine(job.end)
    }

    @inline(__always)
    fileprivate mutating func combine(_ job: JobRecord, in slot: Slot, of machine: BoardMachine) {
        combine(job.id)
        combine(machine.boardName(of: slot))
        combine(machine.slots.name(of: slot))
        machine.slots.details.withBytes(of: slot) { combine($0) }
        combine(UInt64(job.priority.rawValue) << 8 | UInt64(job.state.rawValue))
        combine(job.createdOn)
        combine(job.position)
        combine(job.lastModified)
        combine(machine.slots.owner(of: slot))
        combine(job.fence)
        combine(job.claimEnd)
        combine(UInt64(job.claimCount) << 32 | UInt64(job.failureCount))
        guard let rare = job.rare?.values else { return combine(0 as UInt64) }
        combine(rare.book)
        combine(rare.key)
        combine(rare.notBefore)
        combine(rare.expiresOn)
        combine(rare.leaseMilliseconds)
        combine(rare.maxFailures)
        combine(UInt64(rare.lostClaims))
        combine(rare.maxLostClaims)
        combine(rare.lastFailure)
        combine(rare.result == nil ? 0 : 1 as UInt64)
        if let result = rare.result { combine(result) }
        if rare.movedResultBytes > 0 { combine(UInt64(rare.movedResultBytes)) }
        if let end = rare.keyEnd { combine(end) }
        combine(UInt64(rare.tags.count))
        for tag in rare.tags { combine(tag) }
        combine(rare.progress == nil ? 0 : 1 as UInt64)
        if let progress = rare.progress { combine(progress) }
        combine(rare.lastProgress == nil ? 0 : 1 as UInt64)
        if let progress = rare.lastProgress { combine(progress) }
        combine(rare.traceparent)
        if let extras = rare.extras {
            combine(extras)
            combineState(of: extras)
        }
        guard let followUps = rare.followUps else { return }
        combine(followUps.content)
        for id in followUps.jobs { combine(id) }
    }
}
