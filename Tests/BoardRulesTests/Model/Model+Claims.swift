import BoardRules
import Primitives

/// Claims, their ends, and the sessions that own them.
extension Model {
    func find(_ id: JobID, on name: String) throws -> Item { try unwrap(board(name).item(id), else: .notFound) }

    /// The jobs that a claim can get now.
    func claimable(on board: Board) -> [Item] {
        let isOpen = sharedLimitsReached(for: nil, on: board).isEmpty
        let ungrouped = board.items.filter { isOpen && $0.group == nil && $0.isReady }
        return (ungrouped + board.groups.flatMap { offered(by: $0) }).filter { item in
            guard board.stops(.claims, item.name) else { return true }
            note(.pausedNameInGroup, if: item.group != nil && !board.stops(.claims, nil))
            return false
        }
    }

    func claimNext(_ want: ClaimNext) throws -> [Answer] {
        let board = board(want.board)
        let most = min(count(of: want), try room(in: want.session))
        guard !board.stops(.claims, want.name) else { return [] }
        if want.stepSupport > .checkpoint { bringBack(for: want) }
        guard board.items.contains(where: \.isReady) else { return [] }
        // The first claim by name creates the board's index. If the board has many jobs, it does nothing else.
        if want.isByName, !board.hasNameIndex {
            board.hasNameIndex = true
            if board.items.count(where: \.isOnBoard) > limits.namesAtOnce { return [] }
        }
        var taken: [Answer] = []
        var priority = JobPriority.veryHigh
        while taken.count < most {
            // An answer is ordered by priority, even if a claim in a fifo group uncovers a more urgent job.
            let ranked = JobPriority.allCases.lazy.filter {
                $0 >= priority && (want.priorities.isEmpty || want.priorities.contains($0))
            }
            .compactMap { lane in self.nextRanked(for: want, at: lane).map { ($0, lane) } }
            let found = want.minRank > 0 ? ranked.first : next(for: want, from: priority).map { ($0, $0.priority) }
            guard let (item, lane) = found else { break }
            note(.onlyRanked, if: want.minRank > 0)
            priority = lane
            if item.run.isMisread(with: want.stepSupport) { setAside(item, true) } else { taken.append(take(item, want)) }
        }
        return taken
    }

    func count(of want: ClaimNext) -> Int {
        want.names.isEmpty ? Int(want.count) : min(Int(want.count), max(1, limits.claimNameLookups / want.names.count))
    }

    /// The job that a claim gets next: by priority, then by the turns of groups, then by its place in the line.
    func next(for want: ClaimNext, from priority: JobPriority = .veryHigh) -> Item? {
        let fitting = claimable(on: board(want.board)).filter {
            $0.priority >= priority && want.asks(for: $0.name)
                && (want.priorities.isEmpty || want.priorities.contains($0.priority))
        }
        let byRank = want.prefersRanks || mayFillQuota(on: board(want.board))
        let ranked = fitting.map { item in
            let turn = turn(of: item)
            let line = lineOrder(of: item)
            let isFIFO = item.group.map { policy(of: $0, on: item.board).order } == .fifo
            return (item: item, rank: (item.priority, turn.pass, turn.serial, byRank || isFIFO ? line.0 : 0, line.1))
        }
        guard let first = ranked.min(by: { $0.rank < $1.rank })?.item else { return nil }
        let overtakes = fitting.contains {
            $0.priority == first.priority && $0.group != first.group && $0.position < first.position
        }
        note(want.isByName ? .turnByName : .turnBeforeOlderJob, if: overtakes)
        return first
    }

    func claim(_ id: JobID, _ want: ClaimNext) throws -> Answer {
        _ = try room(in: want.session)
        let item = try find(id, on: want.board)
        try require((item.isReady || item.run.isSetAside) && !item.board.stops(.claims, item.name), else: .unclaimable)
        try require(groupReasons(of: item).isEmpty, else: .unclaimable, by: .heldBackClaim)
        try require(!item.run.isMisread(with: want.stepSupport), else: .unclaimable, by: .oldWorkerRefused)
        setAside(item, false)
        return take(item, want)
    }

    private func take(_ item: Item, _ want: ClaimNext) -> Answer {
        emit(.claimed, item)
        fence += 1
        item.claims += 1
        let session = want.session.flatMap { sessions[$0] }
        let lease = session == nil ? leaseEnd(item, want.leaseMilliseconds) : nil
        if item.new.keyUntil == .claimed { item.hasLostKey = true }
        countClaim(of: item)
        move(item, to: .claimed)
        item.claim = Claim(owner: want.who, fence: fence, leaseUntil: lease, session: session)
        item.claim!.seesRaces = want.stepSupport >= .races
        item.claim!.knowsAttempts = want.stepSupport == .attempts
        item.run.fifth.cancelled = nil
        item.claim?.changedAt = now
        if format >= .six { item.claim?.startedAt = now }
        item.run.entries.removeAll(where: \.isLate)
        voidDrafts(of: item)
        item.claim?.runUntil = item.new.maxRunMilliseconds.map { now + Int64($0) }
        return Answer(id: item.id, state: .claimed)
    }

    private func leaseEnd(_ item: Item, _ lease: UInt32?) -> Int64 { now + Int64(lease ?? item.new.leaseMilliseconds ?? 30_000) }

    // MARK: What owners do

    func held(_ credential: ClaimCredential) throws -> Item {
        let item = try find(credential.job, on: credential.board)
        let claim = try unwrap(item.claim, else: .notClaimed)
        try require(claim.owner == credential.who, else: .notOwner)
        try require(credential.fence == nil || credential.fence == claim.fence, else: .staleFence)
        return item
    }

    func extend(_ item: Item, lease: UInt32?, progress: [UInt8]?, checkpoint: [UInt8]?) {
        emit(.extended, item)
        if let checkpoint { item.checkpoint = checkpoint.isEmpty ? nil : checkpoint }
        item.progress = progress ?? item.progress
        let end = leaseEnd(item, lease)
        if item.claim?.session == nil { item.claim?.leaseUntil = end }
    }

    func abandon(_ item: Item, delay: UInt64? = nil, failure: String? = nil, isByOwner: Bool = true) {
        if item.claim?.isLast == true {
            if failure != nil { item.failures += 1 }
            let unknown = "outcome unknown: " + (failure ?? "abandoned")
            return isByOwner ? trash(item, because: failure ?? unknown) : trashUnderOwner(item, because: unknown)
        }
        var wait = delay.map { Int64($0) }
        if let failure {
            item.failures = item.failures + 1
            item.lastFailure = failure
            let counted = item.failures - (item.isMaxFailuresDefault ? item.run.fifth.countsAtLastStep.failures : 0)
            guard counted < item.maxFailures ?? .max else {
                return isByOwner ? trash(item, because: failure) : trashUnderOwner(item, because: failure)
            }
            wait = wait ?? backoff(item, after: counted)
        }
        if !isByOwner, item.run.hook != nil || item.run.caller != nil || item.isSuperseded { noteCancelledRun(of: item) }
        if failure == nil, item.turn != nil, format >= .three { item.keepsTurn = true }
        emit(failure == nil ? .abandoned : .failed, item)
        putBack(item, after: wait ?? 0, isRetry: failure != nil)
        if failure == nil || !trashIfSuperseded(item) { expireIfOverdue(item) }
    }

    /// The claim is taken away from its owner.
    func release(_ item: Item) {
        if item.run.hook != nil || item.run.caller != nil || item.isSuperseded { noteCancelledRun(of: item) }
        emit(.abandoned, item)
        putBack(item, after: 0, isRetry: false)
        expireIfOverdue(item)
    }

    /// The claim has reached the job's `max_run`.
    func endRun(_ item: Item) {
        note(.ranTooLong)
        abandon(item, failure: "max_run exceeded", isByOwner: false)
    }

    func loseClaim(_ item: Item) {
        if let claim = item.claim, claim.isLast {
            item.lostClaims += 1
            return trash(item, because: "outcome unknown: \(claim.session == nil ? "lease" : "session") expired")
        }
        emit(.leaseExpired, item)
        item.lostClaims += 1
        let counted = item.lostClaims - (item.new.maxLostClaims == nil ? item.run.fifth.countsAtLastStep.lostClaims : 0)
        putBack(item, after: backoff(item, after: counted), isRetry: true)
        let most = item.new.maxLostClaims ?? 16
        if most > 0, counted >= most { return trash(item, because: "claims lost") }
        if !trashIfSuperseded(item) { expireIfOverdue(item) }
    }

    private func putBack(_ item: Item, after wait: Int64, isRetry: Bool) {
        note(.checkpointOutlastsClaim, if: item.checkpoint != nil)
        if isRetry { record(.failed, of: item) }
        if isRetry, item.board.settings.retryOrder == .last {
            item.turn = position
            item.keepsTurn = false
            if item.run.fifth.rank == 1, !item.run.hasWaited { item.run.fifth.rank = 0 }
            note(.retryLast)
        }
        move(item, to: .unclaimed)
        delay(item, until: now + wait)
    }

    func backoff(_ item: Item, after count: Int) -> Int64 {
        let first = item.board.settings.firstBackoffMilliseconds ?? 1000
        let longest = item.board.settings.longestBackoffMilliseconds ?? max(first, 300_000)
        let full = (1..<count).reduce(min(first, longest)) { wait, _ in min(longest, 2 * wait) }
        note(.backoff)
        guard format >= .two else { return Int64(full) }
        // Up to a quarter shorter. Logs are replayed, so the hash that says by how much is part of the format.
        var hash = Mixer()
        hash.combine(item.id)
        hash.combine(UInt64(count))
        return Int64(full - hash.value % (full / 4 + 1))
    }

    func consume(_ credential: ClaimCredential, _ result: [UInt8]?, _ followUps: [NewJob]) throws {
        let board = board(credential.board)
        if let first = board.item(credential.job)?.consume, first.claim.owner == credential.who,
            first.claim.fence == credential.fence,
            first.followUps == followUps || followUps.allSatisfy({ isKnown($0, on: board) })
        {
            return
        }
        let item = try held(credential)
        let steps = try plan(followUps, on: board, consumed: item)
        let lost = item.run.inbox.filter { $0.post == nil }
        closeRequests(item.run.entries.compactMap(\.taken) + lost, of: item)
        if format >= .five, !lost.isEmpty { emit(.signalsLost, item) }
        emit(.consumed, item)
        item.consume = item.claim.map { ($0, followUps) }
        board.items.removeAll { $0 === item }
        board.complete.append(item)
        move(item, to: .complete)
        item.details = []
        item.lastProgress = nil
        item.checkpoint = nil
        let old = item.run
        item.run = Run(caller: old.caller, result: result ?? [], depth: old.depth)
        item.run.seventh.stepFailures = old.seventh.stepFailures
        if old.fifth.earlierHooks.map(\.job).contains(where: isBeforeStart) {
            item.run.hook = old.hook
            item.run.fifth.earlierHooks = old.fifth.earlierHooks
        }
        record(.complete, of: item)
        tellCallers(of: item)
        for step in steps { _ = carryOut(step, poster: item) }
        endOutput(of: item, successor: passOnSignals(of: old, from: item))
        wakeNewerVersion(after: item)
    }

    // MARK: Sessions

    func openSession(_ key: SessionKey) {
        guard sessions[key] == nil else { return }
        lastSession += 1
        sessions[key] = lastSession
    }

    func closeSession(_ key: SessionKey) {
        guard let session = sessions.removeValue(forKey: key) else { return }
        for item in claims(of: session) { abandon(item) }
    }

    func expireSession(_ session: UInt64) throws {
        let key = try unwrap(sessions.first { $0.value == session }?.key, else: .sessionExpired)
        for item in claims(of: session) { loseClaim(item) }
        sessions[key] = nil
    }

    func register(_ entity: NewEntity, _ key: SessionKey) throws {
        let session = try unwrap(sessions[key], else: .sessionExpired)
        let others = entities[session, default: []].filter { $0.kind != entity.kind || $0.name != entity.name }
        try require(others.count < limits.sessionEntities, else: .overloaded)
        entities[session] = others + [entity]
    }

    /// The claims of a session, in the order in which they were made.
    private func claims(of session: UInt64) -> [Item] {
        boards.flatMap(\.items).filter { $0.claim?.session == session }.sorted { ($0.claim?.fence ?? 0) < ($1.claim?.fence ?? 0) }
    }

    /// How many jobs a claim may take.
    private func room(in key: SessionKey?) throws -> Int {
        guard let key else { return .max }
        let left = limits.sessionClaims - claims(of: try unwrap(sessions[key], else: .sessionExpired)).count
        try require(left > 0, else: .overloaded)
        return left
    }
}

extension ClaimNext {
    func asks(for job: String) -> Bool { !isByName || name == job || names.contains(job) }
}
