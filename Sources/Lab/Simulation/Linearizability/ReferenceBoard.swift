import Consensus
import EventLog
import BoardState
import NodeEngine

/// The committed log applied once, outside all nodes: the state that every node and watcher must agree with.
struct ReferenceBoard {
    private(set) var state: AppliedState
    /// All events so far; position p is at offset p - 1.
    private(set) var events: [JobEvent] = []
    /// The fences of the claimed jobs, and the jobs that are complete, trashed or purged.
    private var jobs: (live: [JobID: UInt64], gone: Set<JobID>) = ([:], [])
    /// By job: how many leases expired, and its posting position.
    private var facts: [JobID: (lost: Int?, place: UInt64?)] = [:]
    private var paused: [PausedName: BoardFlow] = [:]
    var bulk = BulkCheck()
    private var flow = (groups: FlowCheck(), tenants: TenantCheck())
    private(set) var results = ResultCheck()
    private(set) var details = ReferenceDetails()
    private(set) var workflows = WorkflowCheck()
    private(set) var conversations: ConversationCheck
    private var last = (fence: UInt64(0), time: UInt64(0))
    /// The requests that had an effect, in log order.
    private(set) var effects: [(key: CallKey, index: LogIndex, term: Term)] = []
    /// When the last request with each idempotency key had its effect, in log time.
    private var keyEffects: [IdempotencyKey.Name: UInt64] = [:]
    /// Sessions that owned claims and were silent for too long.
    private var endedSessions: [UInt64] = []
    private static let blockDecoder = BlockDecoder { try? BlockCodec.payload(of: $0) }

    init(limits: BoardLimits) {
        state = AppliedState(limits: limits)
        conversations = ConversationCheck(limits: limits)
        state.collectDetails()
    }

    mutating func apply(_ entry: Entry, _ coverage: inout Coverage) throws(Violation) {
        guard entry.time >= last.time else {
            throw Violation("entry \(entry.index) is stamped \(entry.time), before the previous entry's \(last.time)")
        }
        last.time = entry.time
        let calls: [SessionCommand]
        let configuration: Configuration?
        do {
            calls = try AppliedState.commands(in: entry, blockDecoder: Self.blockDecoder)
            configuration = try AppliedState.configuration(in: entry)
        } catch {
            throw Violation("committed entry \(entry.index) can't be applied: \(error)")
        }
        // Timers that end with an entry which raises the format still follow the old rules.
        state.begin(entry)
        if !state.machine.hasArchive { results.lastPositionWithoutArchive = state.machine.lastPosition }
        if let configuration { state.configure(configuration) }
        if configuration?.format == .newest { coverage.add(.configurationsInNewestFormat) }
        var records: [ClosedRange<UInt64>] = []
        for call in calls {
            let before = state.machine.lastPosition
            if case .moveResults = call.command { coverage.add(.resultsMoved) }
            let isOfChats = conversations.begin(call, in: state.machine)
            let outcome = state.carryOut(call)
            // Not all of these have events.
            if isOfChats { try conversations.take(call.command, outcome, in: state.machine, &coverage) }
            guard state.machine.lastPosition > before else { continue }
            count(call, &coverage)
            if call.command.operations.contains(where: { if case .workflow(.record) = $0 { true } else { false } }) {
                records.append(before + 1...state.machine.lastPosition)
            }
            effects.append((CallKey(session: call.session, sequence: call.sequence), entry.index, entry.term))
            for (command, outcome) in zip(call.command.operations, outcome.ofOperations) {
                try take(command, outcome.expanded(for: command), at: before + 1, in: entry, &coverage)
            }
            try flow.groups.checkBytes(after: call.command, outcome, in: state.machine, &coverage)
            if let name = call.key?.name { try checkKey(name, entry) }
        }
        let new = state.end(entry)
        details.take(state.takeDetailsChanges()?.added ?? [], new, in: entry.index)
        for call in calls {
            if case .expireSession(let session) = call.command { endedSessions.append(session) }
        }
        if entry.kind == .tick { coverage.add(.timeEntries) }
        let ofSteps = new.failuresOfSteps(within: records)
        for event in new { try take(event, isFailureOfStep: ofSteps.contains(event.position), &coverage) }
        try results.checkTimeLimits(in: state.machine)
        try workflows.endEntry(in: state.machine, &coverage)
        try conversations.endEntry()
        events += new
    }

    private func count(_ call: SessionCommand, _ coverage: inout Coverage) {
        coverage.add(state.machine.format == .newest ? .commandsInNewestFormat : .commandsInOlderFormats)
        if call.key != nil { coverage.add(.commandsWithKeys) }
        if case .exchange = call.command { coverage.add(.exchanges) }
    }

    /// A command that had an effect, or an operation of one. `position`: where the command's events begin.
    private mutating func take(
        _ command: Command, _ outcome: Outcome, at position: UInt64, in entry: Entry, _ coverage: inout Coverage
    ) throws(Violation) {
        flow.groups.take(command, at: position)
        flow.tenants.take(command, outcome, at: position)
        try results.take(command, outcome, &coverage)
        try workflows.take(command, outcome, &coverage)
        if case .extend(_, let lease?, _, _) = command, case .changed(let job) = outcome, let end = job.leaseUntil,
            end.milliseconds != Int64(entry.time) + Int64(lease)
        {
            throw Violation("entry \(entry.index) extends a lease by \(lease) ms, but it ends at \(end)")
        }
        if case .claimNext(let want) = command, !want.names.isEmpty, case .claimed(let jobs) = outcome,
            let job = jobs.first(where: { !$0.isGone && !want.names.contains($0.name) })
        {
            throw Violation("entry \(entry.index) claims a job called \(job.name), which it has not asked for")
        }
        guard command.facts.board == SimulatedClient.board else { return }
        if case .claimNext(let want) = command, want.name != nil, case .claimed(let jobs) = outcome, !jobs.isEmpty {
            coverage.add(.claimsByName)
        }
        if case .configure = command { coverage.add(.settingsChanged) }
    }

    /// While an idempotency key is surely kept, one request with it has an effect.
    private mutating func checkKey(_ name: IdempotencyKey.Name, _ entry: Entry) throws(Violation) {
        let shortest = UInt64(state.machine.limits.idempotencyMilliseconds.lowerBound)
        let last = keyEffects.updateValue(entry.time, forKey: name)
        let young = keyEffects.values.count { entry.time < $0 + shortest }
        guard state.machine.idempotencyKeyCount >= young else {
            throw Violation("entry \(entry.index) makes the board forget an idempotency key too early")
        }
        guard let last, entry.time < last + shortest else { return }
        throw Violation(
            "entry \(entry.index) applies a second request with an idempotency key \(entry.time - last) ms after the first")
    }

    var purged: Set<JobID> { Set(events.lazy.filter { $0.kind == .purged }.compactMap(\.job)) }

    mutating func takeEndedSessions() -> [UInt64] {
        defer { endedSessions = [] }
        return endedSessions
    }

    /// The sessions that an entry ends for their silence.
    static func endedSessions(in entry: Entry) -> [UInt64] {
        let calls = (try? AppliedState.commands(in: entry, blockDecoder: blockDecoder)) ?? []
        return calls.compactMap { if case .expireSession(let session) = $0.command { session } else { nil } }
    }

    /// Fences increase, a job has at most one live claim, and a finished job is not claimed again.
    private mutating func take(_ event: JobEvent, isFailureOfStep: Bool, _ coverage: inout Coverage) throws(Violation) {
        try flow.groups.take(event, in: state.machine, &coverage)
        try flow.tenants.take(event, in: state.machine, &coverage)
        try results.take(event, &coverage)
        try workflows.take(event, in: state.machine.format, &coverage)
        try conversations.take(event, isFailureOfStep: isFailureOfStep, in: state.machine, &coverage)
        if event.bulk != nil {
            try bulk.take(
                event, isClaimed: event.job.map { jobs.live[$0] != nil } ?? false, place: event.job.flatMap { facts[$0]?.place })
            coverage.add(event.kind == .bulkDone ? .bulkDone : .bulkChanges)
        }
        guard let job = event.job else { return take(board: event, &coverage) }
        switch event.kind {
        case .claimed:
            guard !isPaused(event) else { throw Violation("event \(event.position) claims job \(job), which is paused") }
            guard let fence = event.fence, fence > last.fence else {
                throw Violation("event \(event.position) claims with fence \(event.fence ?? 0) after fence \(last.fence)")
            }
            guard jobs.live.updateValue(fence, forKey: job) == nil, !jobs.gone.contains(job) else {
                throw Violation("job \(job) was claimed with fence \(fence) while it was claimed or gone")
            }
            last.fence = fence
            if let lost = facts[job]?.lost, let known = state.machine.job(job, on: event.board) {
                let most = known.maxLostClaims ?? NewJob.defaultMaxLostClaims
                guard most == 0 || lost < most else {
                    throw Violation("job \(job) was claimed after \(lost) lost claims, but may lose at most \(most)")
                }
            }
        case _ where event.kind == .extended || isFailureOfStep:
            guard let fence = event.fence, jobs.live[job] == fence else {
                throw Violation("event \(event.position) (\(event.kind.name)) is under a claim of job \(job) that is not live")
            }
        case .abandoned, .failed, .leaseExpired, .consumed, .suspended, .continued:
            try endClaim(of: job, event)
            if event.kind == .leaseExpired {
                coverage.add(.leaseExpiries)
                facts[job] = ((facts[job]?.lost ?? 0) + 1, facts[job]?.place)
            }
            if event.kind == .consumed { jobs.gone.insert(job) }
            // A job that records errors starts its counts again.
            if event.kind == .continued, state.machine.job(job, on: event.board)?.errorRecording != .off { facts[job]?.lost = 0 }
            // An owner gives no other reason when it abandons a job.
            if event.kind == .abandoned, let reason = event.failure {
                coverage.add(reason == JobEvent.unstarted ? .unstartedAbandons : .claimsReleased)
            }
        case .trashed:
            if event.fence != nil { try endClaim(of: job, event) }
            jobs.gone.insert(job)
            coverage.add(.jobsTrashed)
            if let lost = facts[job]?.lost, state.machine.job(job, on: event.board)?.maxLostClaims == lost {
                coverage.add(.claimsLost)
            }
        case .restored:
            guard jobs.gone.remove(job) != nil else { throw Violation("job \(job) was restored and had not been trashed") }
            facts[job]?.lost = nil
            coverage.add(.jobsRestored)
        case .purged:
            guard jobs.gone.contains(job) else { throw Violation("job \(job) was purged from the board") }
            coverage.add(.jobsPurged)
        case .changed:
            // A job that is in the trash because of a dependency can still be cancelled.
            guard jobs.live[job] == nil, !jobs.gone.contains(job) || event.failure == BoardMachine.cancelled else {
                throw Violation("job \(job) was changed while it was claimed or gone")
            }
            coverage.add(.jobsChanged)
        case .posted: facts[job] = (facts[job]?.lost, event.position)
        case .replaced:
            // It may have been purged by the same entry.
            let place = state.machine.job(job, on: event.board)?.position ?? facts[job]?.place
            guard jobs.live[job] == nil, !jobs.gone.contains(job), place == facts[job]?.place else {
                throw Violation("job \(job) was replaced while it was claimed or gone, or lost its place")
            }
            if state.machine.format >= .two { facts[job]?.lost = nil }
            coverage.add(.jobsReplaced)
        default: break
        }
    }

    private mutating func endClaim(of job: JobID, _ event: JobEvent) throws(Violation) {
        guard let fence = event.fence, jobs.live.removeValue(forKey: job) == fence else {
            throw Violation("event \(event.position) (\(event.kind.name)) ends a claim of job \(job) that is not live")
        }
    }

    private mutating func take(board event: JobEvent, _ coverage: inout Coverage) {
        let name = PausedName(board: event.board, name: event.name)
        switch event.kind {
        case .paused:
            paused[name, default: []].formUnion(event.flow ?? [])
            coverage.add(.boardsPaused)
        case .resumed: paused[name]?.subtract(event.flow ?? [])
        default: break
        }
    }

    private func isPaused(_ claim: JobEvent) -> Bool {
        [nil, claim.name].contains { paused[PausedName(board: claim.board, name: $0)]?.contains(.claims) ?? false }
    }
}

extension Outcome {
    /// One for each of the command's `operations`.
    var ofOperations: [Outcome] { if case .exchanged(let outcomes) = self { outcomes } else { [self] } }
}

/// A board, or the jobs of one name on it.
private struct PausedName: Hashable {
    var board: String
    var name: String?
}

/// Identifies a client's command: all copies of it have the same key.
struct CallKey: Hashable {
    var session: UInt64
    var sequence: UInt64
}
