extension BoardMachine {
    /// What the session knows about a request. Refuses a request whose number was used for another kind of request. Otherwise a
    /// request of 30 bytes could return the thousands of jobs of the other one, on every node and thousands of times in a block.
    func admission(_ slot: SessionSlot, _ request: RepeatedRequest) -> SessionTable.Admission {
        let admission = sessions.admission(slot, request)
        guard case .answered(let retained) = admission, !retained.mayAnswer(request) else { return admission }
        return .refused(
            JobboardError(.invalidArgument, "request \(request.sequence) of this session was a different one", outcome: .unknown))
    }

    // MARK: Idempotency keys

    /// Applies a command with an idempotency key, unless another request with that key had an effect: then the answer is the
    /// same.
    ///
    /// Refusals, and claims that found nothing, don't use the key up.
    mutating func performOnce(_ call: SessionCommand, _ options: ApplyOptions, events: inout [JobEvent]) throws(JobboardError)
        -> Applied
    {
        let request = RepeatedRequest(call)
        if let earlier = try outcomeToRepeat(request) {
            guard case .exchanged(let kept) = earlier else { return .other(answer(earlier, again: request)) }
            return .exchanged(outcomes(kept, again: request.operations), kept: kept)
        }
        let applied = try perform(call, options, events: &events)
        guard let key = call.key, let retained = retained(of: applied) else { return applied }
        var saved = SavedKey(name: key.name, content: key.content, applied: now, outcome: retained)
        saved.board = shareholder(of: request)
        saved.isAutomatic = isKeptApart(key)
        idempotencyKeys[isAutomatic: saved.isAutomatic].keep(saved, limits)
        return applied
    }

    private func isKeptApart(_ key: IdempotencyKey?) -> Bool { key?.isAutomatic == true && format.has(.automaticKeys) }

    /// See `SavedKey.board`.
    private func shareholder(of request: RepeatedRequest) -> UInt32 {
        var mixer = Mixer()
        mixer.combine(request.board ?? "")
        return format.has(.fairShares) ? max(1, UInt32(truncatingIfNeeded: mixer.value)) : 0
    }

    /// The outcome of another request with the same idempotency key; nil if the key is new. Throws `idempotency_key_reused` if
    /// that request was a different one, and `overloaded` if no more keys can be kept.
    func outcomeToRepeat(_ request: RepeatedRequest) throws(JobboardError) -> RetainedOutcome? {
        guard let key = request.key else { return nil }
        guard let used = idempotencyKeys[key.name] else {
            guard hasCapacityForKey(of: request) else {
                throw JobboardError(
                    .overloaded, "too many idempotency keys were used lately; try again later, or without a key")
            }
            return nil
        }
        // The second condition fails only for a client that gives different requests one digest.
        guard used.content == key.content, used.outcome.mayAnswer(request) else {
            throw JobboardError(.idempotencyKeyReused, "this idempotency key was used for another request; take a new one")
        }
        return used.outcome
    }

    /// Whether the key can be kept until other requests may need it.
    package func hasCapacityForKey(of request: RepeatedRequest) -> Bool {
        let jobs = maxKeptJobs(of: request)
        let each = if case .claimed = request.answer { StateCost.retainedClaim } else { StateCost.retainedJob }
        let table = idempotencyKeys[isAutomatic: isKeptApart(request.key)]
        if table.hasCapacity(jobs: jobs, each: each, at: now, limits) { return true }
        let own = table.bytesByBoard[shareholder(of: request)] ?? 0
        let all = table.count
        let bytes = StateCost.idempotencyKey + max(0, jobs - 1) * each
        return hasShare(of: limits.idempotencyBytes, all: table.bytes, own: own, adding: bytes)
            && hasShare(of: limits.idempotencyKeys, all: all, own: own / StateCost.idempotencyKey, adding: 1)
    }

    private func maxKeptJobs(of request: RepeatedRequest) -> Int {
        switch request.answer {
        case .posted(let count), .claimed(let count): min(count, max(limits.postJobs, Int(limits.claimCount)))
        case .consumed(let followUps): 1 + min(followUps, limits.postJobs)
        case .changed, .done, .bulk, .session: 1
        // An operation takes about as much as two jobs.
        case .exchanged:
            min(request.operations.reduce(1) { $0 + 2 + maxKeptJobs(of: $1) }, limits.sessionBytes / StateCost.retainedJob)
        }
    }

    /// Whether the request gets the answer of another one, in another session or with another number, that had the same key.
    package func repeatsAnother(_ request: RepeatedRequest) -> Bool {
        guard let key = request.key, let used = idempotencyKeys[key.name], used.content == key.content,
            let slot = sessions.slot(of: request.session), case .new = admission(slot, request)
        else { return false }
        return used.outcome.mayAnswer(request)
    }

    /// The answer to a request whose idempotency key was used; nil if the key is new.
    func answerToKey(of request: RepeatedRequest) -> Outcome? {
        guard let key = request.key, idempotencyKeys[key.name] != nil else { return nil }
        do throws(JobboardError) {
            return try outcomeToRepeat(request).map { answer($0, again: request) }
        } catch {
            return .refused(error)
        }
    }
}

extension RetainedOutcome {
    /// Whether this can be the outcome of the request, judged by the kind and the number of jobs.
    func mayAnswer(_ request: RepeatedRequest) -> Bool {
        switch (self, request.answer) {
        case (.refused, _), (.done, .done), (.bulk, .bulk): true
        case (.changed(_, let followUps), .changed): followUps.isEmpty
        case (.changed(_, let followUps), .consumed(let count)): followUps.count == count
        case (.claimed(_, let others), .claimed(let most)): others.count < most
        case (.posted(_, let others), .posted(let count)): others.count + 1 == count
        case (.exchanged(let kept), .exchanged): kept.count <= request.operations.count
        case (.changed, _), (.claimed, _), (.posted, _), (.done, _), (.bulk, _), (.exchanged, _): false
        }
    }
}
