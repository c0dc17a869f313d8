package import BoardState
import Primitives
package import WireFormat

// The encoding of the parts of a board machine's state that a snapshot consists of.

/// The kinds of outcomes that sessions keep, with the same numbers as in responses.
private enum OutcomeTag: UInt8 {
    case posted = 3
    case claimed = 4
    case changed = 5
    case refused = 6
    case done = 7
    case bulk = 8
    case storedRefusal = 9
    case exchanged = 10
}

extension ByteWriter {
    package mutating func saved(_ counters: SavedCounters) {
        timestamp(counters.now)
        varint(counters.lastPosition)
        varint(counters.lastFence)
        varint(counters.lastSession)
        varint(counters.completeElsewhere)
        varint(counters.accountedBytes)
        timestamp(counters.sessionsEndFrom)
    }

    package mutating func saved(_ board: SavedBoard) {
        string(board.name)
        varint(board.complete)
        varint(
            flag(board.hasNames, 0) | flag(board.policy != nil, 1) | flag(board.timedKeys > 0, 2)
                | flag(board.lastClaim != nil, 3))
        if let time = board.lastClaim { timestamp(time) }
        if let policy = board.policy { saved(policy) }
        if board.timedKeys > 0 { varint(board.timedKeys) }
    }

    private mutating func saved(_ policy: SavedPolicy) {
        varint(
            flag(policy.hasOwnMemory, 0) | flag(policy.memoryEnd != nil, 1) | flag(policy.sweep != nil, 2)
                | flag(!policy.groups.isEmpty, 3))
        varint(policy.position)
        pauses(policy.pauses)
        settings(policy.settings)
        if !policy.groups.isEmpty { groupRules(policy.groups) }
        if let end = policy.memoryEnd { signedVarint(end) }
        guard let sweep = policy.sweep else { return }
        signedVarint(sweep.due)
        u8(sweep.priority.rawValue)
        varint(sweep.position)
        signedVarint(sweep.oldest)
    }

    package mutating func saved(_ saved: SavedTimedKey) {
        string(saved.key)
        jobID(saved.job)
        varint(saved.position)
        signedVarint(saved.end)
        if saved.wasTrashed { bool(true) }
    }

    package mutating func saved(_ saved: SavedJob) {
        varint(UInt64(saved.board))
        let moved = saved.job.rare?.values.movedResultBytes ?? 0
        varint(
            flag(saved.isReady, 0) | flag(saved.expiryArmed, 1) | flag(saved.hasLostKey, 2) | flag(moved > 0, 3)
                | flag(saved.job.referencedBytes > 0, 4) | flag(saved.lacksDetails, 5))
        u64(saved.content)
        varint(saved.lastEvent)
        job(saved.job, withBoard: false)
        if moved > 0 { varint(UInt64(moved)) }
    }

    package mutating func saved(_ session: SavedSession) {
        varint(session.id)
        sessionKey(session.key)
        varint(UInt64(session.ttlMilliseconds))
        timestamp(session.lastUsed)
        varint(session.floor)
        bool(session.hasFullLife)
    }

    package mutating func saved(_ session: SavedOwningSession) {
        varint(session.number)
        sessionKey(session.key)
        string(session.who)
        // The bit above the time to live says that a principal follows.
        varint(UInt64(session.ttlMilliseconds) | (session.principal == 0 ? 0 : 1 << 32))
        timestamp(session.openedOn)
        if session.principal != 0 { u64(session.principal) }
    }

    package mutating func saved(_ entity: SavedEntity) {
        newEntity(entity.content)
        timestamp(entity.registeredOn)
    }

    package mutating func saved(_ saved: SavedOutcome) {
        varint(saved.sequence)
        retained(saved.outcome)
    }

    private mutating func retained(_ outcome: RetainedOutcome) {
        switch outcome {
        case .posted(let first, let others):
            u8(OutcomeTag.posted.rawValue)
            varint(UInt64(others.count))
            retained(first)
            for job in others { retained(job) }
        case .claimed(let first, let others):
            u8(OutcomeTag.claimed.rawValue)
            varint(UInt64(others.count))
            retained(first)
            for job in others { retained(job) }
        case .changed(let job, let followUps):
            u8(OutcomeTag.changed.rawValue)
            varint(flag(job.fence != nil, 0) | flag(job.end != nil, 1) | flag(!followUps.isEmpty, 2))
            jobID(job.id)
            varint(job.position)
            u8(job.state.rawValue)
            if let fence = job.fence { varint(fence) }
            if let end = job.end { claimEnd(end) }
            if !followUps.isEmpty { jobIDs(followUps) }
        case .exchanged(let kept):
            u8(OutcomeTag.exchanged.rawValue)
            varint(UInt64(kept.count))
            for outcome in kept { retained(outcome) }
        case .done: u8(OutcomeTag.done.rawValue)
        case .bulk(let id):
            u8(OutcomeTag.bulk.rawValue)
            varint(id)
        case .refused(let refusal):
            if let stored = refusal.stored {
                u8(OutcomeTag.storedRefusal.rawValue)
                u8(stored.kind.rawValue)
                varint(UInt64(stored.values.count))
                return stored.values.forEach { string($0) }
            }
            u8(OutcomeTag.refused.rawValue)
            error(refusal)
        }
    }

    package mutating func saved(_ key: SavedKey) {
        digest(key.name.text)
        digest(key.content)
        timestamp(key.applied)
        retained(key.outcome)
        if key.board != 0 { u32(key.board) }
        if key.isAutomatic { u8(1) }
    }

    private mutating func retained(_ job: RetainedOutcome.Posted) {
        bool(job.isDuplicate)
        jobID(job.id)
        varint(job.position)
    }

    private mutating func retained(_ job: RetainedOutcome.Claimed) {
        jobID(job.id)
        varint(job.position)
        varint(job.fence)
        claimEnd(job.end)
    }

    private mutating func claimEnd(_ end: ClaimEnd) {
        switch end {
        case .lease(let moment):
            bool(false)
            timestamp(moment)
        case .session(let number):
            bool(true)
            varint(number)
        }
    }
}

extension ByteReader {
    package mutating func savedCounters() throws(WireError) -> SavedCounters {
        var counters = SavedCounters(
            now: try timestamp(), lastPosition: try varint(), lastFence: try varint(), lastSession: try varint(),
            completeElsewhere: try varint(), accountedBytes: try varint())
        counters.sessionsEndFrom = try timestamp()
        return counters
    }

    package mutating func savedBoard() throws(WireError) -> SavedBoard {
        let name = try string()
        let complete = try varint()
        let flags = try flags(known: 0b1111)
        var board = SavedBoard(name: name, complete: complete, hasNames: flags.has(0))
        if flags.has(3) { board.lastClaim = try timestamp() }
        if flags.has(1) { board.policy = try savedPolicy() }
        if flags.has(2) {
            board.timedKeys = try varint()
            guard board.timedKeys > 0 else { throw WireError("a field for 0 keys") }
        }
        return board
    }

    private mutating func savedPolicy() throws(WireError) -> SavedPolicy {
        let flags = try flags(known: 0b1111)
        let position = try varint()
        var policy = SavedPolicy(
            pauses: try pauses(), settings: try settings(), hasOwnMemory: flags.has(0), position: position)
        if flags.has(3) { policy.groups = try groupRules() }
        guard flags.has(3) != policy.groups.isEmpty else { throw WireError("an empty list of group policies") }
        if flags.has(1) { policy.memoryEnd = try signedVarint() }
        guard flags.has(2) else { return policy }
        var sweep = TrashSweep(due: try signedVarint())
        sweep.priority = try priority()
        sweep.position = try varint()
        sweep.oldest = try signedVarint()
        policy.sweep = sweep
        return policy
    }

    package mutating func savedTimedKey() throws(WireError) -> SavedTimedKey {
        var key = SavedTimedKey(key: try string(), job: try jobID(), position: try varint(), end: try signedVarint())
        key.wasTrashed = remaining > 0
        if key.wasTrashed, try !bool() { throw WireError("a field for a job that was not trashed") }
        return key
    }

    package mutating func savedJob() throws(WireError) -> SavedJob {
        let board = try varint32()
        let flags = try flags(known: 0b11_1111)
        let content = try u64()
        let lastEvent = try varint()
        var job = try job(on: "")
        if flags.has(3) {
            let moved = try varint32()
            guard moved > 0 else { throw WireError("a moved result of 0 bytes") }
            job.changeRare { $0.movedResultBytes = moved }
        }
        if flags.has(4) {
            guard job.details.count == DetailsReference.byteCount else { throw WireError("an invalid reference to details") }
            job.referencedBytes = job.details.withUnsafeBytes { DetailsReference(bytes: $0).length }
            guard job.referencedBytes > 0 else { throw WireError("a reference to empty details") }
        }
        guard flags.has(4) || !flags.has(5) else { throw WireError("a held job that has its details") }
        var saved = SavedJob(
            board: board, job: job, content: content, isReady: flags.has(0), expiryArmed: flags.has(1),
            hasLostKey: flags.has(2), lastEvent: lastEvent)
        saved.lacksDetails = flags.has(5)
        return saved
    }

    package mutating func savedSession() throws(WireError) -> SavedSession {
        SavedSession(
            id: try varint(), key: try sessionKey(), ttlMilliseconds: try varint32(), lastUsed: try timestamp(),
            floor: try varint(),
            hasFullLife: try bool())
    }

    package mutating func savedOwningSession() throws(WireError) -> SavedOwningSession {
        let number = try varint()
        let key = try sessionKey()
        let who = try string()
        let ttl = try varint()
        guard ttl >> 32 <= 1 else { throw WireError("a session's time to live is too long") }
        return SavedOwningSession(
            number: number, key: key, who: who, ttlMilliseconds: UInt32(truncatingIfNeeded: ttl), openedOn: try timestamp(),
            principal: try ttl >> 32 == 0 ? 0 : principal())
    }

    package mutating func savedEntity() throws(WireError) -> SavedEntity {
        SavedEntity(content: try newEntity(), registeredOn: try timestamp())
    }

    package mutating func savedOutcome() throws(WireError) -> SavedOutcome {
        SavedOutcome(sequence: try varint(), outcome: try retainedOutcome())
    }

    package mutating func savedKey() throws(WireError) -> SavedKey {
        var key = SavedKey(
            name: IdempotencyKey.Name(text: try digest()), content: try digest(), applied: try timestamp(),
            outcome: try retainedOutcome())
        guard remaining > 0 else { return key }
        key.board = try u32()
        guard key.board != 0 else { throw WireError("a field for no board") }
        guard remaining > 0 else { return key }
        guard try u8() == 1 else { throw WireError("an unknown kind of idempotency key") }
        key.isAutomatic = true
        return key
    }

    private mutating func retainedOutcome(isOperation: Bool = false) throws(WireError) -> RetainedOutcome {
        let tag: OutcomeTag = try tag("outcome")
        switch tag {
        case .posted:
            let more = try count(minimumSize: 18, maximum: AnswerBounds.jobs)
            let first = try retainedPosted()
            var others: [RetainedOutcome.Posted] = []
            others.reserveCapacity(more)
            for _ in 0..<more { others.append(try retainedPosted()) }
            return .posted(first, others)
        case .claimed:
            let more = try count(minimumSize: 20, maximum: AnswerBounds.jobs)
            let first = try retainedClaimed()
            var others: [RetainedOutcome.Claimed] = []
            others.reserveCapacity(more)
            for _ in 0..<more { others.append(try retainedClaimed()) }
            return .claimed(first, others)
        case .changed:
            let flags = try flags(known: 0b111)
            let job = RetainedOutcome.Changed(
                id: try jobID(), position: try varint(), state: try self.tag("job state"),
                fence: try flags.has(0) ? varint() : nil, end: try flags.has(1) ? claimEnd() : nil)
            return .changed(job, try flags.has(2) ? jobIDs() : [])
        case .exchanged:
            guard !isOperation else { throw WireError("an exchange within an exchange") }
            var kept: [RetainedOutcome] = []
            for _ in 0..<(try count(minimumSize: 1, maximum: AnswerBounds.operations)) {
                kept.append(try retainedOutcome(isOperation: true))
            }
            return .exchanged(kept)
        case .done: return .done
        case .bulk: return .bulk(try varint())
        case .refused:
            return .refused(try error())
        case .storedRefusal:
            let kind: StoredRefusal.Kind = try self.tag("refusal")
            var values: [String] = []
            for _ in 0..<(try count(minimumSize: 1, maximum: StoredRefusal.maxValues)) { values.append(try string()) }
            return .refused(StoredRefusal(kind, values).error)
        }
    }

    private mutating func retainedPosted() throws(WireError) -> RetainedOutcome.Posted {
        let isDuplicate = try bool()
        return RetainedOutcome.Posted(id: try jobID(), position: try varint(), isDuplicate: isDuplicate)
    }

    private mutating func retainedClaimed() throws(WireError) -> RetainedOutcome.Claimed {
        RetainedOutcome.Claimed(id: try jobID(), position: try varint(), fence: try varint(), end: try claimEnd())
    }

    private mutating func claimEnd() throws(WireError) -> ClaimEnd {
        try bool() ? .session(try varint()) : .lease(until: try timestamp())
    }
}
