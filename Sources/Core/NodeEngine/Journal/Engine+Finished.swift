import BoardState
import Consensus
import OrderedCollections
import WireFormat

// Complete jobs that the boards have forgotten are in the archive. See `Docs/Design/Results.md`.
extension Engine {
    /// The most jobs that are looked up for one write.
    private static let maxLookups = 256

    mutating func storeFinished(atLeast count: Int) {
        if let page = state.takeFinished(atLeast: count) { archive.submit(.store(page), into: &effects) }
    }

    /// Answers a read of a job that is not in memory.
    mutating func findFinished(
        _ id: JobID, on board: String?, _ client: ClientReference, for purpose: FinishedRead.Purpose = .job
    ) {
        guard state.machine.hasForgottenJobs else { return reply(.failed(BoardMachine.noJob(id, on: board)), to: client) }
        find(FinishedSearch(board: board, keys: [.job(.init(id: id))]), for: purpose, client)
    }

    private var mayFindFinished: Bool { state.machine.finished != nil || archivePlan(.finished) != nil }

    private mutating func find(_ search: FinishedSearch, for purpose: FinishedRead.Purpose, _ client: ClientReference) {
        var read = FinishedRead(search, before: state.machine.lastPosition + 1, for: purpose, client)
        read.lost = lostFinished
        if mayFindFinished { wait(.finished(read), client) } else { finish(read) }
    }

    /// The next step of a search; nil if it has ended, and was answered.
    mutating func question(of read: FinishedRead) -> JournalQuestion? {
        if let doubt = read.doubts.last { return .last(of: doubt.job, board: doubt.board, SearchRange(doubt.positions)) }
        if let (search, positions) = read.rest, let range = nextRange(of: .finished, in: positions) {
            return .finished(search, range)
        }
        endSearch(read)
        return nil
    }

    mutating func take(_ answer: JournalAnswer, for read: FinishedRead) {
        var read = read
        guard read.doubts.isEmpty else {
            read.settleDoubt(with: answer)
            return finishUnlessInDoubt(read)
        }
        read.lost.formUnion(lostFinished)
        switch answer {
        case .finished(let found, let before, let reach):
            read.take(found, before: before)
            read.reach = reach
        // The plan has changed since the question.
        case .missing where archivePlan(.finished) != nil: break
        default:
            if case .scanned(let scan, _, _) = read.purpose { return fail(scan) }
            guard case .write(let write, _) = read.purpose else { return reply(.failed(unreadable(.finished)), to: read.client) }
            // The other operations of an exchange go on.
            read.isCutShort = true
            if write.call.command.isExchange, !write.call.command.operations.allSatisfy(read.lacksDependency) {
                return endSearch(read)
            }
            var error = unreadable(.finished)
            if write.isRepeated { error.outcome = .unknown }
            return reply(.failed(error), to: read.client)
        }
        let hasEnded = read.rest.flatMap { nextRange(of: .finished, in: $0.positions) } == nil
        if hasEnded { endSearch(read) } else { parked.journal.add(.finished(read)) }
    }

    private mutating func endSearch(_ read: FinishedRead) {
        var read = read
        raiseDoubts(about: &read)
        finishUnlessInDoubt(read)
    }

    private mutating func finishUnlessInDoubt(_ read: FinishedRead) {
        if read.doubts.isEmpty { finish(read) } else { parked.journal.add(.finished(read)) }
    }

    private mutating func finish(_ read: FinishedRead) {
        let records = read.found.compactMap(\.self)
        let found = records.filter { $0.fate == .complete }
        switch read.purpose {
        case .job, .owner, .subject:
            guard case .job(let wanted) = read.wanted.keys[0] else { preconditionFailure("a part is read by its id") }
            guard var job = found.first?.job else {
                var error = BoardMachine.noJob(wanted.id, on: read.wanted.board)
                if read.hasLostLaterRun {
                    let text = "job \(wanted.id) is forgotten: it was run again, and all nodes have lost its newer result"
                    error = JobboardError(.notFound, text, reason: .forgotten)
                }
                return reply(.failed(records.isEmpty ? explained(error, read.reach) : error), to: read.client)
            }
            if let error = state.machine.deletion(of: job, at: time) { return reply(.failed(error), to: read.client) }
            if case .owner = read.purpose { return reply(.owner(nil), to: read.client) }
            job.dropWhatOnlyStoredCopiesHave()
            guard case .subject(let query) = read.purpose else { return reply(.job(job), to: read.client) }
            answerRelated(query, of: job, read.client)
        case .parents where read.wanted.isOutline && !records.isEmpty:
            // The parts are now known by their ids, and only a search by id meets the marks that hide them.
            let keys = records.map { FinishedSearch.Key.job(.init(id: $0.job.id, position: $0.job.position)) }
            let search = FinishedSearch(board: read.wanted.board, keys: keys)
            parked.journal.add(
                .finished(FinishedRead(search, before: state.machine.lastPosition + 1, for: read.purpose, read.client)))
        case .parents(let job, let query): answerRelated(query, of: job, read.client, stored: (records, read.reach))
        case .scanned(let scan, let jobs, let next):
            end(scan, matching: jobs, newest: read.found, next: next)
        case .write(var write, let term):
            guard leader.term == term else { return redirectToLeader(read.client) }
            let jobs = found.filter { state.machine.deletion(of: $0.job, at: time) == nil }
            let positions = Dictionary(jobs.map { ($0.job.id, $0.job.position) }) { first, _ in first }
            if read.isCutShort, write.original == nil { write.original = Write.Original(write.call) }
            var count: Int16 = 0
            let refusal = Command.refusing(unreadable(.finished))
            write.call.command.changeOperations { [last = write.lookedUp] operation in
                count += 1
                guard count <= last, operation.facts.board == read.wanted.board else { return }
                if read.lacksDependency(operation) {
                    operation = refusal
                } else {
                    operation.resolve(with: jobs, at: positions)
                }
            }
            takeWrite(write)
        }
    }

    mutating func reply(_ response: Response, to client: ClientReference) {
        guard connections.contains(client.connection) else { return }
        turn.bytes -= response.byteCount
        effects.append(.reply(client, response))
    }

    /// Says why a job that was not found may have existed.
    private func explained(_ miss: JobboardError, _ reach: FinishedReach) -> JobboardError {
        var error = miss
        if let plan = archivePlan(.finished) {
            let hasDropped = plan.first > state.machine.finishedStoredAfter + 1
            if hasDropped || !plan.lost.isEmpty { error.message += ", or it is forgotten: \(Self.text(of: plan))" }
            if !plan.lost.isEmpty { error.reason = .forgotten }
            return error
        }
        if reach.isFull { error.message += ", or it is forgotten: \(Self.text(of: reach))" }
        if mayOthersKnow(reach) { error.reason = .askOthers }
        return error
    }

    private static func text(of plan: ArchivePlan) -> String {
        plan.lost.isEmpty
            ? "it may be older than the archive (see finished_bytes and journal_days)"
            : "all nodes have lost a part of the archive"
    }

    private func mayOthersKnow(_ reach: FinishedReach) -> Bool {
        !replica.peers.isEmpty && !hasNoStoredJobs && !reach.isFull
            && reach.position ?? .max > state.machine.finishedStoredAfter + 1
    }

    private static func text(of reach: FinishedReach) -> String {
        reach.time.map { "this node has the finished jobs since \($0) (see finished_bytes and journal_days)" }
            ?? "this node has no finished jobs on disk (see finished_bytes)"
    }

    // MARK: Parents and dependants

    mutating func startRelated(_ query: FlowQuery, of id: JobID, on board: String, _ client: ClientReference) {
        guard let job = state.machine.job(id, on: board) else { return findFinished(id, on: board, client, for: .subject(query)) }
        answerRelated(query, of: job, client)
    }

    /// `stored`: the disk's answer to an earlier attempt.
    private mutating func answerRelated(
        _ query: FlowQuery, of job: Job, _ client: ClientReference,
        stored: (jobs: [FinishedJob], reach: FinishedReach)? = nil
    ) {
        turn.records -= settings.limits.pageScan
        do throws(JobboardError) {
            switch try state.machine.related(query, of: job, stored: stored?.jobs ?? [], at: time) {
            case .page(let page): reply(.flow(.related(page)), to: client)
            case .needs(let wanted):
                guard let stored else { return find(FinishedSearch(wanted), for: .parents(of: job, query), client) }
                if let plan = archivePlan(.finished) {
                    let why = plan.lost.isEmpty ? "it was purged, or is older than the archive" : Self.text(of: plan)
                    throw JobboardError(.notFound, "\(query.loss(of: job.id)): \(why)", reason: .forgotten)
                }
                let text = "\(query.loss(of: job.id)): \(Self.text(of: stored.reach))"
                throw JobboardError(.notFound, text, reason: replica.peers.isEmpty ? .forgotten : .askOthersForParent)
            }
        } catch {
            reply(.failed(error), to: client)
        }
    }

    // MARK: Writes

    /// A write names jobs that are not in memory. Returns true if the leader looks for them on its disk, and then takes it
    /// again. Consecutive operations of an exchange share a search, as long as they are on one board.
    mutating func looksUpJobs(of write: Write) -> Bool {
        guard state.machine.hasForgottenJobs, mayFindFinished else { return false }
        var posted: [String: Set<JobID>] = [:]
        var search: (board: String, ids: OrderedSet<JobID>)?
        var write = write
        for (offset, operation) in write.call.command.operations.enumerated() {
            let facts = operation.facts
            guard let board = facts.board else { continue }
            posted[board, default: []].formUnion(facts.newJobs.map(\.id))
            guard offset >= write.lookedUp else { continue }
            var ids = OrderedSet<JobID>()
            if case .purge(_, let id) = operation { ids = [id] }
            for id in facts.newJobs.lazy.flatMap(\.after) where ids.count < Self.maxLookups {
                if posted[board]?.contains(id) != true, state.machine.lastEvent(of: id, on: board) == nil { ids.append(id) }
            }
            guard !ids.isEmpty else { continue }
            if search == nil { search = (board, []) }
            guard search?.board == board, ids.count + (search?.ids.count ?? 0) <= Self.maxLookups else { break }
            search?.ids.append(contentsOf: ids)
            write.lookedUp = Int16(offset + 1)
        }
        guard let search else { return false }
        let wanted = FinishedSearch(board: search.board, keys: search.ids.map { .job(.init(id: $0)) }, isOutline: true)
        find(wanted, for: .write(write, term: leader.term), write.client)
        return true
    }

    /// Names the positions of a post's complete dependencies, since the board may forget those before the entry is applied.
    ///
    /// `mutating`, or its caller would copy the engine's 5 KiB for each write.
    mutating func resolveCompleteParents(of command: inout Command, _ facts: CommandFacts) {
        guard facts.newJobs.haveDependencies, state.machine.storesFinished, let board = facts.board else { return }
        let jobs = facts.newJobs.flatMap(\.after).compactMap { state.machine.job($0, on: board) }
        let positions = jobs.filter { $0.state == .complete }.map { ($0.id, $0.position) }
        command.resolve(with: [], at: Dictionary(positions) { first, _ in first })
    }
}

extension FinishedSearch {
    /// Parts are first looked up in outline, to learn their ids.
    fileprivate init(_ query: FinishedQuery) {
        guard let first = query.firstPart else {
            self.init(board: query.board, keys: query.jobs.map { .job($0) })
            return
        }
        let keys = (first.number...query.lastPart).map { Key.part(BatchPart(series: first.series, number: $0)) }
        self.init(board: query.board, keys: keys, isOutline: true)
    }
}

extension Command {
    /// Puts into the command what the rules must know of these jobs, since they can't read the disk.
    fileprivate mutating func resolve(with found: [FinishedJob], at positions: [JobID: UInt64]) {
        func resolved(_ job: NewJob) -> NewJob {
            var (job, parents) = (job, job.extras?.values.parents ?? JobParents())
            for id in job.after where !parents.jobs.contains(where: { $0.id == id }) {
                if let position = positions[id] { parents.jobs.append(.init(id: id, position: position)) }
            }
            if !parents.jobs.isEmpty { job.extras = JobExtras.changing(job.extras) { $0.parents = parents } }
            return job
        }
        switch self {
        case .post(let board, let jobs): self = .post(board: board, jobs: jobs.map(resolved))
        case .consume(let claim, let result, let jobs): self = .consume(claim, result: result, followUps: jobs.map(resolved))
        // The jobs were found on the caller's board.
        case .workflow(.record(let want)) where want.childBoard == nil: self = want.mapping(children: resolved)
        case .purge(let board, _): if let job = found.first { self = .purgeFinished(board: board, job) }
        default: break
        }
    }
}
