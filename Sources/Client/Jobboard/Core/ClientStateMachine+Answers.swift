import DequeModule
import BoardRules
package import WireFormat

extension ClientStateMachine {
    /// Handles a node's answer. An answer to a call that has ended is ignored.
    package mutating func received(
        _ response: Response, number: UInt64, on from: UInt64, now: Moment, actions: inout Actions<Waiter>
    ) {
        guard from == connection, case .ready(_, let health) = state else { return }
        attempts.inquiry = nil
        guard number != Self.pingNumber else { return pingWasAnswered(health, now: now) }
        guard let call = calls.find(number), call.isOnWire else { return awaitAnswer(now: now) }
        switch response {
        case .elsewhere(let elsewhere):
            takeBack(number)
            redirected(elsewhere, number, now: now)
        case .otherTerm(let term):
            let addressed = call.addressed.latest
            takeBack(number)
            requeue(number)
            otherTerm(term, addressed: addressed, now: now)
        case .failed(let error):
            failed(number, error, now: now, actions: &actions)
        case .outcome(.refused(let error)) where error.isOfRequestSession:
            sessionLost(number, now: now, actions: &actions)
        default:
            answered(call, number, response, now: now, actions: &actions)
        }
        awaitAnswer(now: now)
    }

    /// Sets the time by which the node must send something: soon if it owes a prompt answer, later if it only holds parked
    /// requests.
    mutating func awaitAnswer(now: Moment) {
        guard case .ready(_, let health) = state else { return }
        health.owesAnswer = onWire.prompt > 0
        health.silentSince = now
        health.heartbeatDue = .never
        planPing(health, now: now)
        if onWire.prompt > 0 {
            health.answerDue = now.adding(configuration.responseTimeout)
            if configuration.inquiresEarly { planInquiry(after: Self.inquiryPause, now: now) }
        } else if onWire.waiting > 0 {
            health.answerDue = now.adding(configuration.waitSlice + configuration.responseTimeout)
        } else {
            health.answerDue = nil
        }
    }

    /// The node did not accept this copy and never will. Unless an earlier copy may still take effect, the next one may go to any
    /// term.
    private func takeBack(_ number: UInt64) {
        if !calls[number].uncertain { calls[number].addressed.noneIsLeft() }
    }

    /// The node leads another term than the command was addressed to, so the command is sent again for that term. If it names the
    /// same term, the client pauses first: the node would reject the command again at once.
    private mutating func otherTerm(_ term: UInt64, addressed: UInt64, now: Moment) {
        guard case .ready(let node, let health) = state else { return }
        guard term == addressed else {
            health.term = term
            return
        }
        attempts.trouble = .init(.other, "\(node) rejected a command addressed to its current term", at: node)
        pauseSending(now: now)
    }

    /// Another node may be able to do what this one can't. The client moves there as a whole, with all its calls.
    private mutating func redirected(_ elsewhere: Elsewhere, _ number: UInt64, now: Moment) {
        requeue(number)
        calls[number].isElsewhere = elsewhere.reason != .notLeader
        guard case .ready(let node, let health) = state else { return }
        let next = elsewhere.addresses.first { $0 != node && directory.trusts($0, now: now) }
        if let next, configuration.followsLeader, elsewhere.retryMilliseconds == 0 {
            // The move happens at the end of the batch, so that the other answers in it still count.
            health.move = next
        } else {
            attempts.trouble =
                elsewhere.reason == .notLeader
                ? .init(.noLeader, "\(node) has no known leader", at: node)
                : .init(.other, "\(node) does not have the board", at: node)
            pauseSending(now: now, atLeast: .milliseconds(Int64(elsewhere.retryMilliseconds)))
        }
    }

    private mutating func failed(
        _ number: UInt64, _ error: JobboardError, now: Moment, actions: inout Actions<Waiter>
    ) {
        switch error.code {
        case .sessionExpired where error.isOfRequestSession:
            sessionLost(number, now: now, actions: &actions)
        // The node works, and has already waited for its peers. A pause would only delay the other calls.
        // Output has its own retries, and must not delay them either.
        case .unavailable where error.reason == .archive && calls[number].hasWaited(.milliseconds(1000), at: now),
            .overloaded where calls[number].work.emits:
            var error = error
            if calls[number].uncertain, calls[number].work.changes { error.outcome = .unknown }
            settle(number, .failed(error), actions: &actions)
        case .unavailable, .overloaded, .closed:
            calls[number].isElsewhere = false
            if error.outcome == .unknown, calls[number].work.changes { calls[number].uncertain = true }
            takeBack(number)
            if error.code == .overloaded, !calls[number].uncertain { renumber(number) }
            if case .ready(let node, _) = state {
                attempts.trouble = .init(.other, "\(node) answered \(error.reworded)", at: node)
            }
            if error.code == .overloaded || error.reason == .archive { return postpone(number, now: now) }
            requeue(number)
            pauseSending(now: now)
        default:
            var error = error
            if !calls[number].work.changes, error.outcome == .unknown { error.outcome = .notApplied }
            // Access is denied before the node looks for the answer to an earlier copy.
            if calls[number].uncertain, error.code == .unauthorized || error.code == .forbidden { error.outcome = .unknown }
            settle(number, .failed(error), actions: &actions)
        }
    }

    /// Pauses sending: the node is overloaded or knows no leader.
    mutating func pauseSending(now: Moment, atLeast shortest: Int64 = 0) {
        guard case .ready(_, let health) = state, health.pausedUntil == nil else { return }
        health.pausedUntil = now.adding(max(attempts.backoff.next(), min(shortest, Configuration.longestPause)))
        health.troubledSince = health.troubledSince ?? now
    }

    /// The cluster no longer knows the session. A command that certainly had no effect is sent again under a new session, and so
    /// is one with an idempotency key, by which its effect is recognised. For any other command the outcome stays unknown.
    private mutating func sessionLost(_ number: UInt64, now: Moment, actions: inout Actions<Waiter>) {
        if case .numbered(_, let given) = calls[number].work {
            let outcome: JobboardError.Outcome = given.isRepeated || calls[number].uncertain ? .unknown : .notApplied
            let error = JobboardError(.sessionExpired, "the session has expired or was closed; open a new one", outcome: outcome)
            return finish(number, .failed(error), actions: &actions)
        }
        guard let identity = calls[number].identity else {
            let error = JobboardError(.internal, "session expired for a request that has no session")
            return finish(number, .failed(error), actions: &actions)
        }
        lanes[calls[number].lane.rawValue].lost(session: identity.session)
        if calls[number].uncertain, now >= calls[number].keyed?.keptUntil ?? now {
            let error = JobboardError(
                .sessionExpired, "the session expired before the request could be retried",
                outcome: .unknown)
            finish(number, .failed(error), actions: &actions)
        } else {
            calls[number].identity = nil
            calls[number].addressed.noneIsLeft()
            requeue(number)
        }
    }

    private mutating func answered(
        _ call: Call<Waiter>, _ number: UInt64, _ response: Response, now: Moment, actions: inout Actions<Waiter>
    ) {
        if call.work.provesQuorum { worked() }
        // The common case first: the `switch` below copies both of its operands.
        if case .write = call.work, call.waiter != nil { return finish(number, .response(response), actions: &actions) }
        if !call.sharing.members.isEmpty, case .outcome(.exchanged(let outcomes)) = response,
            outcomes.count == call.sharing.members.count
        {
            return distribute(outcomes, of: number, now: now, actions: &actions)
        }
        if call.waiter == nil, call.sharing.members.isEmpty, call.work.claims, case .outcome(let outcome) = response {
            return abandon(outcome.claimedJobs, for: remove(number).caller, now: now)
        }
        switch (call.work, response) {
        case (.openSession(let lane), .outcome(.sessionOpened)):
            lanes[lane.rawValue].opened()
            finish(number, .response(response), actions: &actions)
        case (.openSession, .outcome(.refused(let error))) where error.code == .overloaded:
            failed(number, error, now: now, actions: &actions)
        case (.openSession, .outcome(.refused(let error))):
            settle(number, .failed(error), actions: &actions)
        case (.claimNext, .outcome(.claimed([]))), (.waitForClaimable, .ready(false)):
            askAgain(number, response, now: now, actions: &actions)
        case (.waitForEnd, .job(let job)) where job.state == .unclaimed || job.state == .claimed:
            askAgain(number, response, now: now, actions: &actions)
        case (.follow(let query, _), .output(let page)) where !page.hasNews(after: query.after):
            askAgain(number, response, now: now, actions: &actions)
        case (.waitForAnswer, .request(let status)) where status.state == .pending:
            askAgain(number, response, now: now, actions: &actions)
        default:
            settle(number, .response(response), actions: &actions)
        }
    }

    /// A wait ended without a result: asks for the next slice, unless the caller's time is up.
    private mutating func askAgain(
        _ number: UInt64, _ response: Response, now: Moment, actions: inout Actions<Waiter>
    ) {
        guard case .onWire(let since, let wait) = calls[number].phase, calls[number].waiter != nil,
            calls[number].waitUntil.left(at: now) > .milliseconds(1)
        else { return finish(number, .response(response), actions: &actions) }
        let isEarly = since.adding(wait / 2) > now && !wasRenewed(calls[number])
        renumber(number)
        calls[number].uncertain = false
        calls[number].addressed.noneIsLeft()
        // The node answered long before the slice was over, so it has no capacity for parked requests. Asking again at once would
        // add to its load.
        if isEarly { postpone(number, now: now) } else { requeue(number) }
    }

    /// Gives the next copy a new sequence number, which makes it a new request. Allowed only if no earlier copy can still take
    /// effect.
    mutating func renumber(_ number: UInt64) {
        guard let identity = calls[number].identity else { return }
        lanes[calls[number].lane.rawValue].settled(identity)
        calls[number].identity = nil
    }

    /// Ends a call. If the call was to open a session and failed, the commands parked for that session end, too.
    private mutating func settle(_ number: UInt64, _ reply: Reply, actions: inout Actions<Waiter>) {
        guard case .openSession(let lane) = calls[number].work else { return finish(number, reply, actions: &actions) }
        finish(number, reply, actions: &actions)
        lanes[lane.rawValue].notOpened()
        let parked = lanes[lane.rawValue].parked
        lanes[lane.rawValue].parked.removeAll()
        let fallback = JobboardError(.internal, "unexpected response to a request to open a session")
        for number in parked where calls.contains(number) {
            var error = if case .failed(let failure) = reply { failure } else { fallback }
            // A command with an idempotency key may have been sent in an earlier session.
            error.outcome = calls[number].effect
            finish(number, .failed(error), actions: &actions)
        }
    }

    /// Gives back jobs that were claimed for a caller that has gone.
    mutating func abandon(_ jobs: [Job], for caller: Caller?, now: Moment) {
        for job in jobs {
            let credential = ClaimCredential(board: job.board, job: job.id, who: job.owner ?? "", fence: job.fence)
            let command = Command.abandonUnstarted(credential, delayMilliseconds: nil)
            let number = file(.write(command), timeout: Configuration.orphanedClaimTimeout, waiter: nil, now: now)
            calls[number].caller = caller
        }
    }

    /// The node did something that needs a quorum, so it works: forgets earlier failures.
    private mutating func worked() {
        attempts.succeeded()
        guard case .ready(_, let health) = state, health.troubledSince != nil else { return }
        health.troubledSince = nil
    }
}
