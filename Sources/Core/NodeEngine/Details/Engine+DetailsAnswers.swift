import BoardState
import Consensus
import WireFormat

// Puts large details into answers. Details never change, so an answer stays valid while it waits for them.
extension Engine {
    /// Fills cached details into the answers in `effects`, from this offset on. An answer that needs other details is taken out
    /// until a search has found them. All answers pass through here.
    mutating func fillDetails(from start: Int) {
        var answers = exchange(&effects, with: [])
        let waiting: [(ClientReference, Response)] = answers.takeAnswers(from: start) { response in
            guard response.hasReferences else { return nil }
            response.changeJobs(details.cache.fill)
            if !details.repair.lost.isEmpty, response.commandOutcome == nil { response.changeJobs(details.repair.markIfLost) }
            return response.hasReferences ? response : nil
        }
        effects = answers
        for (client, response) in waiting { search(for: response, client) }
    }

    /// Fills in cached details early, for an answer that waits for a read round. During that wait they could leave the cache
    /// without reaching a file.
    func filledFromCache(_ outcome: Outcome) -> Outcome { details.isInUse ? outcome.changingJobs(details.cache.fill) : outcome }

    private mutating func search(for response: Response, _ client: ClientReference) {
        let isOfWrite = response.commandOutcome != nil
        guard details.searches.answerBytes <= (isOfWrite ? 4 : 1) * settings.details.unreadBytes else {
            var error = Self.readsAreBehind
            if isOfWrite { error.outcome = .unknown }
            return refuse(client, error, over: .unreadDetails)
        }
        var references: [DetailsReference] = []
        response.forEachJob { if let reference = $0.detailsReference { references.append(reference) } }
        if !isOfWrite { connections.owe(response.byteCount, to: client.connection) }
        search(references, for: .answer(client, response))
    }

    /// Completes an answer with what its search has found, and sends it. If details are lost, `answerWithoutDetails` takes over.
    mutating func finish(_ response: Response, to client: ClientReference, after search: DetailsSearch) {
        if search.isForRead, connections.paid(search.bytes, to: client.connection) { reads.unblocked(client.connection) }
        var response = response
        response.changeJobs { job in
            if let bytes = job.detailsReference.flatMap({ search.found[$0.key] }) { job.fill(with: bytes) }
        }
        guard !search.open.isEmpty else { return effects.append(.reply(client, response)) }
        guard search.isLost, !search.isForRead || isCurrent(response) else { return failForDetails(response, client) }
        details.holds.waiting.append((client, response))
    }

    /// False if a job in the answer has ended while the answer waited. Its details may then have been deleted, and aren't lost.
    private func isCurrent(_ response: Response) -> Bool {
        var isCurrent = true
        response.forEachJob { job in
            if let key = job.detailsReference?.key, !state.machine.has(key, JobLink(job)) { isCurrent = false }
        }
        return isCurrent
    }

    private mutating func failForDetails(_ response: Response, _ client: ClientReference) {
        var error = JobboardError(.unavailable, "this node can't read the details of a job now; try again")
        if response.commandOutcome != nil { error.outcome = .unknown }
        effects.append(.reply(client, .failed(error)))
    }

    // MARK: Lost details

    /// Sends the answers whose details are lost. If an answer claims such a job, the leader first holds that job.
    mutating func answerWithoutDetails() {
        var holds: [JobHold] = []
        for (client, var response) in exchange(&details.holds.waiting, with: []) {
            let open = (response.commandOutcome?.holds ?? []).filter(state.machine.hasEffect)
            if open.isEmpty {
                response.changeOutcome(\.withoutHeldJobs)
                response.changeJobs { if $0.referencedBytes > 0 { $0.fill(with: nil) } }
                effects.append(.reply(client, response))
            } else if leader.term == 0 {
                failForDetails(response, client)
            } else {
                details.holds.waiting.append((client, response))
                holds += open
            }
        }
        if mayPropose(for: .holds) { propose(Array(holds.prefix(BoardLimits.holds))) }
    }

    /// Holds jobs with lost details before a worker claims them, and releases those whose details are back. Called on each tick.
    mutating func sweepHolds() {
        guard !details.repair.lost.isEmpty || state.machine.heldCount > 0, details.repair.isSettled, mayPropose(for: .holds)
        else { return }
        propose(
            details.holds.next(
                lost: details.repair.lost, in: state.machine, now: turn.now.monotonic, pause: settings.archiveInterval))
    }

    private mutating func propose(_ holds: [JobHold]) { if !holds.isEmpty { propose([.holdJobs(holds)], for: .holds) } }

    // MARK: Slow disks

    /// Why a write must wait until this leader's files have caught up; nil if it needn't.
    func delay(of facts: CommandFacts) -> (error: JobboardError, budget: Budget)? {
        if details.cache.unwrittenBytes > settings.details.unwrittenBytes,
            facts.detailsBytes(atLeast: settings.limits.largeDetailsBytes) > 0
        {
            let error = JobboardError(.overloaded, "the leader's disk is behind with storing details; try again shortly")
            return (error, .unwrittenDetails)
        }
        guard unreadDetailsBytes > settings.details.unreadBytes, case .claimed = facts.answer,
            facts.board.map(state.machine.hasLargeDetails) == true
        else { return nil }
        return (Self.readsAreBehind, .unreadDetails)
    }

    /// The bytes of details that answers and the archive are waiting to read.
    var unreadDetailsBytes: Int { details.searches.answerBytes + archive.queue.unreadBytes }

    private static let readsAreBehind = JobboardError(
        .overloaded, "the node's disk is behind with reading details; try again shortly")
}

extension DetailsCache {
    /// Gives the job its details if they are cached.
    fileprivate func fill(_ job: inout Job) {
        if let bytes = job.detailsReference.flatMap({ self[$0] }) { job.fill(with: bytes) }
    }
}

extension DetailsRepair {
    /// Marks the job's details as lost if the repair knows that. A read then needn't search, and wait for every node that is
    /// down.
    fileprivate func markIfLost(_ job: inout Job) {
        if let key = job.detailsReference?.key, lost.contains(key) { job.fill(with: nil) }
    }

    /// The job for a brief list, which still says whether its details are lost.
    func withoutBody(_ job: Job) -> Job {
        var job = job
        markIfLost(&job)
        return job.withoutBody
    }
}

extension Response {
    fileprivate var hasReferences: Bool {
        var found = false
        forEachJob { if $0.referencedBytes > 0 { found = true } }
        return found
    }

    mutating func changeOutcome(_ change: (Outcome) -> Outcome) {
        if case .outcome(let outcome) = self { self = .outcome(change(outcome)) }
        if case .replayed(let outcome) = self { self = .answer(change(outcome), isReplayed: true) }
    }
}
