import DequeModule
package import BoardRules
package import WireFormat

extension ClientStateMachine {
    /// Accepts a caller's request. `timeout`, in nanoseconds, comes on top of the time that the request itself waits.
    /// - Parameter ticket: identifies the call when its caller cancels it; 0 if it never will. Unique among the open calls.
    package mutating func submit(
        _ work: consuming Work, key: IdempotencyKey? = nil, for caller: Caller? = nil, timeout: Int64, ticket: UInt64 = 0,
        waiter: Waiter, now: Moment, actions: inout Actions<Waiter>
    ) {
        if closingUntil != nil {
            actions.completions.append(.init(waiter: waiter, reply: .failed(Self.closedError(effect: .notApplied))))
            return
        }
        guard calls.count < configuration.maximumCalls else {
            let error = JobboardError(
                .overloaded, "too many pending calls in this client (\(calls.count)); wait for some to finish")
            actions.completions.append(.init(waiter: waiter, reply: .failed(error)))
            return
        }
        let number = file(work, key: key, timeout: timeout, ticket: ticket, waiter: waiter, now: now)
        if let caller { calls[number].caller = caller }
        if configuration.hasManyCallers, needsLookupLane(calls[number]) { calls[number].lane = .lookup }
        connectIfIdle(now: now, actions: &actions)
    }

    /// Cancels the calls with these tickets. Tickets of calls that have ended are ignored.
    package mutating func cancel(tickets: Set<UInt64>, now: Moment, actions: inout Actions<Waiter>) {
        for number in calls.numbers(where: { $0.waiter != nil && tickets.contains($0.ticket) }) {
            let call = calls[number]
            guard let waiter = call.waiter else { continue }
            actions.completions.append(.init(waiter: waiter, reply: .failed(.cancelled(outcome: call.effect))))
            dismiss(number, now: now, actions: &actions)
        }
    }

    /// Ends a call whose request can't be sent, since it is invalid or too large.
    package mutating func unsendable(_ number: UInt64, _ error: JobboardError, actions: inout Actions<Waiter>) {
        guard calls.contains(number) else { return }
        finish(number, .failed(error), actions: &actions)
        calls.recycle()
        if case .ready(_, let health) = state, onWire.prompt == 0 { health.owesAnswer = false }
    }

    /// Sends queued calls, as far as the node and the limits allow. Must be called after each batch of events.
    package mutating func pump(now: Moment, actions: inout Actions<Waiter>) {
        followMove(now: now, actions: &actions)
        sendQueued(now: now, actions: &actions)
        closeWhenDone(now: now, actions: &actions)
        calls.recycle()
    }

    private mutating func sendQueued(now: Moment, actions: inout Actions<Waiter>) {
        guard case .ready(_, let health) = state else { return }
        resumePostponed(now: now)
        if let pausedUntil = health.pausedUntil {
            guard pausedUntil <= now else { return }
            health.pausedUntil = nil
        }
        let before = (onWire.prompt, onWire.waiting)
        for name in SessionLane.Name.allCases { unpark(name) }
        if !gathered.isEmpty, !mayShare(health) {
            queue.prepend(contentsOf: gathered)
            gathered.removeAll()
        }
        var early: [UInt64] = []
        var heartbeatDue = Moment.never
        // Gathered calls keep their places, or later ones could take them again and again.
        while onWire.prompt + gathered.count < configuration.maximumOnWire, let number = queue.popFirst() {
            guard let call = calls.find(number), !call.isOnWire else { continue }
            if !call.sharing.members.isEmpty, !call.uncertain {
                dissolve(number, alone: false)
                continue
            }
            if call.sharing.bytes != nil, call.identity == nil, !call.uncertain, mayShare(health) {
                gathered.append(number)
                continue
            }
            // An earlier copy went to the leader of a later term, so the answer of this leader would not be conclusive.
            guard call.addressed.allows(health.term) else {
                early.append(number)
                continue
            }
            send(call, number, to: health.term, now: now, actions: &actions)
            if case .heartbeat = call.work { heartbeatDue = min(heartbeatDue, answerDue(toHeartbeat: call, now: now)) }
        }
        sendGathered(to: health.term, now: now, actions: &actions)
        if onWire.waiting > 0 { renewOldClaims(health, actions: &actions) }
        if !early.isEmpty {
            queue.prepend(contentsOf: early)
            if case .ready(let node, _) = state {
                attempts.trouble = .init(.other, "\(node) is the leader of an outdated term", at: node)
            }
            pauseSending(now: now)
        }
        if !health.owesAnswer, before.0 == 0, before.1 == 0 || onWire.prompt > 0 { awaitAnswer(now: now) }
        health.answerDue = health.answerDue.map { min($0, heartbeatDue) }
        if heartbeatDue < health.heartbeatDue { health.heartbeatDue = heartbeatDue }
    }

    /// A session with a short time to live would end before `responseTimeout` is over. So a node that sends nothing for the whole
    /// timeout of a heartbeat is left, and the next heartbeat reaches the next leader in time.
    private func answerDue(toHeartbeat call: Call<Waiter>, now: Moment) -> Moment {
        let timeout = call.deadline.left(at: call.waitUntil)
        return now.adding(min(max(timeout, .milliseconds(250)), configuration.responseTimeout))
    }

    /// Adds a call to the table and the queue.
    @discardableResult
    mutating func file(
        _ work: consuming Work, key: IdempotencyKey? = nil, timeout: Int64, ticket: UInt64 = 0, waiter: Waiter?, now: Moment
    ) -> UInt64 {
        let number = open(work, key: key, timeout: timeout, ticket: ticket, waiter: waiter, now: now)
        queue.append(number)
        return number
    }

    /// Adds a call to the table alone.
    @inline(__always)
    mutating func open(
        _ work: consuming Work, key: IdempotencyKey? = nil, timeout: Int64, ticket: UInt64 = 0, waiter: Waiter?, now: Moment
    ) -> UInt64 {
        let waitUntil = now.adding(work.wait)
        let deadline = timeout == .max ? .never : waitUntil.adding(timeout)
        earliestDeadline = min(earliestDeadline, deadline)
        let call = calls.blank()
        call.begin(
            work, keyed: key.map { ($0, now.adding(configuration.keyTime)) }, waiter: waiter, ticket: ticket,
            deadline: deadline, waitUntil: waitUntil, order: nextOrder)
        nextOrder += 1
        return calls.insert(call)
    }

    /// Ends a call and passes the reply to its caller, if it still has one.
    mutating func finish(_ number: UInt64, _ reply: consuming Reply, actions: inout Actions<Waiter>) {
        if !calls[number].sharing.members.isEmpty { return endExchange(number, reply, actions: &actions) }
        if let waiter = remove(number).waiter { actions.completions.append(.init(waiter: waiter, reply: reply)) }
    }

    /// Removes a call, and marks its sequence number as settled.
    @discardableResult
    mutating func remove(_ number: UInt64) -> Call<Waiter> {
        let call = calls.remove(number)
        takeOffWire(call)
        if let identity = call.identity { lanes[call.lane.rawValue].settled(identity) }
        if let carrier = call.sharing.carrier.take() {
            carrier.call.sharing.openMembers -= 1
            if carrier.call.sharing.openMembers == 0 { remove(carrier.number) }
        }
        return call
    }

    /// The caller has gone. A claim that may have been granted stays open, without a caller, so that its jobs can be given back.
    /// But with an idempotency key the caller can ask for them again.
    mutating func dismiss(_ number: UInt64, now: Moment, actions: inout Actions<Waiter>) {
        callerLeft(now: now)
        if case .onWire(_, let wait) = calls[number].phase, wait > 0 {
            actions.sends.append(.init(number: 0, request: .cancel(number)))
        }
        calls[number].waiter = nil
        guard calls[number].work.claims, calls[number].keyed == nil, calls[number].effect == .unknown else {
            remove(number)
            return
        }
        calls[number].waitUntil = now
        calls[number].deadline = now.adding(Configuration.orphanedClaimTimeout)
        earliestDeadline = min(earliestDeadline, calls[number].deadline)
    }

    /// Queues a call again after an answer that did not settle it.
    mutating func requeue(_ number: UInt64) {
        takeOffWire(calls[number])
        queue.append(number)
    }

    mutating func takeOffWire(_ call: Call<Waiter>) {
        guard case .onWire(_, let wait) = call.phase else { return }
        call.phase = .queued
        if wait > 0 { onWire.waiting -= 1 } else { onWire.prompt -= call.wireWidth }
        if call.isShared { onWire.shared -= call.sharing.width }
    }

    private mutating func unpark(_ name: SessionLane.Name) {
        let ready = min(lanes[name.rawValue].parked.count, lanes[name.rawValue].room)
        guard ready > 0 else { return }
        queue.prepend(contentsOf: lanes[name.rawValue].parked.prefix(ready))
        lanes[name.rawValue].parked.removeFirst(ready)
    }

    mutating func send(
        _ call: Call<Waiter>, _ number: UInt64, to term: UInt64, now: Moment, actions: inout Actions<Waiter>
    ) {
        let wait = min(call.waitUntil.left(at: now), configuration.waitSlice)
        guard var request = request(call, number, to: term, wait: wait, now: now) else { return }
        if case .ready(_, let health) = state, !health.knowsFormatSeven, case .write(var numbered, let sending) = request {
            numbered.command = numbered.command.inFormatSix
            request = .write(numbered, sending)
        }
        call.phase = .onWire(since: now, wait: wait)
        if wait > 0 { onWire.waiting += 1 } else { onWire.prompt += call.wireWidth }
        if call.isShared { onWire.shared += call.sharing.width }
        actions.sends.append(.init(number: number, request: request, caller: call.caller, isChecked: call.isShared))
    }

    /// The request to send now; nil if the call must wait for its session.
    private mutating func request(_ call: Call<Waiter>, _ number: UInt64, to term: UInt64, wait: Int64, now: Moment) -> Request? {
        let milliseconds = UInt32((wait + 999_999) / 1_000_000)
        switch call.work {
        case .write(let command), .repeated(let command):
            guard let numbered = identified(call, number, toSend(command, of: call), now: now) else { return nil }
            call.addressed.sent(to: term)
            let isRepeated = call.uncertain || call.work.isRepeated
            return .write(numbered, Sending(term: term, isRepeated: isRepeated, chosenIDs: command.chosenIDs))
        case .numbered(let command, let given):
            call.addressed.sent(to: term)
            return .write(
                SessionCommand(
                    session: 0, sequence: given.number, acknowledgedBelow: given.acknowledgedBelow, command: command),
                Sending(
                    term: term, isRepeated: call.uncertain || given.isRepeated, session: given.session,
                    chosenIDs: command.chosenIDs))
        case .claimNext(let claim, _):
            guard let numbered = identified(call, number, .claimNext(claim), now: now) else { return nil }
            call.addressed.sent(to: term)
            return .write(numbered, Sending(term: term, isRepeated: call.uncertain, waitMilliseconds: milliseconds))
        case .openSession(let lane): return present(lane, resumed: false)
        case .read(let query, let fresh): return .read(query, fresh: fresh)
        case .heartbeat(let token): return .heartbeat(token)
        case .transferLeadership(let term, let node): return .transferLeadership(term: term, to: node)
        case .raiseFormat(let format): return .raiseFormat(format)
        case .changeMembers(let change): return .changeMembers(change)
        case .waitForClaimable(let board, _): return .waitForClaimable(board: board, milliseconds: milliseconds)
        case .waitForEnd(let board, let job, _): return .waitForEnd(board: board, job: job, milliseconds: milliseconds)
        case .follow(let query, _): return .follow(query, milliseconds: milliseconds)
        case .waitForAnswer(let board, let request, _):
            return .waitForAnswer(board: board, request: request, milliseconds: milliseconds)
        }
    }

    /// The command with its identity. A command that may have taken effect keeps the identity it was sent with, even if that
    /// session is gone, so that the cluster can recognise the retry. Any other command gets an identity of the lane's current
    /// session; if there is none, the call is parked and the result is nil.
    private mutating func identified(_ call: Call<Waiter>, _ number: UInt64, _ command: Command, now: Moment) -> SessionCommand? {
        let lane = call.lane
        var identity = call.identity
        if let old = identity, !call.uncertain, lanes[lane.rawValue].state != .open(session: old.session) {
            identity = nil
        }
        if identity == nil {
            identity = lanes[lane.rawValue].identify(width: call.sharing.width)
            call.identity = identity
        }
        guard let identity else {
            lanes[lane.rawValue].parked.append(number)
            openSession(lane, now: now)
            return nil
        }
        return SessionCommand(
            session: identity.session, sequence: identity.sequence,
            acknowledgedBelow: lanes[lane.rawValue].acknowledgedBelow(for: identity), key: call.keyed?.key, command: command)
    }

    /// The request that tells the node which session the lane's number stands for.
    private func present(_ lane: SessionLane.Name, resumed: Bool) -> Request? {
        switch lanes[lane.rawValue].state {
        case .none: nil
        case .opening(let session), .open(let session):
            .session(
                local: session, lanes[lane.rawValue].token, ttlMilliseconds: configuration.sessionMilliseconds,
                resumed: resumed)
        }
    }

    /// Presents the open sessions on a new connection, before any command uses them. The answers can be ignored: if a session is
    /// gone, its commands are refused.
    mutating func presentSessions(actions: inout Actions<Waiter>) {
        for lane in SessionLane.Name.allCases {
            guard case .open = lanes[lane.rawValue].state, let request = present(lane, resumed: true) else { continue }
            actions.sends.append(.init(number: 0, request: request))
        }
    }

    private mutating func openSession(_ lane: SessionLane.Name, now: Moment) {
        guard case .none = lanes[lane.rawValue].state else { return }
        lanes[lane.rawValue].opening(session: nextSession, token: newToken())
        nextSession += 1
        file(.openSession(lane), timeout: .max, waiter: nil, now: now)
    }
}
