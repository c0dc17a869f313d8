/// Restores sessions, with their entities and outcomes, and idempotency keys.
extension BoardRestorer {
    /// The maximum size of a refusal's texts: fixed words and the names of at most two clients.
    private static let longestRefusal = 4096

    /// Adds a session that owns claims. They must all be added before the jobs.
    package mutating func add(_ saved: SavedOwningSession) throws(BrokenInvariant) {
        try require(machine.slots.count == 0, "session \(saved.number) comes after its jobs")
        try require(machine.owningSessions.count < machine.limits.owningSessions, "too many sessions own claims")
        try require(saved.number > lastOwningSession, "session \(saved.number) is out of order")
        try require(saved.number <= machine.sessions.lastID, "session \(saved.number) was never opened")
        try require(machine.owningSessions.slot(of: saved.key) == nil, "two sessions have one key")
        let command = Command.openOwningSession(
            saved.key, who: saved.who, ttlMilliseconds: saved.ttlMilliseconds, principal: saved.principal)
        if let error = machine.validator.validate(command) { throw BrokenInvariant(error.message) }
        lastOwningSession = saved.number
        machine.owningSessions.add(
            OwningSession(
                number: saved.number, key: saved.key, who: saved.who, ttlMilliseconds: saved.ttlMilliseconds,
                openedOn: saved.openedOn, principal: saved.principal))
        try requireWithinCount()
    }

    /// Adds an entity to the last session that owns claims.
    package mutating func add(_ saved: SavedEntity) throws(BrokenInvariant) {
        guard let slot = machine.owningSessions.slot(of: lastOwningSession) else {
            throw BrokenInvariant("an entity without a session")
        }
        let session = machine.owningSessions[slot]
        try require(session.entity(saved.content.kind, saved.content.name) == nil, "an entity is registered twice")
        do throws(JobboardError) {
            try machine.validator.check(saved.content)
            _ = try machine.registrable(saved.content, session.key)
        } catch {
            throw BrokenInvariant(error.message)
        }
        machine.owningSessions.register(
            Entity(saved.content, session: session.number, worker: session.who, registeredOn: saved.registeredOn), in: slot)
        try require(machine.owningSessions[slot].entities.last?.content == saved.content, "an entity is out of order")
        try requireWithinCount()
    }

    package mutating func add(_ saved: SavedSession) throws(BrokenInvariant) {
        try beginPartOfPage()
        try require(machine.sessions.count < machine.limits.sessions, "there are too many sessions")
        try require(saved.id >= 1 && saved.id <= machine.sessions.lastID, "session \(saved.id) was never opened")
        try require(machine.sessions.slot(of: saved.id) == nil, "there are two sessions \(saved.id)")
        try require(machine.sessions.slot(of: saved.key) == nil, "two sessions have one key")
        var new = Session(
            id: saved.id, key: saved.key, ttlMilliseconds: saved.ttlMilliseconds, lastUsed: saved.lastUsed, floor: saved.floor)
        new.hasFullLife = saved.hasFullLife
        session = machine.sessions.add(new)
        machine.armSession(session)
        try requireWithinCount()
    }

    /// Adds an outcome to the last session.
    package mutating func add(_ saved: SavedOutcome) throws(BrokenInvariant) {
        try require(session != .nowhere, "an outcome without a session")
        let kept = machine.sessions[session].kept
        try require(kept.count < machine.limits.sessionWindow, "session \(machine.sessions[session].id) keeps too much")
        let isNext = saved.sequence >= max(1, machine.sessions[session].floor) && kept.last ?? 0 < saved.sequence
        try require(isNext, "session \(machine.sessions[session].id) keeps what it should have forgotten")
        if case .refused(let error) = saved.outcome {
            try require(error.textBytes <= Self.longestRefusal, "a refusal of \(error.textBytes) bytes is kept")
        } else {
            try require(
                machine.sessions[session].hasFullLife,
                "session \(machine.sessions[session].id) has outcomes and not its whole time to live")
        }
        machine.sessions.keep(saved.outcome, sequence: saved.sequence, in: session, RetentionBounds(machine.limits))
        try require(machine.sessions[session].kept.last == saved.sequence, "a session keeps too many bytes")
        try requireWithinCount()
    }

    /// Adds an idempotency key. They must be added oldest first, and automatic ones last.
    package mutating func add(_ saved: SavedKey) throws(BrokenInvariant) {
        try beginPartOfPage()
        try require(machine.idempotencyKeys[saved.name] == nil, "an idempotency key is there twice")
        try require(!saved.outcome.isRefusal, "an idempotency key is kept for a refusal")
        try require(!saved.isAutomatic || machine.format.has(.automaticKeys), "an automatic key before format 5")
        let isInOrder = saved.isAutomatic || machine.idempotencyKeys[isAutomatic: true].isEmpty
        try require(isInOrder, "an idempotency key comes after an automatic one")
        machine.idempotencyKeys[isAutomatic: saved.isAutomatic].append(saved)
        try requireWithinCount()
    }
}
