import Consensus
import BoardState
package import WireFormat

extension Engine {
    /// Adds a read, or refuses it if a budget is exceeded. `fresh`: first confirm that this node's state is recent enough.
    mutating func takeRead(_ kind: Read.Kind, _ client: ClientReference, fresh: Bool = true) {
        let read = Read(client: client, kind: kind)
        var exceeded = reads.add(read, fresh: fresh, settings.pendingReadLimits)
        // Drop the reads of a client that does not read its answers, so that others can still be served.
        while let budget = exceeded, budget.scope == .node {
            let shed = reads.shed()
            if shed.isEmpty { break }
            for read in shed where reads.finish(read) { refuse(read, over: budget) }
            exceeded = reads.add(read, fresh: fresh, settings.pendingReadLimits)
        }
        if let exceeded { refuse(read, over: exceeded) }
    }

    private mutating func refuse(_ read: Read, over budget: Budget) {
        let text = "too many reads are in flight; try again shortly"
        refuse(read.client, JobboardError(.overloaded, text, outcome: read.kind.outcome), over: budget)
    }

    /// Starts one read round for all reads of this turn.
    mutating func startReads() {
        if let number = reads.startRound() { drive(.read(number)) }
    }

    mutating func readIsReady(_ number: UInt64, _ index: LogIndex) {
        guard let ready = reads.endRound(number) else { return }
        guard state.index >= index else { return reads.waitForState(at: index, ready) }
        for read in ready { answer(read) }
    }

    mutating func answerReadsAwaitingApply() {
        for read in reads.repeatedReady(after: leader.writes.finishedBatches) { answer(read) }
        guard reads.hasAwaitingApply else { return }
        for read in reads.caughtUp(with: state.index) { answer(read) }
    }

    mutating func readFailed(_ number: UInt64) {
        for read in reads.endRound(number) ?? [] {
            guard reads.finish(read) else { continue }
            switch read.kind {
            case .settled, .repeated, .again, .heartbeat: redirectToLeader(read.client)
            case .query, .park, .watch:
                let error = JobboardError(.unavailable, "no leader could confirm the read")
                effects.append(.reply(read.client, .failed(error)))
            }
        }
    }

    /// Answers a confirmed read at once if it is small and the turn has bytes left; others wait for their turn.
    private mutating func answer(_ read: Read) {
        guard connections.contains(read.client.connection) else {
            _ = reads.finish(read)
            return
        }
        if case .repeated(let settled) = read.kind, settled.after > leader.writes.finishedBatches {
            return reads.waitForBatch(read)
        }
        let mustWait =
            read.kind.isLarge || !turn.mayAnswer || (read.kind.mayBeLong && connections.isBlocked(read.client.connection))
            || reads.answers.has(read.client.connection)
        if mustWait, reads.isOpen(read) { return reads.answerLater(read) }
        give(read)
    }

    /// Makes the answers that wait, one connection after another, as far as the turn's budget goes.
    mutating func answerReads() {
        while turn.mayAnswer, let read = reads.nextAnswer(isBlocked: { [connections] in connections.isBlocked($0) }) {
            give(read)
        }
    }

    private mutating func give(_ read: Read) {
        guard reads.finish(read) else { return }
        guard servesClients || read.kind.isAboutNode else { return reply(.failed(oldFormatRefusal), to: read.client) }
        switch read.kind {
        case .query(.digest): askForDigest(read.client)
        case .query(.backup(.archive(let part, let positions))):
            perform(archiveRequests.startBackup(of: part, in: positions, read.client, archiveReadContext))
        case .query(.backup(.start)) where settings.hasTestClock:
            reply(.failed(JobboardError(.unsupported, "a node with a test clock can't be backed up")), to: read.client)
        case .query(.backup(let step)):
            if case .read(_, _, let bytes) = step { turn.bytes -= min(Int(bytes), BackupStep.maxPieceBytes) }
            effects.append(.backup(read.client, step, stored: replica.log.summary(at: min(state.index, replica.durableIndex))))
        case .query(let query) where query.needsLeader && leader.term == 0: redirectToLeader(read.client)
        case .query(.maintenance(let step)): reply(answer(step), to: read.client)
        case .query(.history(let query)): perform(archiveRequests.startHistory(query, read.client, archiveReadContext))
        case .query(.jobs(let query)) where query.isStored && (awaitsArchivePlan || archivePlan(.finished) != nil):
            perform(archiveRequests.startListing(query, read.client, archiveReadContext))
        case .query(.bulkPreview(let want, _)) where want.purgesComplete && awaitsArchivePlan:
            reply(.failed(ArchiveReadContext.noPlanYet), to: read.client)
        case .query(.bulkPreview(let want, let cursor))
        where state.machine.purgesArchive(want) && (cursor == nil || cursor?.archivePosition != nil):
            startPreview(want, inArchiveFrom: cursor?.archivePosition ?? 1, last: cursor?.last ?? .max, read.client)
        case .query(.flow(let board, let query)) where query.subject != nil:
            if let id = query.subject { startRelated(query, of: id, on: board, read.client) }
        case .query(let query):
            let response = response(to: query)
            if case .job(let board, let id) = query, case .failed(let error) = response, error.code == .notFound {
                turn.records -= records(for: query, response)
                return findFinished(id, on: board, read.client)
            }
            if case .owner(let board, let id) = query, case .failed = response {
                return findFinished(id, on: board, read.client, for: .owner)
            }
            turn.bytes -= response.byteCount
            turn.records -= records(for: query, response)
            effects.append(.reply(read.client, response))
        case .settled(let outcome):
            turn.bytes -= outcome.answerBytes
            effects.append(.reply(read.client, .outcome(outcome)))
        case .repeated(let settled):
            let response = finalAnswer(on: settled)
            turn.bytes -= response.byteCount
            effects.append(.reply(read.client, response))
        case .again(let request):
            // If the client has acknowledged the answer meanwhile, the request is refused. If the session has ended, the
            // outcome is unknown.
            let response = answerGivenBefore(to: request) ?? Self.sessionEnded
            turn.bytes -= response.byteCount
            turn.records -= response.commandOutcome?.jobCount ?? 0
            effects.append(.reply(read.client, response))
        case .heartbeat(let key, let term):
            guard leader.term == term else { return redirectToLeader(read.client) }
            let response = answerHeartbeat(key)
            turn.bytes -= response.byteCount
            effects.append(.reply(read.client, response))
        case .park(let kind, let deadline): park(kind, deadline: deadline, read.client)
        case .watch(let board, let start, let filter): startWatch(board, start, filter, read.client)
        }
    }

    mutating func reply(_ response: Response, to client: ClientReference) {
        guard connections.contains(client.connection) else { return }
        turn.bytes -= response.byteCount
        effects.append(.reply(client, response))
    }

    /// The number of jobs examined, at most.
    private func records(for query: Query, _ response: Response) -> Int {
        if case .boards(let page) = response { return page.next != nil ? settings.limits.pageScan : page.boards.count + 1 }
        switch (query, response) {
        case (.job(board: nil, _), _): return state.machine.boardCount
        case (.explainClaim, _), (.bulkPreview, _), (.flow, _): return settings.limits.pageScan
        case (.sessions, .sessions(let page)): return page.sessions.count + 1
        case (.entities(_, _, let limit), _): return Int(min(limit, settings.limits.pageSessions))
        default: break
        }
        guard case .jobs(let wanted) = query, case .jobs(let page) = response else { return 1 }
        return wanted.filter.isEmpty ? page.jobs.count + 1 : settings.limits.pageScan
    }

    private func response(to query: Query) -> Response {
        switch query {
        case .job(let board, let id):
            if board == nil, state.machine.boardCount > settings.limits.pageScan {
                return .failed(
                    JobboardError(.invalidArgument, "too many boards to search for job \(id); specify its board"))
            }
            let found = if let board { state.machine.job(id, on: board) } else { state.machine.job(id) }
            return found.map { .job($0.showingSteps(settings.limits)) } ?? .failed(BoardMachine.noJob(id, on: board))
        case .owner(let board, let id):
            guard let job = state.machine.job(id, on: board) else { return .failed(BoardMachine.noJob(id, on: board)) }
            return .owner(job.state == .claimed ? job.owner : nil)
        case .jobs(let query):
            do {
                var page = try state.machine.jobs(query, at: time)
                if query.isBrief { page.jobs = page.jobs.map(details.repair.withoutBody) }
                return .jobs(page)
            } catch {
                return .failed(error)
            }
        case .count(let board, let wanted):
            return .count(UInt64(state.machine.count(board: board, state: wanted)))
        case .boards(let name, let limit):
            return .boards(state.machine.boards(from: name, limit: Int(min(limit, settings.limits.pageBoards))))
        case .board(let name):
            let unknown = JobboardError(.notFound, "there is no board \(name)")
            return state.machine.status(of: name).map { .board($0) } ?? .failed(unknown)
        case .explain(let board, let id):
            return explain(id, on: board)
        case .explainClaim(let want):
            return explain(want)
        case .sessions(let number, let limit): return .sessions(sessions(after: number, limit: limit))
        case .entities(let board, let number, let limit):
            return .entities(
                state.machine.entities(on: board, after: number, limit: Int(min(limit, settings.limits.pageSessions))))
        case .bulkOperations:
            return .bulkOperations(state.machine.bulkOperations, position: state.machine.lastPosition)
        case .bulkPreview(let want, let cursor): return preview(want, from: cursor)
        case .flow(let board, let query): return answer(query, on: board)
        case .status:
            return .status(status)
        // A node with an access file answers this before the engine sees it.
        case .caller: return .caller(.unrestricted)
        case .digest, .history, .backup, .maintenance:
            fatalError("\(query) is answered elsewhere")
        }
    }

    /// The state of this node, for `status`.
    package var status: NodeStatus {
        let role: NodeStatus.Role =
            switch replica.role {
            case .follower: .follower
            case .preCandidate, .candidate: .candidate
            case .leader: .leader
            }
        var status = NodeStatus(cluster: settings.cluster, node: replica.id.rawValue, role: role, term: replica.term)
        status.leader = replica.leader?.rawValue
        status.lastIndex = replica.log.lastIndex
        status.commit = replica.commit
        status.applied = state.index
        status.position = state.machine.lastPosition
        status.rawBytes = report.disk.rawBytes
        status.storedBytes = report.disk.storedBytes
        status.diskBytes = report.disk.diskBytes
        status.syncs = report.disk.syncs
        status.syncP99Microseconds = report.disk.syncP99Microseconds
        status.syncTimes = report.disk.syncTimes
        status.leaderChanges = report.leaders.changes
        status.repair = report.disk.repair
        status.repair.repairedSnapshots += snapshots.repair.repaired
        status.repair.unreadableSnapshots = snapshots.unreadable
        status.unclaimed = UInt64(state.machine.totals(state: .unclaimed))
        status.claimed = UInt64(state.machine.totals(state: .claimed))
        status.complete = UInt64(state.machine.totals(state: .complete))
        status.trashed = UInt64(state.machine.totals(state: .trashed))
        status.members = voterStatus
        status.membership = membershipStatus
        status.clocks = clockStatus
        status.formats.cluster = state.machine.format.rawValue
        status.formats.newest = settings.newestFormat.rawValue
        status.headroom = replica.headroom
        status.clusterHeadroom = replica.clusterHeadroom
        status.health = healthStatus
        status.brokenLinks = health.brokenLinks
        status.isShortOfMemory = room.memory.isShort
        status.memory = memoryStatus
        status.budgets = budgetReadings
        if details.isInUse { status.backlog = backlogStatus }
        if state.machine.format.has(.detailsOnDisk) { status.budgets += detailsReadings }
        status.finishedSince = archiveRequests.finishedReach.time
        if state.recentEvents.hasJournal { status.budgets.append(archive.queueReading) }
        if state.machine.hasArchive { addArchive(to: &status) }
        if let snapshot = replica.snapshot {
            status.snapshotIndex = snapshot.index
            status.snapshotDigest = snapshot.digest
        }
        return status
    }
}

extension Read.Kind {
    /// The answer says nothing about the boards.
    fileprivate var isAboutNode: Bool {
        switch self {
        case .query(.status), .query(.caller): true
        default: false
        }
    }

    /// The outcome to report if the answer is not made.
    fileprivate var outcome: JobboardError.Outcome {
        switch self {
        case .again, .repeated: .unknown
        case .query, .settled, .heartbeat, .park, .watch: .notApplied
        }
    }

    /// The answer can be longer than a few hundred bytes.
    fileprivate var mayBeLong: Bool {
        switch self {
        case .query(.job), .query(.jobs), .query(.boards), .query(.board), .query(.sessions), .query(.entities),
            .query(.explainClaim), .query(.history), .query(.bulkOperations), .query(.bulkPreview), .query(.backup),
            .query(.flow):
            true
        case .settled(let outcome): outcome.answerBytes > 4096
        case .repeated, .again, .park(.end, _), .park(.output, _), .park(.answer, _): true
        case .query, .heartbeat, .park, .watch: false
        }
    }
}

extension Response {
    /// The approximate size in a frame.
    var byteCount: Int {
        switch self {
        case .job(let job): job.answerBytes
        case .jobs(let page): page.jobs.reduce(64) { $0 + $1.answerBytes }
        case .boards(let page): page.boards.reduce(64) { $0 + $1.name.utf8.count + 48 }
        case .sessions(let page): page.sessions.reduce(64) { $0 + $1.worker.utf8.count + 48 }
        case .entities(let page): page.entities.reduce(64) { $0 + $1.content.textBytes + $1.worker.utf8.count + 48 }
        case .outcome(let outcome), .replayed(let outcome): outcome.answerBytes
        case .board(let board):
            board.pauses.reduce(384) { $0 + 64 + ($1.name?.utf8.count ?? 0) + ($1.reason?.utf8.count ?? 0) }
        case .status: 2048
        case .explanation(let explanation): explanation.reasons.reduce(256) { $0 + ($1.text?.utf8.count ?? 0) }
        case .claimExplanation(let explanation): 512 + (explanation.job?.answerBytes ?? 0)
        case .events(let batch): batch.events.reduce(64) { $0 + $1.byteCount }
        case .history(let page): page.events.reduce(64) { $0 + $1.byteCount }
        case .bulkOperations(let operations, _): operations.reduce(64) { $0 + $1.cost }
        case .bulkPreview(let preview):
            preview.sample.reduce(64) { $0 + $1.answerBytes } + 256 * (preview.notices.warnings + preview.notices.refusals).count
        case .flow(let answer): answer.byteCount
        case .output(let page): page.byteCount
        case .request(let status): 64 + status.value.count
        case .backup(let piece): 64 + piece.count
        case .alive(_, _, _, let jobs): jobs.reduce(64) { $0 + 32 + $1.board.utf8.count }
        case .owner, .count, .ready, .watching, .failed, .elsewhere, .otherTerm, .digest, .caller: 256
        }
    }
}
