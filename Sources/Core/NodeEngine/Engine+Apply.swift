import Consensus
import BoardState
import WireFormat

extension Engine {
    /// The caller must carry out the effects, and run turns at once until this is false. One without inputs is enough.
    package var hasPostponedApply: Bool { turn.hasPostponedApply }

    /// A follower learns of a commit together with the next entries. Every write waits for their sync, so that goes first.
    mutating func committed(through index: LogIndex) {
        if leader.term == 0, case .persist(let write)? = effects.last, !write.entries.isEmpty {
            turn.hasPostponedApply = true
        } else {
            apply(through: index)
        }
    }

    /// Only the end of the sync goes first, so that its acknowledgement leaves. Any other input finds the commit applied.
    mutating func applyPostponed(before input: EngineInput?) {
        if case .persisted? = input { return }
        turn.hasPostponedApply = false
        apply(through: replica.commit)
    }

    /// Applies committed entries and answers the requests that waited for them.
    private mutating func apply(through index: LogIndex) {
        while state.index < index {
            let next = state.index + 1
            guard let entry = replica.log.entry(at: next) else {
                return effects.append(.halt("entry \(next) is committed and not in memory"))
            }
            guard apply(entry) else { return }
            noteMovedResults()
        }
        var ignored: [ReplicaOutput] = []
        replica.step(.applied(index), at: turn.now, into: &ignored)
        invariant(ignored.isEmpty, "to apply an entry asks for nothing")
        answerReadsAwaitingApply()
        if replica.isTermStartCommitted, !leader.writes.awaitingTermStart.isEmpty { takeWritesAwaitingTermStart() }
    }

    private mutating func apply(_ entry: Entry) -> Bool {
        let proposal = leader.writes.committed(entry)
        let format = state.machine.format
        let events: [JobEvent]
        if var proposal = consume proposal {
            events = apply(entry, &proposal)
        } else {
            do {
                events = try state.replay(entry, blockDecoder: blockDecoder)
            } catch {
                // No command of the entry was applied: an unknown one stops the node before its state can differ from the
                // others'.
                effects.append(.halt(error.description))
                return false
            }
        }
        if entry.kind == .configuration { reportConfiguration(formerFormat: format) }
        if state.machine.hasDetailsChanges { takeDetails(setBy: entry) }
        countForSnapshots(entry, events)
        notifyWaiters(events)
        return true
    }

    /// Applies an entry that this node proposed, and sends the outcomes to its clients.
    private mutating func apply(_ entry: Entry, _ proposal: inout Proposal) -> [JobEvent] {
        let writes = exchange(&proposal.writes, with: [])
        room.memory.settled(proposal.growth)
        // The fast path: an outcome is an answer and needs no further decision, unless it is a claim's.
        if !Self.haveClaims(writes) {
            state.begin(entry)
            writes.lendEach { effects.append(.reply($0.client, carryOut($0.call, $0.original))) }
            return state.end(entry)
        }
        var responses: [Response] = []
        responses.reserveCapacity(writes.count)
        state.begin(entry)
        writes.lendEach { responses.append(carryOut($0.call, $0.original)) }
        let events = state.end(entry)
        for write in writes { leader.claims.applied(write) }
        for (write, response) in zip(writes, responses) {
            if case .claimNext(let want) = write.call.command {
                settle(write, want, response)
            } else {
                effects.append(.reply(write.client, response))
            }
        }
        return events
    }

    /// Applies a command of the current entry.
    @inline(__always)
    private mutating func carryOut(_ call: SessionCommand, _ original: Write.Original?) -> Response {
        if let original, let answer = answerGivenBefore(to: original.request) {
            _ = state.carryOut(call)
            return answer
        }
        let isReplayed = call.key != nil && state.machine.repeatsAnother(RepeatedRequest(call))
        // A single command has met the budgets when it was admitted, and a late copy's refusals were counted with the first.
        let hasNewRefusals = call.command.isExchange && !state.machine.wasAnswered(call)
        var outcome = state.carryOut(call, isChecked: true)
        if hasNewRefusals, case .exchanged = outcome { outcome = countRefusal(outcome, of: call) }
        return .answer(outcome, isReplayed: isReplayed)
    }

    private static func haveClaims(_ writes: [Write]) -> Bool {
        writes.contains { if case .claimNext = $0.call.command { true } else { false } }
    }

    private mutating func takeWritesAwaitingTermStart() {
        for write in leader.writes.removeAwaitingTermStart() { takeWrite(write) }
    }

    /// Sends the entry's events to watches, wakes the requests that wait for a job to become claimable or to end, and gives the
    /// archive what it lacks.
    private mutating func notifyWaiters(_ events: [JobEvent]) {
        notifyWatches(events)
        wakeParked(events)
        recordEvents()
    }
}
