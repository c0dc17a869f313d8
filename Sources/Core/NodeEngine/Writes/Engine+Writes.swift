import Consensus
import BoardState
import WireFormat

extension Engine {
    /// Answers a write, lets it wait, or queues it for the log. `waited`: it is a claim that was admitted before and has waited
    /// here since. `expectsJob`: it is logged even if there is no job for it yet.
    mutating func takeWrite(_ write: consuming Write, waited: Bool = false, expectsJob: Bool = false) {
        guard leads else { return redirectToLeader(write.client) }
        guard turn.acceptsWrites else {
            let error = JobboardError(.unavailable, "the leader has lost its quorum")
            return effects.append(.reply(write.client, .failed(error)))
        }
        // Until the term's first entry is committed, this state may lack entries that earlier leaders acknowledged.
        guard isTermStartCommitted else { return deferUntilTermStart(write) }
        guard servesClients else {
            return isAboutToServe ? deferUntilTermStart(write) : effects.append(.reply(write.client, .failed(oldFormatRefusal)))
        }
        if !write.isIdentified, let refusal = identify(&write) {
            return takeRead(.settled(.refused(refusal)), write.client)
        }
        if write.chosen != nil, looksUpChosenJobs(of: &write) { return }
        throttleNewWork(for: &write.call.command)
        if case .claimNext(let want) = write.call.command, admitClaim(write, want, waited: waited, expectsJob: expectsJob) {
            return
        }
        if write.call.command.isExchange { return takeExchange(write) }
        if case .workflow = write.call.command { fitConversationToRoom(&write.call.command) }
        let facts = write.call.command.facts
        if refusesForQueueLimit(write, bodyBytes: facts.bodyBytes, waited: waited) { return }
        resolveCompleteParents(of: &write.call.command, facts)
        // A write that would change nothing is answered like a read and costs no log entry.
        switch state.machine.precheck(write.call) {
        case .effect: break
        case .none(.claimed) where expectsJob: break
        case .none(.refused(let error)) where error.code == .notFound && looksUpJobs(of: write): return
        case .none(let outcome): return answerNoOp(write, outcome)
        case .answered: return answerAgain(write)
        }
        if answeredAsNoOp(write, waited: waited) { return }
        if facts.table == .bulkOperations || archive.refusesWrites, refusesForArchive(write) { return }
        if details.isBehind, let (error, budget) = delay(of: facts) { return refuse(write.client, error, over: budget) }
        if room.pacing.checksCommands, let (error, budget) = delayForRoom(of: write.call.command, facts) {
            return refuse(write.client, error, over: budget)
        }
        if facts.outputBytes > 0, refusesForOutputRate(write) { return }
        if facts.table == .schedules, let refusal = refusal(ofTimingIn: write.call.command) {
            return answerNoOp(write, .refused(refusal))
        }
        let growth = UInt64(facts.growth)
        if let refusal = reserveRoom(for: write.call.command, facts, growth: growth) {
            return answerNoOp(write, .refused(refusal))
        }
        queue(write, growth: growth)
    }

    /// Queues an accepted write for the log. Its growth must count as in flight.
    @inline(__always)
    mutating func queue(_ write: Write, growth: UInt64) {
        guard leader.writes.add(write, growth: growth) else {
            room.memory.settled(growth)
            return refuse(write.client, Self.tooManyWaiting, over: .waitingBytes)
        }
        if case .claimNext(let want) = write.call.command { leader.claims.queued(write, want, in: state.machine) }
        if leader.writes.hasFullBatch { sealBatches() }
    }

    /// Replaces the connection's number of the session by the cluster's.
    private mutating func identify(_ write: inout Write) -> JobboardError? {
        write.isIdentified = true
        hashTokens(in: &write.call.command)
        if let refusal = fitToFormat(&write.call.command) { return refusal }
        if let key = write.callerSession { return identify(&write.call, inCallerSession: key) }
        if case .openSession(let key, _) = write.call.command {
            guard write.resumes, state.machine.session(with: key) == nil else { return nil }
            return JobboardError(.sessionExpired, "the session has expired or was closed; open a new one")
        }
        let local = write.call.session
        let known = connections.sessions.number(of: local, on: write.client.connection)
        guard let number = known ?? connections.sessions.lookUp(local, on: write.client.connection, in: state.machine) else {
            return JobboardError(.sessionExpired, "session \(local) has expired or is unknown on this connection")
        }
        write.call.session = number
        return nil
    }

    /// The client presents the token of a session, to use it on this connection. Opens the session if it does not exist.
    mutating func present(
        _ local: UInt64, _ token: SessionToken, ttlMilliseconds: UInt32, resumed: Bool, _ client: ClientReference
    ) {
        let key = settings.sessionKey(token)
        if let refusal = connections.sessions.present(
            key, as: local, on: client.connection, limit: settings.presentedSessions, in: state.machine)
        {
            guard refusal.code == .overloaded else { return effects.append(.reply(client, .failed(refusal))) }
            return refuse(client, refusal, over: .presentedSessions)
        }
        let call = SessionCommand(
            session: 0, sequence: 0, acknowledgedBelow: 0, command: .openSession(key, ttlMilliseconds: ttlMilliseconds))
        takeWrite(Write(client: client, call: call, deadline: turn.now.monotonic, waits: false, resumes: resumed))
    }

    // The same as `replica.isLeader` and `replica.isTermStartCommitted`, which would copy the replica for every write.

    private var leads: Bool {
        if case .leader = replica.role { true } else { false }
    }

    private var isTermStartCommitted: Bool {
        if case .leader(let leadership) = replica.role { replica.commit >= leadership.termStart } else { false }
    }

    private mutating func deferUntilTermStart(_ write: Write) {
        guard !leader.writes.deferUntilTermStart(write) else { return }
        let error = JobboardError(.overloaded, "the new leader is still catching up; try again shortly")
        refuse(write.client, error, over: .writesAwaitingTermStart)
    }

    mutating func redirectToLeader(_ client: ClientReference) {
        effects.append(.reply(client, .elsewhere(.notLeader(leader: leaderAddress))))
    }

    /// Refuses a write that is addressed to another term than the one that this node leads.
    mutating func refuseOtherTerm(_ client: ClientReference) {
        guard leader.term > 0 else { return redirectToLeader(client) }
        effects.append(.reply(client, .otherTerm(leader.term)))
    }

    /// Proposes the waiting writes as blocks: all full ones, and the last one only if the replica is ready for it.
    mutating func sealBatches() {
        // While the outputs of a replica step are carried out, the replica can't take another: the end of the turn seals.
        guard !isDriving, replica.isLeader, !replica.isTransferringLeadership else { return }
        while !leader.writes.isEmpty, leader.writes.hasFullBatch || replica.isReadyToPropose,
            replica.log.lastIndex - replica.commit < settings.uncommittedBlocks,
            let batch = leader.writes.propose(as: replica.log.lastIndex + 1, term: replica.term)
        {
            drive(
                .propose(kind: .commands, payload: batch.payload, commandCount: UInt32(batch.writes.count)))
        }
    }

    /// Whether writes wait to be proposed or committed.
    package var hasPendingWrites: Bool { !leader.writes.isEmpty || replica.commit < replica.log.lastIndex }

    /// This node leads, and has nothing to do about its own sync of a new entry until a follower answers.
    package var awaitsFollowers: Bool { leads && !replica.members.isOnlyVoter && leader.writes.isEmpty }

    /// This node leads, and may log entries of its own accord.
    var mayPropose: Bool {
        replica.isTermStartCommitted && turn.acceptsWrites && !replica.isTransferringLeadership && servesClients
    }

    /// Logs the time alone if a deadline has passed and there is nothing else to log.
    mutating func proposeTickWhenDue() {
        guard mayPropose, room.disk > .exhausted, replica.isReadyToPropose, leader.writes.isEmpty,
            state.index == replica.log.lastIndex, let deadline = state.machine.nextDeadline,
            deadline.milliseconds <= Int64(clamping: replica.stamp())
        else { return }
        drive(.propose(kind: .tick, payload: [], commandCount: 0))
    }

    /// This node no longer leads. Writes that were not proposed are redirected to the new leader; the outcome of the others is
    /// unknown until their clients retry them.
    mutating func loseLeadership() {
        let ended = leader.loseLeadership()
        for client in ended.unproposed { redirectToLeader(client) }
        let unknown = JobboardError(
            .unavailable, "the leader changed before the request was committed; retry to learn the outcome", outcome: .unknown)
        for client in ended.proposed { effects.append(.reply(client, .failed(unknown))) }
        room.memory.nothingIsInFlight()
        for read in reads.endRepeated() where reads.finish(read) { redirectToLeader(read.client) }
        for client in ended.waiting { redirectToLeader(client) }
    }
}

extension Command {
    var opensSession: Bool {
        if case .openSession = self { true } else { false }
    }
}
