import BoardState
import Consensus

/// The leader's claims of the next job, from their arrival to their outcome.
///
/// A claim is *parked* while there is no job for it, and *awaits the index* while its board's index of names is built. It is *in
/// flight* from the moment it is queued for the log until its entry is applied; copies that arrive meanwhile wait for the same
/// outcome. The queue is empty while the node does not lead.
struct ClaimQueue: Sendable {
    /// What to do with a claim that arrives, or that has waited here.
    enum Admission {
        /// Judge it like any other write.
        case propose
        /// Nothing now: it awaits the index, or the outcome of a copy.
        case wait
        /// Park it. `overtaken`: jobs are ready, but claims in flight may take all of them.
        case park(overtaken: Bool)
        /// An earlier copy was carried out: give its answer again.
        case answerAgain
        /// An earlier copy was answered so, without an entry in the log.
        case answer(Outcome)
        case refuse(JobboardError, over: Budget)
    }

    /// What to do with a claim whose entry was applied, and with the copies that waited for it.
    enum Settlement {
        /// Admit all of them again. The claim found nothing, but applying it gave the board its index of names.
        case admitAgain(copies: [Write])
        /// Park the claim again, since other claims took the jobs, and admit the copies.
        case parkAgain(copies: [Write])
        /// Answer all of them.
        case answer(copies: [Write])
    }

    private let copyLimit, awaitingLimit: Int
    /// Expiry, removal and the order of service concern parked claims alone, so the engine asks them directly.
    var parked = ParkedClaims()
    private(set) var awaitingIndex = ClaimsAwaitingIndex()
    private(set) var copies = ClaimCopies()
    /// By board, the most jobs that the claims in flight can take.
    private var jobsInFlight: [String: Int] = [:]

    init(_ settings: EngineSettings) {
        copyLimit = settings.claimCopies
        awaitingLimit = settings.heldClaims
    }

    // MARK: Arrival

    /// `waited`: the claim was admitted before and has waited here since.
    mutating func admit(
        _ write: Write, _ want: ClaimNext, waited: Bool, _ noOpAnswers: inout NoOpAnswers, in machine: borrowing BoardMachine
    ) -> Admission {
        if write.isRepeated {
            noOpAnswers.forgetEnded(in: machine)
            noOpAnswers.noteRepeated(write.call)
        }
        if let shared = joinCopy(write) { return shared }
        if machine.wasAnswered(write.call) { return .answerAgain }
        if let outcome = noOpAnswers.outcome(of: write.call, waited: waited) { return .answer(outcome) }
        if awaitingIndex.mustWait(want, in: machine), machine.validator.validate(write.call.command) == nil {
            guard awaitingIndex.count < awaitingLimit else { return .refuse(Self.tooManyAwaiting, over: .heldClaims) }
            awaitingIndex.add(write)
            return .wait
        }
        // Propose the first claim by name on a board even if it will find nothing: applying it builds the board's index of names.
        // Don't park claims of a session that has ended, or for one: they would be refused once there is a job.
        guard write.waits, !machine.needsNameIndex(want), machine.hasSession(write.call.session), machine.canOwn(want) else {
            return .propose
        }
        let claimable = machine.offeredCount(board: want.board)
        let taken = jobsInFlight[want.board, default: 0]
        guard claimable <= taken || !machine.hasClaimable(want), machine.validator.validate(write.call.command) == nil else {
            return .propose
        }
        return .park(overtaken: claimable > 0 && claimable <= taken)
    }

    /// If a copy of the claim is in flight, this one waits for its outcome; nil if there is none.
    ///
    /// It must not be judged by itself: it would find nothing after its copy took the last job, and the client would believe
    /// that it got none.
    mutating func joinCopy(_ write: Write) -> Admission? {
        switch copies.join(write, limit: copyLimit) {
        case .noCopy: nil
        case .joined: .wait
        case .tooMany: .refuse(Self.tooManyCopies, over: .claimCopies)
        }
    }

    private static let tooManyCopies = JobboardError(
        .overloaded, "too many retries of this claim are pending; try again shortly", outcome: .unknown)
    private static let tooManyAwaiting = JobboardError(
        .overloaded, "too many claims are waiting for a name index; try again shortly")

    /// Takes out the claims that have awaited an index and can be judged now, in the order of their arrival.
    mutating func removeReleased(in machine: borrowing BoardMachine) -> [Write] {
        awaitingIndex.isEmpty ? [] : awaitingIndex.removeReleased(in: machine)
    }

    // MARK: In flight

    /// Whether the board has more claimable jobs than the claims in flight can take.
    func hasSpareJobs(on board: String, in machine: borrowing BoardMachine) -> Bool {
        machine.offeredCount(board: board) > jobsInFlight[board, default: 0]
    }

    func jobsInFlight(on board: String) -> Int { jobsInFlight[board, default: 0] }

    /// The claim was queued for the log.
    mutating func queued(_ write: Write, _ want: ClaimNext, in machine: borrowing BoardMachine) {
        copies.add(write)
        awaitingIndex.proposed(want, in: machine)
        jobsInFlight[want.board, default: 0] += Int(want.count)
    }

    /// The write's entry was applied. To be called for all writes of the entry before the first `settle`, which may admit claims
    /// again: they must not be parked for jobs that this entry has left.
    mutating func applied(_ write: Write) {
        guard case .claimNext(let want) = write.call.command else { return }
        jobsInFlight[want.board, default: 0] -= Int(want.count)
        if jobsInFlight[want.board] == 0 { jobsInFlight[want.board] = nil }
        if parked.isInUse { parked.cameOut(write.client, on: want.board) }
    }

    mutating func settle(_ write: Write, _ want: ClaimNext, gotNothing: Bool, now: UInt64) -> Settlement {
        let (copies, wasCancelled) = copies.remove(write)
        let isFirstByName = awaitingIndex.settled(want)
        guard gotNothing, !wasCancelled else { return .answer(copies: copies) }
        if isFirstByName { return .admitAgain(copies: copies) }
        return write.waits && now < write.deadline ? .parkAgain(copies: copies) : .answer(copies: copies)
    }

    // MARK: Leaving

    /// The client no longer waits. Takes out its claim if that is parked or awaits an index; one that is in flight will not be
    /// parked again.
    mutating func cancel(_ client: ClientReference) -> Write? {
        if let write = parked.cancel(client) ?? awaitingIndex.remove(client) { return write }
        copies.cancel(client)
        return nil
    }

    /// The write is lost with the leadership: returns the copies that waited for its outcome.
    mutating func removeCopies(of write: Write) -> [Write] { copies.remove(write).copies }

    /// Empties the queue. Returns the claims that were parked or awaited an index: they were not proposed.
    mutating func loseLeadership() -> [Write] {
        jobsInFlight = [:]
        copies.removeAll()
        return awaitingIndex.removeAll() + parked.removeAll()
    }

    // MARK: Checks

    func checkInvariants(leads: Bool) {
        invariant(copies.copyCount <= copyLimit, "too many copies of claims wait for their outcome")
        invariant(leads || parked.isEmpty && jobsInFlight.isEmpty && copies.count == 0, "only a leader has claims in flight")
    }

    /// The same for what takes time with all claims. `unapplied`: all writes that are queued for the log or proposed. `mayServe`:
    /// the node could propose parked claims.
    func recount(_ unapplied: [Write], in machine: BoardMachine, mayServe: Bool) {
        var jobs: [String: Int] = [:]
        var identities: Set<RequestIdentity> = []
        for write in unapplied {
            guard case .claimNext(let want) = write.call.command else { continue }
            jobs[want.board, default: 0] += Int(want.count)
            identities.insert(RequestIdentity(write.call))
        }
        invariant(identities == copies.identities, "the claims in flight differ from those whose copies wait")
        invariant(jobs == jobsInFlight, "the count of claims in flight differs from a recount")
        parked.checkInvariants(machine) { !mayServe || jobs[$0] != nil || machine.isBuildingUnpaused(board: $0) }
        copies.checkInvariants()
    }
}
