import BoardState
import Consensus
import WireFormat

// Complete jobs that the boards have forgotten are in the archive. See `Docs/Design/Results.md`.
extension FinishedRead {
    static func start(
        _ search: FinishedSearch, for purpose: Purpose, _ client: ClientReference, _ context: ArchiveReadContext
    ) -> ArchiveStep {
        var read = FinishedRead(search, before: context.state.machine.lastPosition + 1, for: purpose, client)
        read.lost = context.lostFinished
        return context.mayFindFinished ? .begin(.finished(read), client) : read.finish(context)
    }

    /// Nil if the search has ended.
    func question(_ context: ArchiveReadContext) -> ArchiveQuestion? {
        if let doubt = doubts.last { return .last(of: doubt.job, board: doubt.board, SearchRange(doubt.positions)) }
        guard let (search, positions) = rest, let range = context.nextRange(of: .finished, in: positions) else { return nil }
        return .finished(search, range)
    }

    func take(_ answer: ArchiveAnswer, _ context: ArchiveReadContext) -> ArchiveStep {
        var read = self
        guard doubts.isEmpty else {
            read.settleDoubt(with: answer)
            return read.finishUnlessInDoubt(context)
        }
        read.lost.formUnion(context.lostFinished)
        switch answer {
        case .finished(let found, let before, let reach):
            read.take(found, before: before)
            read.reach = reach
        // The plan has changed since the question.
        case .missing where context.plans.finished != nil: break
        default:
            if case .scanned(let scan, _, _) = purpose { return scan.fail(context) }
            if case .chosen(let write, let term, _) = purpose { return refuse(write, term: term, context) }
            var error = context.unreadable(.finished)
            if case .fill(let answer) = purpose { error = answer.failure(error) }
            guard case .write(let write, _) = purpose else { return .reply(.failed(error), to: client) }
            // The other operations of an exchange go on.
            read.isCutShort = true
            if write.call.command.isExchange, !write.call.command.operations.allSatisfy(read.lacksDependency) {
                return read.endSearch(context)
            }
            if write.isRepeated { error.outcome = .unknown }
            return .reply(.failed(error), to: client)
        }
        return read.question(context) == nil ? read.endSearch(context) : .resume(.finished(read))
    }

    func endSearch(_ context: ArchiveReadContext) -> ArchiveStep {
        var read = self
        read.raiseDoubts(context)
        return read.finishUnlessInDoubt(context)
    }

    private func finishUnlessInDoubt(_ context: ArchiveReadContext) -> ArchiveStep {
        doubts.isEmpty ? finish(context) : .resume(.finished(self))
    }

    private func finish(_ context: ArchiveReadContext) -> ArchiveStep {
        let records = found.compactMap(\.self)
        let complete = records.filter { $0.fate == .complete }
        switch purpose {
        case .job, .owner, .subject:
            guard case .job(let key) = wanted.keys[0] else { preconditionFailure("a part is read by its id") }
            guard var job = complete.first?.job else {
                var error = BoardMachine.noJob(key.id, on: wanted.board)
                if hasLostLaterRun {
                    let text = "job \(key.id) is forgotten: it was run again, and all nodes have lost its newer result"
                    error = JobboardError(.notFound, text, reason: .forgotten)
                }
                return .reply(.failed(records.isEmpty ? explained(error, context) : error), to: client)
            }
            if let error = context.state.machine.deletion(of: job, at: context.time) { return .reply(.failed(error), to: client) }
            if case .owner = purpose { return .reply(.owner(nil), to: client) }
            job.dropWhatOnlyStoredCopiesHave()
            guard case .subject(let query) = purpose else { return .reply(.job(job), to: client) }
            return Self.related(query, of: job, client, context)
        case .parents where wanted.isOutline && !records.isEmpty:
            // The parts are now known by their ids, and only a search by id meets the marks that hide them.
            let keys = records.map { FinishedSearch.Key.job(.init(id: $0.job.id, position: $0.job.position)) }
            let search = FinishedSearch(board: wanted.board, keys: keys)
            return .resume(.finished(FinishedRead(search, before: context.state.machine.lastPosition + 1, for: purpose, client)))
        case .parents(let job, let query): return Self.related(query, of: job, client, context, stored: (records, reach))
        case .scanned(let scan, let jobs, let next): return scan.end(matching: jobs, newest: found, next: next, context)
        case .write(let write, let term): return .end(.write(resolve(write, with: complete, context), term: term))
        case .chosen(let write, let term, let positions):
            return .end(.write(withEarlierRuns(write, before: positions.upperBound, context), term: term))
        case .fill(var answer):
            answer.take(found)
            return Self.fill(answer, client, context)
        }
    }

    /// Searches for the next results that the answer lacks, or gives it.
    static func fill(_ answer: UnfilledAnswer, _ client: ClientReference, _ context: ArchiveReadContext) -> ArchiveStep {
        guard let search = answer.nextSearch, context.mayFindFinished else { return .reply(answer.finished, to: client) }
        return .resume(
            .finished(FinishedRead(search, before: context.state.machine.lastPosition + 1, for: .fill(answer), client)))
    }

    private func resolve(_ write: Write, with complete: [FinishedJob], _ context: ArchiveReadContext) -> Write {
        var write = write
        let jobs = complete.filter { context.state.machine.deletion(of: $0.job, at: context.time) == nil }
        let positions = Dictionary(jobs.map { ($0.job.id, $0.job.position) }) { first, _ in first }
        if isCutShort, write.original == nil { write.original = Write.Original(write.call) }
        var count: Int16 = 0
        let refusal = Command.refusing(context.unreadable(.finished))
        write.call.command.changeOperations { [last = write.lookedUp] operation in
            count += 1
            guard count <= last, operation.facts.board == wanted.board else { return }
            if lacksDependency(operation) {
                operation = refusal
            } else {
                operation.resolve(with: jobs, at: positions)
            }
        }
        return write
    }

    /// Says why a job that was not found may have existed.
    private func explained(_ miss: JobboardError, _ context: ArchiveReadContext) -> JobboardError {
        var error = miss
        let firstStored = context.state.machine.finishedStoredAfter + 1
        if let plan = context.plans.finished {
            if plan.first > firstStored || !plan.lost.isEmpty { error.message += ", or it is forgotten: \(Self.text(of: plan))" }
            if !plan.lost.isEmpty { error.reason = .forgotten }
            return error
        }
        if reach.isFull { error.message += ", or it is forgotten: \(Self.text(of: reach))" }
        let mayOthersKnow = context.hasPeers && !context.hasNoStoredJobs && !reach.isFull && reach.position ?? .max > firstStored
        if mayOthersKnow { error.reason = .askOthers }
        return error
    }

    private static func text(of plan: ArchivePlan) -> String {
        plan.lost.isEmpty
            ? "it may be older than the archive (see finished_bytes and journal_days)"
            : "all nodes have lost a part of the archive"
    }

    private static func text(of reach: FinishedReach) -> String {
        reach.time.map { "this node has the finished jobs since \($0) (see finished_bytes and journal_days)" }
            ?? "this node has no finished jobs on disk (see finished_bytes)"
    }

    // MARK: Parents and dependants

    /// `stored`: the disk's answer to an earlier attempt.
    static func related(
        _ query: FlowQuery, of job: Job, _ client: ClientReference, _ context: ArchiveReadContext,
        stored: (jobs: [FinishedJob], reach: FinishedReach)? = nil
    ) -> ArchiveStep {
        func after(_ step: ArchiveStep) -> ArchiveStep { .examined(context.state.machine.limits.pageScan, then: step) }
        do throws(JobboardError) {
            switch try context.state.machine.related(query, of: job, stored: stored?.jobs ?? [], at: context.time) {
            case .page(let page): return after(.reply(.flow(.related(page)), to: client))
            case .needs(let wanted):
                guard let stored else {
                    return after(start(FinishedSearch(wanted), for: .parents(of: job, query), client, context))
                }
                if let plan = context.plans.finished {
                    let why = plan.lost.isEmpty ? "it was purged, or is older than the archive" : Self.text(of: plan)
                    throw JobboardError(.notFound, "\(query.loss(of: job.id)): \(why)", reason: .forgotten)
                }
                let text = "\(query.loss(of: job.id)): \(Self.text(of: stored.reach))"
                throw JobboardError(.notFound, text, reason: context.hasPeers ? .askOthersForParent : .forgotten)
            }
        } catch {
            return after(.reply(.failed(error), to: client))
        }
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
