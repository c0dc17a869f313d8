import BoardState
import Consensus
import WireFormat

// The archive has the events and finished jobs that are no longer in memory. The engine gives it all of them, and connects
// `ArchiveRequests` with the files, the peers and the clients. The files belong to the code that runs the engine.
extension Engine {
    /// Gives the archive the events and finished jobs that it lacks.
    mutating func recordEvents() {
        while let page = state.takePage() { archive.submit(.write(page), into: &effects) }
        storeFinished(atLeast: 64)
    }

    mutating func storeFinished(atLeast count: Int) {
        if let page = state.takeFinished(atLeast: count) { archive.submit(.store(page), into: &effects) }
    }

    /// Making this copies the state's references, so only requests that may need the archive pay for it.
    var archiveReadContext: ArchiveReadContext {
        @inline(never) get {
            ArchiveReadContext(
                state: state, time: time, now: turn.now.monotonic, connections: connections, watches: parked.watches,
                plans: PerPart { archivePlan($0) },
                readable: PerPart { archive.inventory($0, of: replica.id)?.readable ?? RangeSet() },
                hasPeers: !replica.peers.isEmpty, hasNoStoredJobs: hasNoStoredJobs, awaitsPlan: awaitsArchivePlan)
        }
    }

    /// Answers a read of a job that is not in memory.
    mutating func findFinished(
        _ id: JobID, on board: String?, _ client: ClientReference, for purpose: FinishedRead.Purpose = .job
    ) {
        guard state.machine.hasForgottenJobs else { return reply(.failed(BoardMachine.noJob(id, on: board)), to: client) }
        perform(
            archiveRequests.find(
                FinishedSearch(board: board, keys: [.job(.init(id: id))]), for: purpose, client, archiveReadContext))
    }

    mutating func startRelated(_ query: FlowQuery, of id: JobID, on board: String, _ client: ClientReference) {
        guard let job = state.machine.job(id, on: board) else { return findFinished(id, on: board, client, for: .subject(query)) }
        perform(archiveRequests.startRelated(query, of: job, client, archiveReadContext))
    }

    /// Starts reads for those that wait, as many as may run at a time.
    mutating func startArchiveReads() {
        if archiveRequests.runningCount > 0 { askPeersForOverdueReads() }
        while archiveRequests.canStartRead { perform(archiveRequests.startRead(archiveReadContext)) }
    }

    private mutating func askPeersForOverdueReads() {
        guard archiveRequests.isOverdue(now: turn.now.monotonic), state.machine.hasArchive, !replica.peers.isEmpty else { return }
        perform(archiveRequests.hedgeRunningReads(archiveReadContext))
        while let actions = archiveRequests.divertRead(archiveReadContext) { perform(actions) }
    }

    mutating func take(_ result: ArchiveWorkResult) {
        switch result {
        case .oldest(let position): archiveRequests.reported(oldestEvent: position)
        case .reach(let reach): archiveRequests.reported(reach)
        case .answer(let number, let answer): perform(archiveRequests.take(answer, toRead: number, archiveReadContext))
        case .tended(let inventories, let progress): archive.tended(inventories, progress, archiveContext, into: &effects)
        case .stored(let bytes, let stuck): archive.stored(bytes, stuck: stuck, into: &effects)
        case .synced(let readable, let synced, let stuck):
            archive.synced(readable: readable, synced: synced, stuck: stuck, archiveContext, into: &effects)
        case .filled(let position): archive.filled(to: position, now: turn.now.monotonic, into: &effects)
        }
    }

    /// The peers have answered, or failed to.
    mutating func take(_ answer: ArchiveAnswer, for reader: ArchiveReads.Reader) {
        perform(archiveRequests.take(answer, for: reader, archiveReadContext))
    }

    mutating func perform(_ actions: [ArchiveAction]) { for action in actions { perform(action) } }

    private mutating func perform(_ action: ArchiveAction) {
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
