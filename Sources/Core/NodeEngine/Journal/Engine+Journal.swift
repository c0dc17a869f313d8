import BoardState
import Consensus
import WireFormat

// The node's event journal has the events that are no longer in memory. The engine gives it all events, and connects
// `JournalRequests` with the files, the peers and the clients. The files belong to the code that runs the engine.
extension Engine {
    /// Gives the journal the events that it lacks.
    mutating func recordEvents() {
        while let page = state.takePage() { archive.submit(.write(page), into: &effects) }
        storeFinished(atLeast: 64)
    }

    mutating func storeFinished(atLeast count: Int) {
        if let page = state.takeFinished(atLeast: count) { archive.submit(.store(page), into: &effects) }
    }

    /// It copies the state's references, so only requests that may need the journal pay for it.
    var journalContext: JournalContext {
        @inline(never) get {
            JournalContext(
                state: state, time: time, now: turn.now.monotonic, connections: connections, watches: parked.watches,
                plans: PerPart { archivePlan($0) }, held: PerPart { archive.holding($0, of: replica.id)?.held ?? RangeSet() },
                hasPeers: !replica.peers.isEmpty, hasNoStoredJobs: hasNoStoredJobs, awaitsPlan: awaitsArchivePlan)
        }
    }

    /// Answers a read of a job that is not in memory.
    mutating func findFinished(
        _ id: JobID, on board: String?, _ client: ClientReference, for purpose: FinishedRead.Purpose = .job
    ) {
        guard state.machine.hasForgottenJobs else { return reply(.failed(BoardMachine.noJob(id, on: board)), to: client) }
        perform(journal.find(FinishedSearch(board: board, keys: [.job(.init(id: id))]), for: purpose, client, journalContext))
    }

    mutating func startRelated(_ query: FlowQuery, of id: JobID, on board: String, _ client: ClientReference) {
        guard let job = state.machine.job(id, on: board) else { return findFinished(id, on: board, client, for: .subject(query)) }
        perform(journal.startRelated(query, of: job, client, journalContext))
    }

    /// Starts reads for those that wait, as many as may run at a time.
    mutating func startJournalReads() {
        if journal.runningCount > 0 { askPeersForOverdueReads() }
        while journal.canStartRead { perform(journal.startRead(journalContext)) }
    }

    private mutating func askPeersForOverdueReads() {
        guard journal.isOverdue(now: turn.now.monotonic), state.machine.hasArchive, !replica.peers.isEmpty else { return }
        perform(journal.hedgeRunningReads(journalContext))
        while let actions = journal.divertRead(journalContext) { perform(actions) }
    }

    mutating func take(_ report: JournalReport) {
        switch report {
        case .oldest(let position): journal.reported(oldestEvent: position)
        case .reach(let reach): journal.reported(reach)
        case .answer(let number, let answer): perform(journal.take(answer, toRead: number, journalContext))
        case .tended(let holdings, let progress): archive.tended(holdings, progress, archiveContext, into: &effects)
        case .stored(let bytes, let stuck): archive.stored(bytes, stuck: stuck, into: &effects)
        case .synced(let held, let synced, let stuck):
            archive.synced(held: held, synced: synced, stuck: stuck, archiveContext, into: &effects)
        case .filled(let position): archive.filled(to: position, now: turn.now.monotonic, into: &effects)
        }
    }

    /// The peers have answered, or failed to.
    mutating func take(_ answer: JournalAnswer, for reader: JournalReads.Reader) {
        perform(journal.take(answer, for: reader, journalContext))
    }

    mutating func perform(_ actions: [JournalAction]) { for action in actions { perform(action) } }

    private mutating func perform(_ action: JournalAction) {
        switch action {
        case .read(let number, let question):
            if question.start.part == .finished { archive.submit(.store(state.takeFinishedForRead()), into: &effects) }
            archive.submit(.read(number, question), into: &effects)
        case .askPeers(let question, let reader):
            let isAsked = archive.ask(replica.peers, question, for: reader, now: turn.now.monotonic, into: &effects)
            if !isAsked { take(.unavailable, for: reader) }
        case .answerPeer(let peer, let number, let answer): effects.append(.archive(.answer(number, answer), to: peer))
        case .examined(let records): turn.records -= records
        case .reply(let response, let client): reply(response, to: client)
        case .history(let page, let client):
            turn.bytes -= Response.history(page).byteCount
            effects.append(.reply(client, .history(page)))
        case .fail(let client, let error): effects.append(.reply(client, .failed(error)))
        case .overloaded(let client, let error): refuse(client, error, over: .journalHistories)
        case .write(let write, let term): if leader.term == term { takeWrite(write) } else { redirectToLeader(write.client) }
        case .continueWatch(let ticket, let answer): take(answer, forWatch: ticket)
        case .requeueWatch(let ticket): parked.watches.stopAwaitingJournal(ticket, isQueued: true)
        case .purge(let operation, let term, let jobs, let newest, let positions):
            if leader.term == term { propose(jobs, newest: newest, of: operation, in: positions) }
        case .retryPurge(let term):
            if leader.term == term { leader.storedPurges.due = turn.now.monotonic + settings.archiveInterval }
        case .preview(let jobs, let next, let last, let lost, let limit, let client):
            answerPreview(jobs, next: next, last: last, lost: lost, limit: limit, client)
        }
    }
}
