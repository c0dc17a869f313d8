import BoardState
import Consensus
import WireFormat

// Connects `Details` with the boards, the archive, the files and the peers. The files belong to the code that runs the engine.
extension Engine {
    /// Takes the details that an entry has set. Those of its finished jobs are filled in now, while the cache still has them.
    mutating func takeDetails(setBy entry: Entry) {
        details.isInUse = true
        let step = state.moveDetails(to: &details.cache)
        snapshots.schedule.details.add(
            step, blockBytes: entry.block.count, liveBytes: state.machine.largeDetailsBytes, now: turn.now.monotonic)
        state.changeUnfilledFinished { [cache = details.cache] record, reference in
            if let bytes = cache[reference] { record.job.fill(with: bytes) }
        }
    }

    /// Called at the end of each turn. `firstEffect`: where the turn's effects begin.
    mutating func tendDetails(firstEffect: Int) {
        var filled = firstEffect
        repeat {
            fillDetails(from: filled)
            filled = effects.count
            advanceRepair()
            fillPages()
            if !details.searches.isIdle { endSearches() }
            if !details.holds.waiting.isEmpty { answerWithoutDetails() }
            releaseSnapshotsAwaitingDetails()
            // An installed snapshot, or an entry of a sole voter, may have brought further answers.
        } while effects.count > filled
        store(details.cache.trim())
        details.isBehind =
            details.cache.unwrittenBytes > settings.details.unwrittenBytes || unreadDetailsBytes > settings.details.unreadBytes
    }

    /// Called on each tick.
    mutating func tickDetails() {
        let now = turn.now.monotonic
        if !details.searches.isIdle {
            let (connections, leads) = (connections, leader.term > 0)
            details.searches.tick(
                searchContext,
                isWanted: { search in
                    guard case .answer(let client, _) = search.purpose else { return true }
                    return connections.contains(client.connection) && (leads || search.isForRead || search.nextAttempt == 0)
                }, into: &effects)
        }
        if details.upkeep.isFull { giveUpDetailsFiledElsewhere() }
        if var orders = details.upkeep.beginRound(now: now) {
            let waiting = [details.searches.firstPosition, archive.queue.firstUnfilled].compactMap(\.self)
            orders.collectsThrough = waiting.reduce(state.machine.lastPosition, min)
            // Not the replica's base: a start moves that past damaged blocks, which may come back.
            if replica.durableIndex >= details.installed { orders.logBase = details.installed }
            orders.copies = replica.members.isOnlyVoter ? 2 : 1
            orders.isDiskShort = isDiskShortForDetails
            orders.isOnReserve = replica.headroom.isShort
            orders.isNeeded = areOwnDetailsNeeded()
            orders.isLacking = !details.repair.isSettled || !details.repair.lost.isEmpty
            effects.append(.details(.tend(orders)))
        }
        if details.peers.isReportDue(now: now) {
            reviewDisksForBacklog()
            reportCondition()
            logDetails()
        }
        sweepHolds()
    }

    var isDiskShortForDetails: Bool { room.backlog.isNearlyFull || replica.headroom != .ample }

    mutating func store(_ leaving: [LargeDetails]) { if !leaving.isEmpty { effects.append(.details(.store(leaving))) } }

    mutating func take(_ report: DetailsReport) {
        switch report {
        case .stored(let keys): details.cache.stored(keys)
        case .storedCopies(let round, let count): details.repair.stored(round, count: count)
        case .synced(let number): details.upkeep.synced(number)
        case .read(let number, let found): details.searches.take(found, ofRead: number, searchContext, into: &effects)
        case .audited(let round, let lacking): details.repair.audited(round, lacking: lacking)
        case .tended(let progress): details.upkeep.endRound(progress, next: turn.now.monotonic + settings.archiveInterval)
        case .wantedForBackup(let number, let references): searchForBackup(references, number)
        case .damaged(let reason):
            details.repair.suspect()
            effects.append(.notice(.details(.damaged(reason: reason))))
        }
    }

    // MARK: Searches

    private var searchContext: DetailsSearches.Context {
        let conditions = detailsPeers.map { (peer: $0, condition: condition(of: $0)) }
        // The leader has the most work.
        func rank(_ peer: NodeID, _ condition: DetailsCondition?) -> (Int, Int, NodeID) {
            (condition.map { $0.isWhole ? 0 : 1 } ?? (isReachable(peer) ? 1 : 2), peer == replica.leader ? 1 : 0, peer)
        }
        return DetailsSearches.Context(
            now: turn.now.monotonic, id: replica.id, configuration: replica.configuration,
            peers: conditions.sorted { rank($0.peer, $0.condition) < rank($1.peer, $1.condition) }.map(\.peer),
            running: conditions.filter { $0.condition != nil || isReachable($0.peer) }.map(\.peer),
            wholeLeader: replica.leader.flatMap { $0 != replica.id && condition(of: $0)?.isWhole == true ? $0 : nil })
    }

    /// The members that a lagging node knows of may all have been replaced.
    private var detailsPeers: [NodeID] {
        let later = (snapshots.incoming?.state.configuration?.members ?? []) + (replica.leader.map { [$0] } ?? [])
        return later.reduce(into: replica.peers) { if $1 != replica.id, !$0.contains($1) { $0.append($1) } }
    }

    mutating func search(_ references: [DetailsReference], for purpose: DetailsSearch.Purpose) {
        let search = DetailsSearch(
            for: purpose, references, cache: details.cache, position: state.machine.lastPosition, now: turn.now.monotonic)
        details.searches.add(search, searchContext, into: &effects)
    }

    private mutating func fillPages() {
        guard !details.isFillingPages, case let references = archive.queue.nextReferences, !references.isEmpty else { return }
        details.isFillingPages = true
        search(references, for: .pages)
    }

    private mutating func endSearches() {
        let context = searchContext
        while let search = details.searches.next(context, into: &effects) {
            let lost = search.isLost ? search.open.map(\.key) : []
            switch search.purpose {
            case .answer(let client, let response):
                // The files report the damage later. Until then the repair would count as settled, and the hold be lifted.
                if !lost.allSatisfy(details.repair.lost.contains) { details.repair.suspect() }
                finish(response, to: client, after: search)
            case .pages:
                details.isFillingPages = false
                archive.fillPages(with: search.found, lost: Set(lost), peers: replica.peers, into: &effects)
                fillPages()
            case .repair(let round):
                let found = isSavingOwnDetails ? [] : search.foundDetails
                if !found.isEmpty { effects.append(.details(.storeCopies(round, found))) }
                let haveAllDenied = replica.peers.allSatisfy((search.attempt?.deniers ?? []).contains)
                details.repair.fetched(round, found: found.map(\.key), lost: lost, haveAllDenied: haveAllDenied)
                noteFetchedDetails()
                advanceRepair()
            case .backup(let number, let count): lend(search.foundDetails, of: count, number)
            case .question(let peer, let number):
                // To say that they are lacking would be wrong while the files can't be read.
                guard search.open.isEmpty || search.isLost else { continue }
                effects.append(.details(.answer(number, position: search.began.position, search.foundDetails), to: peer))
            }
        }
    }

    private mutating func advanceRepair() {
        let now = turn.now.monotonic
        if let number = details.repairSync, details.upkeep.hasEnded(sync: number) {
            details.repairSync = nil
            details.repair.synced(now: now)
        }
        while let step = details.repair.next(now: now, mayFetch: !isSavingOwnDetails) {
            switch step {
            case .audit:
                // A fetched snapshot needs even the cached details in a file.
                if snapshots.incoming != nil { store(details.cache.flush()) }
                let machine = (snapshots.incoming?.state ?? state).machine.forSaving
                details.repairSync = nil
                effects.append(.details(.audit(details.repair.round, machine, except: details.cache.keys)))
            case .fetch(let references): search(references, for: .repair(round: details.repair.round))
            case .sync: details.repairSync = details.upkeep.sync(into: &effects)
            }
        }
    }

    // MARK: Peers

    mutating func receive(details bytes: [UInt8], from peer: NodeID) {
        guard let message = bytes.withUnsafeBytes({ try? DetailsMessage.decode($0) }) else { return }
        switch message {
        case .report(let condition):
            guard detailsPeers.contains(peer) else { return }
            details.peers.reports.take(condition, from: peer, now: turn.now.monotonic)
            details.keeping.take(condition, from: peer)
        case .question(let number, let references):
            details.isInUse = true
            search(references, for: .question(peer, number))
        case .answer(let number, let position, let found):
            details.searches.take(found, number, from: peer, position: position, searchContext, into: &effects)
        }
    }

    mutating func reportCondition() {
        var condition = ownCondition
        condition.wantsSnapshot = wantsFurtherMark
        for peer in detailsPeers { effects.append(.details(.report(condition), to: peer)) }
    }

    private var ownCondition: DetailsCondition {
        DetailsCondition(
            isWhole: details.repair.isSettled && !details.upkeep.isFull, hasLosses: details.repair.mayRecoverLosses,
            isNearlyFull: room.backlog.isNearlyFull
        )
    }

    /// Nil for a silent peer.
    func condition(of node: NodeID) -> DetailsCondition? {
        node == replica.id ? ownCondition : details.peers.reports.fresh(of: node, now: turn.now.monotonic)
    }

    /// Whether a change of voters waits until this member has all details that another one has, or a silent one may.
    func lacksDetails(_ member: NodeID) -> Bool {
        guard state.machine.largeDetailsBytes > 0 else { return false }
        guard let condition = condition(of: member), condition.isWhole else { return true }
        // That a peer has returned isn't enough: the member must have asked it since.
        return condition.hasLosses && turn.now.monotonic >= details.peers.acceptsLossesUntil
    }

    // MARK: Operators

    private mutating func logDetails() {
        let (missing, lost) = (details.repair.absent, details.repair.lost.count)
        let old = exchange(&details.logged, with: (missing > 0, lost))
        if lost > old.lost { effects.append(.notice(.details(.lost(lost)))) }
        if missing > 0, !old.isMissing { effects.append(.notice(.details(.missing(missing)))) }
        if missing + lost == 0, old.isMissing || old.lost > 0 { effects.append(.notice(.details(.missing(0)))) }
    }

    var backlogStatus: BacklogStatus {
        var status = BacklogStatus()
        status.refusal = leader.term > 0 ? room.backlog.refusal : .nothing
        (status.bytes, status.limit) = (UInt64(state.machine.largeDetailsBytes), settings.details.limit)
        (status.missing, status.lost) = (UInt64(details.repair.absent), UInt64(details.repair.lost.count))
        (status.fileBytes, status.heldCount) = (details.upkeep.fileBytes, UInt64(state.machine.heldCount))
        status.heldJobs = state.machine.heldJobs(limit: BacklogStatus.maxHeldJobs).map(\.job)
        return status
    }
}
