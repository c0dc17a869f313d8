import BoardState
import Consensus
import WireFormat

// Connects `Details` with the boards, the archive, the files and the peers. The files belong to the code that runs the engine.
extension Engine {
    /// Moves the details that an entry has set into the cache. Jobs that the entry has finished get their details now, while the
    /// cache still has them.
    mutating func takeDetails(setBy entry: Entry) {
        details.isInUse = true
        let step = state.moveDetails(to: &details.cache)
        snapshots.schedule.details.add(
            step, blockBytes: entry.block.count, liveBytes: state.machine.largeDetailsBytes, now: turn.now.monotonic)
        state.changeUnfilledFinished { [cache = details.cache] record, reference in
            if let bytes = cache[reference] { record.job.fill(with: bytes) }
        }
    }

    /// Fills details into the turn's answers, and advances searches and repair. Called at the end of each turn. `firstEffect`:
    /// the offset of the turn's first effect.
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

    /// Times out searches, and starts the upkeep, reports and holds that are due. Called on each tick.
    mutating func tickDetails() {
        let now = turn.now.monotonic
        if !details.searches.isIdle {
            let connections = connections
            let leads = leader.term > 0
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
            // The replica's base would be wrong here: a start moves it past damaged blocks, which may be repaired later.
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
            sendDetailsReport()
            logDetails()
        }
        sweepHolds()
    }

    var isDiskShortForDetails: Bool { room.backlog.isNearlyFull || replica.headroom != .ample }

    mutating func store(_ leaving: [LargeDetails]) { if !leaving.isEmpty { effects.append(.details(.store(leaving))) } }

    mutating func take(_ result: DetailsWorkResult) {
        switch result {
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
        let reports = detailsPeers.map { (peer: $0, report: detailsReport(of: $0)) }
        // Peers that have all details are asked first. Among equals the leader comes last, since it has the most work.
        func rank(_ peer: NodeID, _ report: DetailsReport?) -> (Int, Int, NodeID) {
            (report.map { $0.isWhole ? 0 : 1 } ?? (isReachable(peer) ? 1 : 2), peer == replica.leader ? 1 : 0, peer)
        }
        return DetailsSearches.Context(
            now: turn.now.monotonic, id: replica.id, configuration: replica.configuration,
            peers: reports.sorted { rank($0.peer, $0.report) < rank($1.peer, $1.report) }.map(\.peer),
            running: reports.filter { $0.report != nil || isReachable($0.peer) }.map(\.peer),
            wholeLeader: replica.leader.flatMap { $0 != replica.id && detailsReport(of: $0)?.isWhole == true ? $0 : nil })
    }

    /// The peers to ask for details. They include the leader and the members in a fetched snapshot, since all members that a
    /// lagging node knows of may have been replaced.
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
                // The files report the damage only later. Without an audit now, the repair would count as settled, and the job
                // would be released again.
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
                // While the files can't be read, the peer gets no answer: it would take one as proof that they lack the details.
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
        case .report(let report):
            guard detailsPeers.contains(peer) else { return }
            details.peers.reports.take(report, from: peer, now: turn.now.monotonic)
            details.own.take(report, from: peer)
        case .question(let number, let references):
            details.isInUse = true
            search(references, for: .question(peer, number))
        case .answer(let number, let position, let found):
            details.searches.take(found, number, from: peer, position: position, searchContext, into: &effects)
        }
    }

    mutating func sendDetailsReport() {
        var report = ownDetailsReport
        report.wantsSnapshot = wantsFurtherMark
        for peer in detailsPeers { effects.append(.details(.report(report), to: peer)) }
    }

    private var ownDetailsReport: DetailsReport {
        DetailsReport(
            isWhole: details.repair.isSettled && !details.upkeep.isFull, hasLosses: details.repair.mayRecoverLosses,
            isNearlyFull: room.backlog.isNearlyFull
        )
    }

    /// The node's recent report about its details; nil for a silent peer.
    func detailsReport(of node: NodeID) -> DetailsReport? {
        node == replica.id ? ownDetailsReport : details.peers.reports.fresh(of: node, now: turn.now.monotonic)
    }

    /// Whether a change of voters must wait, because this member lacks details that another member has, or a silent one may have.
    func lacksDetails(_ member: NodeID) -> Bool {
        guard state.machine.largeDetailsBytes > 0 else { return false }
        guard let report = detailsReport(of: member), report.isWhole else { return true }
        // It isn't enough that a silent peer has returned: the member must have asked it since.
        return report.hasLosses && turn.now.monotonic >= details.peers.acceptsLossesUntil
    }

    // MARK: Operators

    private mutating func logDetails() {
        let missing = details.repair.absent
        let lost = details.repair.lost.count
        let old = exchange(&details.logged, with: (missing > 0, lost))
        if lost > old.lost { effects.append(.notice(.details(.lost(lost)))) }
        if missing > 0, !old.isMissing { effects.append(.notice(.details(.missing(missing)))) }
        if missing + lost == 0, old.isMissing || old.lost > 0 { effects.append(.notice(.details(.missing(0)))) }
    }

    var backlogStatus: BacklogStatus {
        var status = BacklogStatus()
        status.refusal = leader.term > 0 ? room.backlog.refusal : .nothing
        status.bytes = UInt64(state.machine.largeDetailsBytes)
        status.limit = settings.details.limit
        status.missing = UInt64(details.repair.absent)
        status.lost = UInt64(details.repair.lost.count)
        status.fileBytes = details.upkeep.fileBytes
        status.heldCount = UInt64(state.machine.heldCount)
        status.heldJobs = state.machine.heldJobs(limit: BacklogStatus.maxHeldJobs).map(\.job)
        return status
    }
}
