/// Signals that come with a post or want an answer. See `Docs/Design/Conversations.md`.
extension BoardMachine {
    func plan(_ want: SignalRequest) throws(JobboardError) -> Plan {
        if let id = want.request, let earlier = request(RequestKey(board: want.board, id: id), at: now) {
            guard earlier.content == want.content else { throw StoredRefusal(.otherRequest, [id]).error }
            let link = earlier.job
            let job =
                slot(of: link).map(job(in:))
                ?? Job(goneWith: link.id, board: link.board, position: link.position, state: .complete)
            return .noOp(want.post == nil ? .changed(job.withoutOwnerOrBody) : .posted([job.withoutSteps], duplicates: [true]))
        }
        var signal = JobSignal(want.name, value: want.value, sentOn: now)
        signal.origin = SignalOrigin(request: want.request, isPosted: want.post != nil)
        signal.post = want.post?.asTemplate
        switch want.recipient {
        case .existing(let target):
            let slot = try find(target, on: want.board)
            return .send(want, signal, to: slot, wait: try admit(signal, to: slot))
        case .post(let job):
            let steps = try plan([job], on: want.board, leaving: nil)
            if case .known(let slot) = steps[0] { return .send(want, signal, to: slot, wait: try admit(signal, to: slot)) }
            guard steps[0].isNew else { throw StoredRefusal(.keyOfEndedJob, [job.key ?? ""]).error }
            try checkNotPaused(steps, [job], on: want.board)
            try checkBytes(ofPost: [job], steps, on: boards.indexes[want.board])
            signal.origin.hasStartedJob = true
            return .send(want, signal, to: nil, wait: nil)
        }
    }

    /// `known`: the recipient; nil if it is yet to be posted.
    mutating func send(_ want: SignalRequest, _ signal: JobSignal, to known: Slot?, wait: Int?, into events: inout [JobEvent])
        -> Applied
    {
        guard let slot = known ?? want.post.map({ insert($0, on: boardForPost(want.board), events: &events) }) else {
            fatalError("a signal has no recipient")
        }
        if known == nil { changeWorkflow(of: slot) { $0.startingSignals = 1 } }
        if let id = want.request {
            // A deleted job's request may still have the id.
            _ = conversations.takeRequest(RequestKey(board: want.board, id: id))
            conversations.insert(KeptRequest(id, to: link(to: slot), content: want.content))
        }
        if let memory = want.memoryLimit { fitConversations(into: memory) }
        let changed = deliver(signal, to: slot, wait: wait, into: &events)
        return want.post == nil ? .changed(changed) : .other(.posted([job(in: slot).withoutSteps], duplicates: [known != nil]))
    }

    // MARK: Answers

    /// Closes a pending request of this job, and ignores any other.
    mutating func close(_ id: String, of slot: Slot, as state: RequestStatus.State, value: [UInt8] = []) {
        let key = RequestKey(board: boardName(of: slot), id: id)
        guard var request = conversations.requests[key], request.state == .pending, request.job.position == slots[slot].position
        else { return }
        _ = conversations.takeRequest(key)
        request.state = state
        request.value = value
        request.closedOn = now
        request.closedAt = lastPosition
        request.stamp = conversations.nextPosition()
        conversations.insert(request)
        conversations.newAnswers.append(key)
        conversations.trimAnswers(to: limits.answersBytes)
    }

    /// The job loses these steps, so it can't answer the requests that they have taken.
    mutating func closeRequests(takenBy steps: some Sequence<JobStep>, of slot: Slot) {
        guard !conversations.requests.isEmpty else { return }
        for case let id? in steps.lazy.map(\.request) { close(id, of: slot, as: .unanswered) }
    }

    /// Wakes the askers of a job that is now in the trash.
    mutating func noteTrashedRequests(in values: JobWorkflow.Values, of slot: Slot) {
        guard !conversations.requests.isEmpty else { return }
        let board = boardName(of: slot)
        let ids = values.steps.compactMap(\.request) + values.inbox.compactMap(\.request)
        conversations.newAnswers += ids.map { RequestKey(board: board, id: $0) }
    }

    // MARK: Successors

    /// Throws if the job has unread signals for a successor, and the cluster can't hold another job.
    func checkRoomForSuccessor(of slot: Slot) throws(JobboardError) {
        guard slots.count >= limits.jobs, slots[slot].workflow?.values.inbox.contains(where: \.origin.isPosted) == true else {
            return
        }
        throw JobboardError(.overloaded, "the cluster holds \(slots.count) jobs, which is the limit")
    }

    /// Hands on the signals that came with a post and that a consumed job has not read. `old`: its workflow before the end.
    /// No quota or pause applies. Returns the job that has them now.
    mutating func passOnSignals(of old: JobWorkflow.Values, from ended: Slot, into events: inout [JobEvent]) -> JobID? {
        let signals = old.inbox.filter(\.origin.isPosted)
        guard var post = signals.first?.post ?? old.lastPost, !signals.isEmpty else { return nil }
        let board = slots[ended].board
        let holder = post.key.flatMap { self.holder(of: $0, on: board) }
        if case .job(let slot)? = holder, mayTakeOver(signals, of: post, slot) {
            transfer(signals, of: post, to: slot, startsIt: false, into: &events)
            return slots[slot].id
        }
        // The successor would end in the same way, and so on forever.
        let isFutile = old.startingSignals > 0 && signals.count(where: \.origin.hasStartedJob) == old.startingSignals
        let template = post
        if holder != nil { post.dropKey() }
        if isFutile { post.onTrash = nil }
        let successor = fitted(post, on: board) { "successor \(slots[ended].id) \($0)" }
        let slot = insert(successor, on: board, events: &events)
        changeWorkflow(of: slot) { $0.startingSignals = UInt32(signals.count) }
        transfer(signals, of: template, to: slot, startsIt: true, into: &events)
        if isFutile {
            let reason = "job \(slots[ended].id) was started for the signal '\(signals[0].name)', and ended without reading it"
            trashUnclaimed(slot, because: reason, into: &events)
        }
        return slots[slot].id
    }

    /// Whether another job that holds the key by now, such as a follow-up, gets the signals.
    private func mayTakeOver(_ signals: [JobSignal], of post: NewJob, _ slot: Slot) -> Bool {
        let bytes = signals.reduce(post.templateBytes) { $0 + $1.byteCount }
        return slots[slot].isOnBoard && mayMerge(post, intoJobNamed: slots.name(of: slot))
            && hasRoom(forSignals: signals.count, bytes: bytes, in: slots[slot].workflow?.values ?? JobWorkflow.Values())
    }

    private mutating func transfer(
        _ signals: [JobSignal], of post: NewJob, to slot: Slot, startsIt: Bool, into events: inout [JobEvent]
    ) {
        if signals.contains(where: { $0.post == nil }) { changeWorkflow(of: slot) { $0.lastPost = post } }
        var waiting: [JobSignal] = []
        for var signal in signals {
            signal.origin.hasStartedJob = startsIt
            if let id = signal.request, var request = conversations.takeRequest(RequestKey(board: boardName(of: slot), id: id)) {
                if request.state == .pending { request.job = link(to: slot) }
                conversations.insert(request)
            }
            if let wait = slots[slot].steps.firstWait(for: signal.name) {
                _ = deliver(signal, to: slot, wait: wait, into: &events)
            } else {
                emit(.signalled, slot, failure: signal.name, into: &events)
                waiting.append(signal)
            }
        }
        changeWorkflow(of: slot) { $0.inbox += waiting }
    }
}

extension SignalRequest {
    /// A post counts by its key, since its id differs in a repeat.
    fileprivate var content: UInt64 {
        var mixer = Mixer()
        switch recipient {
        case .existing(.job(let id)): mixer.combine(id)
        case .existing(.key(let key)): mixer.combine(key)
        case .post(let job): mixer.combine(job.key ?? job.name)
        }
        mixer.combine(name)
        mixer.combine(JSONSyntax.compacted(value))
        return mixer.value
    }
}

extension NewJob {
    /// As it is kept beside a signal.
    fileprivate var asTemplate: NewJob {
        var job = self
        job.id = JobID(high: 0, low: 0)
        return job
    }

    fileprivate mutating func dropKey() {
        self = withoutExplicitSame
        key = nil
    }
}
