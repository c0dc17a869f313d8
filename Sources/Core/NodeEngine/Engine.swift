package import Consensus
import BoardState
import PeerProtocol
import WireFormat

/// One whole node without I/O: consensus, the boards, and the requests that wait for them.
///
/// The engine passes each input to the value that owns the state concerned, and turns decisions into effects. No owner keeps a
/// reference to another; one that needs another gets it as an argument, as `ClaimQueue.admit` gets `NoOpAnswers`.
///
/// A *turn* is one call of `step` with all inputs that have arrived since the last one. The engine handles all of them before
/// it seals a block and starts a read round. So the busier the node is, the less each command costs.
package struct Engine: Sendable {
    package let settings: EngineSettings
    let blockDecoder: BlockDecoder
    package internal(set) var replica: Replica
    package internal(set) var state: AppliedState

    // Requests of clients.
    var connections = Connections()
    /// Writes and claims, while this node leads.
    var leader: LeaderRequests
    var reads = PendingReads()
    var parked = ParkedRequests()
    var archiveRequests: ArchiveRequests

    // Peers and disks.
    var routes: PeerRoutes
    var snapshots: Snapshots
    var archive: ArchiveReplicator
    var details: Details
    /// Repairs corrupt blocks of this node's log with the help of the peers.
    var repair: BlockRepair
    var room = Room()
    var health: HealthMonitor
    var report = OperatorReport()

    var turn: Turn
    /// What this turn has asked for so far, in order. Empty between turns.
    var effects: [EngineEffect] = []

    /// Starts from a recovered log; `state` must have all entries up to the recovered commit index applied.
    /// `mark`: a random number that is new with each start.
    package init(
        replica: Replica, state: AppliedState, settings: EngineSettings, blockDecoder: BlockDecoder, now: Moment,
        mark: UInt64? = nil
    ) {
        invariant(state.index == replica.commit, "the state stands at \(state.index), the log at \(replica.commit)")
        self.replica = replica
        self.state = state
        self.settings = settings
        self.blockDecoder = blockDecoder
        turn = Turn(now: now)
        leader = LeaderRequests(settings)
        archiveRequests = ArchiveRequests(settings)
        snapshots = Snapshots(schedule: SnapshotSchedule(settings, jobBytes: state.machine.jobBytes))
        repair = BlockRepair(peers: replica.peers)
        health = HealthMonitor(settings.replica)
        routes = PeerRoutes(peers: replica.peers, openFor: 3 * settings.replica.heartbeat)
        routes.directory.addresses = settings.clientAddresses
        archive = ArchiveReplicator(id: replica.id, settings, nonce: mark ?? 0)
        details = Details(settings, nonce: mark ?? 0)
        if let mark { routes.gate.mark = mark }
        self.state.collectDetails()
        details.isInUse = state.machine.largeDetailsBytes > 0
        if details.isInUse { details.repair.suspect() }
        if settings.hasTestClock { resumeTestClock() }
    }

    /// Runs one turn, and another if that has postponed an apply.
    package mutating func step(_ inputs: [EngineInput], at moment: Moment, into buffer: inout [EngineEffect]) {
        var inputs = inputs
        repeat { step(taking: &inputs, at: moment, into: &buffer) } while hasPostponedApply
    }

    /// Runs one turn, without a copy of each input. Empties the array.
    package mutating func step(taking inputs: inout [EngineInput], at moment: Moment, into buffer: inout [EngineEffect]) {
        swap(&effects, &buffer)
        defer { swap(&effects, &buffer) }
        turn.begin(at: moment, acceptsWrites: replica.acceptsWrites, settings)
        let firstEffect = effects.count
        refreshRoom()
        reviewThrottle()
        if inputs.isEmpty, turn.hasPostponedApply { applyPostponed(before: nil) }
        for offset in inputs.indices {
            if turn.hasPostponedApply { applyPostponed(before: inputs[offset]) }
            take(exchange(&inputs[offset], with: .tick))
        }
        inputs.removeAll(keepingCapacity: true)
        if archive.hasNews { archive.sendReport(archiveContext, into: &effects) }
        if !snapshots.awaitingArchive.isEmpty { releaseSnapshotsAwaitingArchive() }
        removeAbandonedParked()
        expireParked()
        buildNameIndexes()
        serveParkedClaims()
        if !servesClients { leaveOldFormat() }
        if !leader.writes.isEmpty, !leader.claims.parked.isEmpty { serveExpectedJobs() }
        sealBatches()
        proposeBulkStep()
        proposeScheduleSteps()
        if room.memory.isCrowded { proposeMoveWhenDue() }
        startReads()
        answerWaits()
        answerReads()
        advanceWatches()
        startArchiveReads()
        // A write whose lookup needed no read may have been refused just now.
        if reads.hasUnstarted { startReads() }
        if details.isInUse { tendDetails(firstEffect: firstEffect) }
        if room.hasMovedResults { fillAnswers(from: firstEffect) }
        replica.checkInvariants()
        checkInvariants()
        #if DEBUG
            checkInFlight()
        #endif
    }

    /// Work is due that exceeded this turn's budget. The caller should run another turn at once, without waiting for an input.
    package var hasDeferredWork: Bool {
        !reads.answers.isEmpty || parked.watches.hasLagging || parked.waits.hasDue
            || parked.waits.hasExpired(at: turn.now.monotonic)
            || leader.claims.parked.hasExpired(at: turn.now.monotonic) || hasAbandonedParked || mayServeParkedClaims
            || state.machine.hasUnbuiltNames || archiveRequests.canStartRead
    }

    private mutating func take(_ input: consuming EngineInput) {
        switch input {
        case .tick: tick()
        case .connectionOpened(let connection): connections.opened(connection)
        case .request(let client, let request): take(request, from: client)
        case .confinedRequest(let client, let request, let boards):
            guard let refusal = refusal(of: request, outside: boards) else { return take(request, from: client) }
            effects.append(.reply(client, .failed(refusal)))
        case .connectionClosed(let connection): forget(connection)
        case .connectionBlocked(let connection): connections.block(connection)
        case .connectionWritable(let connection): unblock(connection)
        case .digestComputed(let index, let digest): computedDigest(index, digest)
        case .peer(let frame, let channel): take(frame, via: channel)
        case .peerOffers(let peer, let format): routes.gate.offers[peer] = format
        case .addresses(let addresses): routes.directory.addresses = addresses
        case .principals(let principals): connections.principals = principals
        case .peerStreamLost(let peer): drive(.connectionLost(peer))
        case .peerStreamFlows(let peer):
            health.streamFlows(from: peer, now: turn.now.monotonic)
            drive(.streamFlows(peer))
        case .traffic(let bytes): health.moved(bytes: bytes)
        case .stalled: drive(.stalled)
        case .persisted(let number): drive(.persisted(upTo: number))
        case .loaded(let peer, let entries): drive(.loaded(for: peer, entries: entries))
        case .diskReport(let disk): take(disk)
        case .transfer(let peer, let transfer): receive(transfer, from: peer)
        case .snapshotTaken(let snapshot, let bytes): tookSnapshot(snapshot, storedBytes: bytes)
        case .snapshotUnreadable(let index, let reason): snapshotIsUnreadable(index, reason)
        case .snapshotOpened(let snapshot, let missing, let count):
            advanceFetch(of: snapshot) { [now = turn.now] in $0.opened(missing: missing, of: count, now: now.monotonic, &$1) }
        case .chunkStored(let snapshot, let number, let isRight):
            advanceFetch(of: snapshot) { [now = turn.now] in $0.stored(number, isRight: isRight, now: now.monotonic, &$1) }
        case .snapshotReady(let snapshot, let fetched, let bytes):
            snapshotIsReady(snapshot, fetched, storedBytes: bytes)
        case .snapshotRepaired(let snapshot):
            if snapshots.corrupt == snapshot.index { snapshots.corrupt = 0 }
            snapshotRepaired(snapshot)
        case .snapshotCorrupted(let index, let snapshot): repairSnapshot(index, snapshot)
        case .snapshotFailed(let snapshot): giveUpFetch(of: snapshot, noPeerHasIt: false)
        case .blocksMissing(let missing): blocksMissing(missing)
        case .blockCombined(let block, let succeeded):
            repair.ended(block, succeeded: succeeded, now: turn.now.monotonic)
            effects.append(.notice(.blockCombined(index: block.index, succeeded: succeeded)))
        case .archive(let report): take(report)
        case .details(let report): take(report)
        case .released(let index): drive(.released(index))
        case .logErased(let index): snapshots.erasedLog = max(snapshots.erasedLog, index)
        case .headroom(let headroom): headroomChanged(headroom)
        case .grewOlder(let opening):
            for peer in replica.peers { effects.append(.transfer(to: peer, .grewOlder(opening))) }
        case .shutdown: drive(.shutdown)
        }
    }

    private mutating func take(_ request: consuming Request, from client: ClientReference) {
        switch request {
        case .session(let local, let token, let ttl, let resumed):
            present(local, token, ttlMilliseconds: ttl, resumed: resumed, client)
        case .write(var call, let sending):
            if call.command.opensSession, sending.session == nil {
                let error = JobboardError(.invalidArgument, "a session must be opened with its token")
                return effects.append(.reply(client, .failed(error)))
            }
            if call.command.isInternal || call.command.hasEarlierRuns {
                let error = JobboardError(.forbidden, "this command is internal to the cluster")
                return effects.append(.reply(client, .failed(error)))
            }
            // A write addressed to another term may be a late copy of one that another leader has answered.
            guard AddressedTerm.isTaken(sending.term, byLeaderOf: leader.term) else { return refuseOtherTerm(client) }
            if !state.machine.format.has(.sessionPrincipals) { call.command.setPrincipal(0) }
            let wait = sending.waitMilliseconds
            takeWrite(
                Write(
                    client: client, call: call, deadline: turn.now.monotonic + UInt64(wait), waits: wait > 0,
                    isRepeated: sending.isRepeated, callerSession: sending.session.map(settings.sessionKey),
                    chosen: ChosenJobs(sending.chosenIDs, in: call.command)))
        case .read(let query, let fresh):
            takeRead(.query(query), client, fresh: fresh || query.needsLeader)
        case .waitForClaimable(let board, let milliseconds):
            if let refusal = refusal(ofBoard: board) { return effects.append(.reply(client, .failed(refusal))) }
            takeRead(.park(.claimable(board), deadline: turn.now.monotonic + UInt64(milliseconds)), client)
        case .waitForEnd(let board, let job, let milliseconds):
            takeRead(.park(.end(board: board, job), deadline: turn.now.monotonic + UInt64(milliseconds)), client)
        case .follow(let query, let milliseconds):
            takeRead(.park(.output(query), deadline: turn.now.monotonic + UInt64(milliseconds)), client)
        case .waitForAnswer(let board, let id, let milliseconds):
            takeRead(
                .park(.answer(RequestKey(board: board, id: id)), deadline: turn.now.monotonic + UInt64(milliseconds)), client)
        case .watch(let board, let cursor, let filter):
            do throws(JobboardError) {
                if let refusal = filter.refusalForEvents { throw refusal }
                takeRead(.watch(board: board, try WatchStart(cursor), filter), client)
            } catch {
                effects.append(.reply(client, .failed(error)))
            }
        case .heartbeat(let token): takeHeartbeat(token, client)
        case .transferLeadership(let term, let node): transferLeadership(of: term, to: node.map { NodeID($0) }, client)
        case .raiseFormat(let number): raiseFormat(to: number, client)
        case .changeMembers(let change): changeMembers(change, client)
        case .cancel(let request):
            cancel(ClientReference(connection: client.connection, request: request))
        }
    }

    private mutating func tick() {
        tendMembers()
        storeFinished(atLeast: 0)
        drive(.tick)
        tendHealth()
        if state.machine.hasArchive {
            tendArchive()
            if leader.term > 0 {
                continueStoredPurge()
                proposeArchivePlans()
            }
        }
        if details.isInUse { tickDetails() }
        if replica.headroom != .ample { freeOwnLog() }
        if !servesClients { reportOldFormat() }
        expireSilentSessions()
        proposeTickWhenDue()
        proposeMarkWhenDue()
        askForBlocks()
        requestSnapshotIdentity()
        advanceFetch { [now = turn.now] in $0.tick(now: now.monotonic, &$1) }
        let leads = replica.isLeader && !replica.isTransferringLeadership
        if let notice = room.readOnlyNotice(leads: leads) { effects.append(.notice(notice)) }
        if let notice = report.logTimeNotice(replica.logTimeAhead, now: turn.now.monotonic) { effects.append(.notice(notice)) }
        if let notice = room.memoryNotice() { effects.append(.notice(notice)) }
        for notice in routes.notices() { effects.append(.notice(notice)) }
    }

    /// Passes one input to the replica and carries out its outputs, in order.
    ///
    /// An output can apply entries, and these can admit parked claims, that is, more writes. They are queued and not proposed
    /// at once, since a second step of the replica would put its outputs between those of the first: see `sealBatches`.
    mutating func drive(_ input: ReplicaInput) {
        guard var current = turn.outputs else { return invariant(false, "one step of the replica at a time") }
        turn.outputs = nil
        replica.step(input, at: turn.now, into: &current)
        for offset in current.indices { take(current[offset]) }
        current.removeAll(keepingCapacity: true)
        turn.outputs = current
    }

    var isDriving: Bool { turn.outputs == nil }

    private mutating func take(_ output: ReplicaOutput) {
        switch output {
        case .persist(let write): effects.append(.persist(write))
        case .send(let peer, let message): send(message, to: peer)
        case .load(let peer, let index, let bytes): effects.append(.load(for: peer, from: index, maxBytes: bytes))
        case .committed(let index): committed(through: index)
        case .readReady(let read, let index): readIsReady(read, index)
        case .readFailed(let read): readFailed(read)
        case .leader(let leader, let term, let reason): leaderChanged(leader, term, reason)
        case .fetchSnapshot(let snapshot, let peer): startFetch(snapshot, from: peer)
        case .install(let snapshot): install(snapshot)
        case .reconfigured: repair.setPeers(replica.peers)
        case .halt(let reason): effects.append(.halt(reason))
        }
    }

    private mutating func send(_ message: Message, to peer: NodeID) {
        let hears = routes.hearsDatagrams(from: peer, now: turn.now.monotonic)
        let frame = PeerFrame(from: replica.id, hearsDatagrams: hears, message: message)
        for channel in routes.channels(for: message, to: peer, now: turn.now.monotonic) {
            effects.append(.send(to: peer, frame, via: channel))
        }
    }

    private mutating func leaderChanged(_ node: NodeID?, _ term: Term, _ reason: LeaderChangeReason) {
        let reason = report.leaders.note(node, term: term, reason, wall: turn.now.wall)
        effects.append(.notice(.leader(node, term: term, because: reason)))
        if node == replica.id { leader.lead(term) } else { loseLeadership() }
    }

    /// The cluster's time, as far as this node can tell. Its own clock may be wrong, and log time stands still while the cluster
    /// is quiet.
    var time: JobTimestamp {
        let time = leader.term > 0 ? replica.stamp() : archive.agreedTime(among: replica.configuration.voters, now: turn.now)
        return max(state.machine.now, JobTimestamp(milliseconds: Int64(clamping: time)))
    }

    /// The term that this node leads; 0 while it does not.
    package var ledTerm: Term { leader.term }

    /// The leader's address for clients; nil if the leader is unknown.
    package var leaderAddress: String? {
        replica.leader.flatMap { routes.directory.addresses[$0] }
    }

    /// The addresses of the present and future voters for clients.
    package var memberAddresses: [String] {
        (replica.configuration.voters + replica.configuration.learners.map(\.id)).compactMap { routes.directory.addresses[$0] }
    }
}
