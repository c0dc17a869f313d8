import BoardState
import Consensus
import WireFormat

/// What the engine does with a claim of the next job is decided by `ClaimQueue`, and carried out here.
extension Engine {
    /// False if the claim is to be judged like any other write.
    mutating func admitClaim(_ write: Write, _ want: ClaimNext, waited: Bool, expectsJob: Bool) -> Bool {
        let admission = leader.claims.admit(write, want, waited: waited, &leader.noOpAnswers, in: state.machine)
        if case .propose = admission { return false }
        if case .park = admission, expectsJob { return false }
        perform(admission, of: write)
        return true
    }

    mutating func perform(_ admission: ClaimQueue.Admission, of write: Write) {
        switch admission {
        case .propose, .wait: break
        case .park(let overtaken): park(write, overtaken: overtaken)
        case .answerAgain: answerAgain(write)
        case .answer(let outcome): answerSettled(write, outcome)
        case .refuse(let error, let budget): refuse(write.client, error, over: budget)
        }
    }

    private mutating func park(_ write: Write, overtaken: Bool) {
        guard case .claimNext(let want) = write.call.command else { return }
        // Don't park claims of closed connections: the job would stay claimed, with no worker, until its lease expires.
        guard connections.contains(write.client.connection) else { return }
        // A second claim with the same request number is a duplicate or a client's mistake: the request is answered once.
        guard !leader.claims.parked.contains(write.client) else { return }
        // Claims with many names are large, so they leave half of the budget to other requests.
        let bytes =
            ParkedClaims.bytes(of: want, hasKey: write.call.key != nil) + (want.names.isEmpty ? 0 : settings.parkedBytes / 2)
        guard !tooManyParked(write.client, bytes: bytes) else { return }
        leader.claims.parked.park(write, want, overtaken: overtaken)
    }

    /// The claim's entry was applied.
    mutating func settle(_ write: Write, _ want: ClaimNext, _ response: Response) {
        let gotNothing = if case .outcome(.claimed(let jobs)) = response { jobs.isEmpty } else { false }
        switch leader.claims.settle(write, want, gotNothing: gotNothing, now: turn.now.monotonic) {
        case .admitAgain(let copies):
            takeWrite(write)
            for copy in copies { takeWrite(copy) }
        case .parkAgain(let copies):
            if write.ticket > 0 {
                // It was logged before its job was there, so it may have met a board that still lacked its index of names.
                takeWrite(write, waited: true)
            } else if want.minRank > 0 {
                // The throttle may have ended meanwhile.
                takeWrite(write)
            } else {
                park(write, overtaken: false)
            }
            for copy in copies { takeWrite(copy) }
        case .answer(let copies):
            if gotNothing { remember(.claimed([]), of: write.call) }
            effects.append(.reply(write.client, response))
            for copy in copies { answer(copy, as: response) }
            // Parked claims with the same idempotency key get the same jobs.
            guard let key = write.call.key, case .claimed(let jobs)? = response.commandOutcome, !jobs.isEmpty else { return }
            for other in leader.claims.parked.removeClaims(with: key.name) { answerAgain(other, fresh: false) }
        }
    }

    private mutating func answer(_ copy: Write, as response: Response) {
        // An answer costs as much as it has jobs, so the turn's budget limits how many of these are given at once.
        if case .claimed(let jobs)? = response.commandOutcome, !jobs.isEmpty { return answerAgain(copy, fresh: false) }
        effects.append(.reply(copy.client, response))
    }

    // MARK: Serving parked claims

    /// Proposes parked claims for the jobs that have become claimable, first come, first served, as far as the turn's budget
    /// goes.
    mutating func serveParkedClaims() {
        while turn.answers > 0, mayServeParkedClaims, let board = leader.claims.parked.nextBoardToServe() {
            serveParkedClaims(on: board)
        }
    }

    /// Some board has jobs to offer, and a claim could be proposed.
    var mayServeParkedClaims: Bool {
        leader.claims.parked.hasBoardsToServe && replica.isTermStartCommitted && turn.acceptsWrites
            && leader.writes.hasCapacity(for: settings.largestParkedClaim)
    }

    private mutating func serveParkedClaims(on board: String) {
        // The board is reopened once its jobs are sorted.
        guard !state.machine.isBuildingUnpaused(board: board) else { return }
        while leader.claims.hasSpareJobs(on: board, in: state.machine) {
            // The turn's budget also limits the claims that don't take a job: it does not fit them, or their connection is
            // closed.
            guard leader.writes.hasCapacity(for: settings.largestParkedClaim), turn.answers > 0 else {
                return leader.claims.parked.serveLater(board)
            }
            guard let write = leader.claims.parked.nextServable(on: board, in: state.machine, &turn.answers) else {
                guard turn.answers == 0 else { return }
                return leader.claims.parked.serveLater(board)
            }
            guard connections.contains(write.client.connection) else { continue }
            let before = leader.claims.jobsInFlight(on: board)
            takeWrite(write, waited: true)
            // If it was answered without being proposed, its job is still there for the next claim.
            if leader.claims.jobsInFlight(on: board) > before { leader.claims.parked.isInFlight(write.client, on: board) }
        }
    }

    /// Puts parked claims at the end of the block that is about to be proposed, for the jobs that it will probably make
    /// claimable. That saves their workers a commit. A claim that gets nothing is parked again.
    mutating func serveExpectedJobs() {
        guard replica.isReadyToPropose else { return }
        var jobs: [ExpectedJob] = []
        for write in leader.writes.takeUnseen() {
            state.machine.addExpectedJobs(of: write.call.command, to: &jobs, most: turn.answers)
        }
        // By board, how many more jobs the claims from here can take.
        var spare: [String: Int] = [:]
        for job in jobs where turn.answers > 0 && leader.writes.hasCapacity(for: settings.largestParkedClaim) {
            let before = leader.claims.jobsInFlight(on: job.board)
            // Claims in flight keep ready jobs from being offered, so a steady stream of these would starve other claims.
            guard spare[job.board] != nil || before == 0 || state.machine.offeredCount(board: job.board) == 0 else { continue }
            while spare[job.board, default: 0] == 0, turn.answers > 0, let write = leader.claims.parked.removeClaim(for: job) {
                turn.answers -= 1
                guard connections.contains(write.client.connection) else { continue }
                takeWrite(write, waited: true, expectsJob: true)
                spare[job.board] = leader.claims.jobsInFlight(on: job.board) - before
            }
            if let count = spare[job.board], count > 0 { spare[job.board] = count - 1 }
        }
    }

    /// A parked claim has waited long enough. Claims in flight may leave jobs after all, and a copy of this one may have got
    /// some: so it is admitted once more, without waiting, and answered "nothing" only if there is nothing after those.
    mutating func endWait(of write: Write) {
        var last = write
        last.waits = false
        takeWrite(last, waited: true)
    }

    /// Builds a part of the boards' name indexes in each turn, then admits the claims that have waited for them.
    mutating func buildNameIndexes() {
        state.buildNameIndexes(records: settings.nameRecords)
        wakeReopened()
        for write in leader.claims.removeReleased(in: state.machine) where connections.contains(write.client.connection) {
            takeWrite(write)
        }
    }
}
