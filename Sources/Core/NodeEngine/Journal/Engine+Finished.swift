import BoardState
import Consensus
import WireFormat

/// A request that waits for finished jobs from the node's disk.
struct FinishedRead: Sendable {
    enum Purpose: Sendable {
        case job
        case owner
        /// The job that a question is about.
        case subject(FlowQuery)
        case parents(of: Job, FlowQuery)
        /// The jobs that a command names, for the leader of this term.
        case write(Write, term: Term)
    }

    let client: ClientReference
    let query: FinishedQuery
    let purpose: Purpose
}

// Complete jobs that the boards have forgotten are on the nodes' disks. See `Docs/Design/Results.md`.
extension Engine {
    /// The most jobs that are looked up for one write.
    private static let mostLookups = 256

    private var time: JobTimestamp { JobTimestamp(milliseconds: Int64(clamping: turn.now.wall)) }

    mutating func storeFinished(atLeast count: Int) {
        if let page = state.takeFinished(atLeast: count) { effects.append(.journal(.store(page))) }
    }

    /// Answers a read of a job that is not in memory.
    mutating func findFinished(
        _ id: JobID, on board: String?, _ client: ClientReference, for purpose: FinishedRead.Purpose = .job
    ) {
        guard state.machine.hasForgottenJobs else { return reply(.failed(BoardMachine.noJob(id, on: board)), to: client) }
        find(FinishedRead(client: client, query: FinishedQuery(board: board, jobs: [.init(id: id)]), purpose: purpose))
    }

    private mutating func find(_ read: FinishedRead) {
        guard state.machine.finished != nil else { return take(.finished([], FinishedReach()), for: read) }
        wait(.finished(read), read.client)
    }

    mutating func take(_ answer: JournalAnswer, for read: FinishedRead) {
        guard case .finished(let found, let reach) = answer else { return reply(.failed(Self.unreadable), to: read.client) }
        switch read.purpose {
        case .job, .owner, .subject:
            let id = read.query.jobs[0].id
            guard var job = found.first?.job else {
                return reply(.failed(noJob(id, on: read.query.board, reach)), to: read.client)
            }
            if let error = state.machine.deletion(of: job, at: time) { return reply(.failed(error), to: read.client) }
            if case .owner = read.purpose { return reply(.owner(nil), to: read.client) }
            job.setCheckpoint(nil)
            guard case .subject(let query) = read.purpose else { return reply(.job(job), to: read.client) }
            answerRelated(query, of: job, read.client)
        case .parents(let job, let query): answerRelated(query, of: job, read.client, stored: (found.map(\.job), reach))
        case .write(var write, let term):
            guard leader.term == term else { return redirectToLeader(read.client) }
            write.call.command.resolve(with: found.filter { state.machine.deletion(of: $0.job, at: time) == nil })
            takeWrite(write)
        }
    }

    private mutating func reply(_ response: Response, to client: ClientReference) {
        guard connections.contains(client.connection) else { return }
        turn.bytes -= response.byteCount
        effects.append(.reply(client, response))
    }

    private func noJob(_ id: JobID, on board: String?, _ reach: FinishedReach) -> JobboardError {
        var error = BoardMachine.noJob(id, on: board)
        if reach.isFull { error.message += ", or it is forgotten: \(Self.text(of: reach))" }
        if mayOthersKnow(reach) { error.reason = .askOthers }
        return error
    }

    private func mayOthersKnow(_ reach: FinishedReach) -> Bool {
        !replica.peers.isEmpty && !reach.isFull && reach.position ?? .max > state.machine.finishedStoredAfter + 1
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
        stored: (jobs: [Job], reach: FinishedReach)? = nil
    ) {
        turn.records -= settings.limits.pageScan
        do throws(JobboardError) {
            switch try state.machine.related(query, of: job, stored: stored?.jobs ?? [], at: time) {
            case .page(let page): reply(.flow(.related(page)), to: client)
            case .needs(let wanted):
                guard let stored else {
                    return find(FinishedRead(client: client, query: wanted, purpose: .parents(of: job, query)))
                }
                let text = "\(query.loss(of: job.id)): \(Self.text(of: stored.reach))"
                throw JobboardError(.notFound, text, reason: replica.peers.isEmpty ? .forgotten : .askOthersForParent)
            }
        } catch {
            reply(.failed(error), to: client)
        }
    }

    // MARK: Writes

    /// A write was refused with `not_found`. Returns true if the leader looks for the jobs on its disk, and then takes it again.
    mutating func looksUpJobs(of write: Write) -> Bool {
        guard !write.isLookedUp, state.machine.hasForgottenJobs, state.machine.finished != nil else { return false }
        let facts = write.call.command.facts
        guard let board = facts.board else { return false }
        var (ids, seen) = ([JobID](), Set(facts.newJobs.map(\.id)))
        if case .purge(_, let id) = write.call.command { ids = [id] }
        for id in facts.newJobs.lazy.flatMap(\.after) where ids.count < Self.mostLookups && seen.insert(id).inserted {
            if state.machine.lastEvent(of: id, on: board) == nil { ids.append(id) }
        }
        guard !ids.isEmpty else { return false }
        var (query, write) = (FinishedQuery(board: board, jobs: ids.map { .init(id: $0) }), write)
        (query.isOutline, write.isLookedUp) = (true, true)
        find(FinishedRead(client: write.client, query: query, purpose: .write(write, term: leader.term)))
        return true
    }

    /// Names the positions of a post's complete dependencies, since the board may forget those before the entry is applied.
    ///
    /// `mutating`, or its caller would copy the engine's 5 KiB for each write.
    mutating func resolveCompleteParents(of command: inout Command, _ facts: CommandFacts) {
        guard facts.newJobs.indices.contains(where: { facts.newJobs[$0].extras?.values.after.isEmpty == false }),
            state.machine.storesFinished, let board = facts.board
        else { return }
        let jobs = facts.newJobs.flatMap(\.after).compactMap { state.machine.job($0, on: board) }
        command.resolve(with: jobs.filter { $0.state == .complete }.map { FinishedJob($0, consumed: 0) })
    }
}

extension Command {
    /// Puts into the command what the rules must know of these jobs, since they can't read the disk.
    fileprivate mutating func resolve(with found: [FinishedJob]) {
        let positions = Dictionary(found.map { ($0.job.id, $0.job.position) }) { first, _ in first }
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
        case .purge(let board, _): if let job = found.first { self = .purgeFinished(board: board, job) }
        default: break
        }
    }
}
